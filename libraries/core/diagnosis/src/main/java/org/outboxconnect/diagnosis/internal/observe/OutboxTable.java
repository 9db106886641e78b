package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions.Oldest;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics.Blocker;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.schema.internal.admin.PostgresStatus;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** The queries with which the monitor samples one outbox's table. */
record OutboxTable(String schema, String table) {

  private static final String PRIVILEGES =
      "outbox_role('monitor'), or SELECT on created_at, published_at and position";

  /**
   * A WITH clause that finds the table and its partitions in the catalogs. Its parameters are the
   * schema and the table name.
   */
  private static final String WITH =
      """
      WITH root AS (
        SELECT c.oid FROM pg_catalog.pg_class AS c
        JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = ? AND c.relname = ? AND c.relkind IN ('r', 'p')),
      outbox AS (
        SELECT c.oid, c.reltuples, c.relnamespace FROM root
        JOIN pg_catalog.pg_class AS c
          ON c.oid = root.oid
          OR c.oid IN (SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = root.oid))
      """;

  private static final String STATISTICS =
      """
      SELECT count(*) AS tables, sum(greatest(reltuples, 0))::int8 AS row_count,
        sum(pg_catalog.pg_stat_get_dead_tuples(oid))::int8 AS dead,
        sum(pg_catalog.pg_stat_get_tuples_inserted(oid))::int8 AS inserted,
        sum(pg_catalog.pg_stat_get_tuples_deleted(oid))::int8 AS deleted
      FROM outbox
      """;

  /** The number of dead rows from which the monitor looks for a transaction that keeps them. */
  private static final int MANY_DEAD_ROWS = 10_000;

  /**
   * Finds the oldest open transaction that began before the table's last vacuum. A transaction of
   * another database holds back vacuum only if it has written.
   */
  private static final String VACUUM_BLOCKER =
      """
      SELECT pid, who, database, extract(epoch FROM clock_timestamp() - since) AS age FROM (
        SELECT pid, pid || ' ' || coalesce(nullif(application_name, ''), usename::text, ''), datname, xact_start
        FROM pg_catalog.pg_stat_activity
        WHERE backend_type = 'client backend'
          AND (backend_xid IS NOT NULL OR backend_xmin IS NOT NULL AND datname = pg_catalog.current_database())
        UNION ALL
        SELECT NULL, gid, database, prepared FROM pg_catalog.pg_prepared_xacts) AS open (pid, who, database, since)
      WHERE since < (SELECT max(greatest(pg_catalog.pg_stat_get_last_vacuum_time(oid), pg_catalog.pg_stat_get_last_autovacuum_time(oid)))
                     FROM outbox WHERE pg_catalog.pg_stat_get_dead_tuples(oid) >= %d)
      ORDER BY since LIMIT 1
      """
          .formatted(MANY_DEAD_ROWS);

  /** The entries of a publication {@code FOR ALL TABLES} are the tables that it excludes. */
  private static final String BY_NAME =
      """
      p.puballtables
      <> EXISTS (SELECT FROM pg_catalog.pg_publication_rel AS r
                 JOIN outbox ON outbox.oid = r.prrelid WHERE r.prpubid = p.oid)
      """;

  private static final String BY_SCHEMA =
      """
      OR EXISTS (SELECT FROM pg_catalog.pg_publication_namespace AS s
                 JOIN outbox ON outbox.relnamespace = s.pnnspid WHERE s.pnpubid = p.oid)
      """;

  private static final String PUBLICATIONS =
      """
      SELECT p.pubname, p.pubinsert, pg_catalog.obj_description(p.oid, 'pg_publication') AS comment, %s AS has_table,
        (SELECT min((pg_catalog.pg_identify_object('pg_catalog.pg_class'::regclass, part.oid, 0)).identity)
         FROM root JOIN pg_catalog.pg_class AS part ON pg_catalog.pg_partition_root(part.oid) = root.oid
         WHERE part.relkind = 'r' AND part.relpersistence = 'u' AND pg_catalog.pg_partition_root(root.oid) IS NOT NULL) AS unlogged
      FROM pg_catalog.pg_publication AS p
      """;

  /**
   * Counts the unpublished rows and finds the age of the oldest. The LIMIT is a subquery so that
   * its value is hidden from the planner, which then prefers to read in the index's order. With a
   * constant LIMIT, and with statistics from before the backlog arose, the planner would read and
   * sort every row.
   */
  private static final String WAITING =
      """
      SELECT count(*) AS waiting, max(age) AS oldest
      FROM (SELECT extract(epoch FROM clock_timestamp() - created_at)::float8 AS age
            FROM %s WHERE published_at IS NULL AND "position" >= ? ORDER BY "position" %s LIMIT (SELECT %s)) AS unmarked
      WHERE age <= ?
      """;

  OutboxTable(OutboxWatch outbox) {
    this(outbox.schema(), outbox.table());
  }

  /**
   * Reads the table's counters, including those of its partitions. They come from shared memory and
   * catalogs, so that an ACCESS EXCLUSIVE lock on the table doesn't make the monitor wait.
   */
  OutboxStatistics statistics(Session session) throws SQLException {
    OutboxStatistics found = session.one(WITH + STATISTICS, this::counters, schema, table);
    List<Blocker> blockers =
        found.deadRows() < MANY_DEAD_ROWS
            ? List.of()
            : session.list(WITH + VACUUM_BLOCKER, OutboxTable::blocker, schema, table);
    return blockers.isEmpty()
        ? found
        : new OutboxStatistics(
            found.rows(), found.deadRows(), found.inserted(), found.deleted(), blockers.get(0));
  }

  private static Blocker blocker(Row row) throws SQLException {
    return new Blocker(
        new Oldest(row.age("age"), row.textOrNull("database"), row.text("who")),
        row.intOrNull("pid"));
  }

  private OutboxStatistics counters(Row row) throws SQLException {
    if (row.number("tables") == 0) {
      throw new SQLException(
          "Table [%s.%s] does not exist".formatted(schema, table), SqlState.UNDEFINED_TABLE);
    }
    return new OutboxStatistics(
        row.number("row_count"), row.number("dead"), row.number("inserted"), row.number("deleted"));
  }

  /**
   * Reads from the catalogs what each publication publishes of this table. The view
   * pg_publication_tables has the same information, but is not used because it opens the tables and
   * so waits for locks.
   */
  List<Publication> publications(Session session) throws SQLException {
    String hasTable = session.version() >= 150000 ? BY_NAME + BY_SCHEMA : BY_NAME;
    return session.list(
        WITH + PUBLICATIONS.formatted(hasTable),
        row ->
            new Publication(
                row.text("pubname"),
                true,
                row.flag("pubinsert"),
                row.flag("has_table"),
                row.textOrNull("unlogged"),
                GapNotes.of(row.textOrNull("comment"))),
        schema,
        table);
  }

  /**
   * Counts the rows whose {@code published_at} is null. The rows are read oldest first, because the
   * age of the oldest row matters most.
   *
   * <p>The monitor uses this method only where a null in {@code published_at} proves that the row
   * is waiting. That is true under polling, and for every registered outbox.
   *
   * @param status the outbox's row in {@code outbox_status}; null if no registry lists the outbox
   */
  Reading<WaitingRows> unmarked(Session session, @Nullable RelayStatus status) {
    return session.ask(
        open -> {
          long start =
              status == null
                  ? Long.MIN_VALUE
                  : PostgresStatus.firstWaiting(open.connection(), status.home(), quotedName());
          return waiting(open, start, Duration.ofDays(36_500), "ASC");
        },
        PRIVILEGES);
  }

  /**
   * Counts the rows that the CDC relay has yet to publish, for an outbox whose status is unknown.
   * Nothing may mark its published rows, so a null in {@code published_at} does not prove that the
   * row is waiting. {@code lag} is the age of the oldest WAL that the relay has not confirmed to
   * its slot. A row that is older than {@code lag} is taken to be published, and is not counted.
   */
  Reading<WaitingRows> behindSlot(Session session, Duration lag) {
    return session.ask(open -> waiting(open, Long.MIN_VALUE, lag, "DESC"), PRIVILEGES);
  }

  /**
   * Counts the rows that are not known to be published, up to {@link WaitingRows#LIMIT}, using the
   * index of unpublished rows. If the table is locked, the query fails after {@code lock_timeout}.
   */
  private WaitingRows waiting(Session session, long start, Duration youngerThan, String order)
      throws SQLException {
    Session.Reader<WaitingRows> reader =
        row -> new WaitingRows(row.number("waiting"), row.age("oldest"));
    return session.one(waitingQuery(order), reader, start, youngerThan.toMillis() / 1e3);
  }

  String waitingQuery(String order) {
    return WAITING.formatted(quotedName(), order, WaitingRows.LIMIT);
  }

  String quotedName() {
    return Queries.identifier(schema) + "." + Queries.identifier(table);
  }
}
