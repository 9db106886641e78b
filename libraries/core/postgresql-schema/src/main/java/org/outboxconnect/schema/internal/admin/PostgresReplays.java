package org.outboxconnect.schema.internal.admin;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays;

/**
 * Calls the SQL functions that replay the events of one outbox, which means sending published
 * events again.
 */
public record PostgresReplays(PostgresClient database, String table) implements Replays {

  /** The leading parameters of outbox_replay_events and outbox_replay_start. */
  private static final String SELECTION =
      "?::uuid[], ?::text, ?::text, ?::text, ?::timestamptz, ?::timestamptz, ?::regclass";

  private static final String EVENTS = "outbox_replay_events(" + SELECTION + ")";

  /** The column follow_ups is missing before outbox V43. */
  private static final String RUNS =
      "SELECT id, state, label, for_consumer, events, sent, started_at, to_jsonb(run) ->> 'follow_ups' FROM outbox_replays AS run"
          + " WHERE outbox_table = ?::regclass AND %s ORDER BY started_at DESC LIMIT 1";

  private static final String QUEUED =
      "(SELECT id, created_at FROM outbox_replay_queue WHERE outbox_table = ?::regclass)";

  private static final String ROWS =
      """
      SELECT id, position, aggregate_type, aggregate_id, event_type, headers,
        CASE WHEN jsonb_exists(headers, '%s') THEN jsonb_build_object('topic', payload -> 'topic') END
      FROM %s AS event WHERE %s
      """;

  private static final String IF_RUNNING =
      " FROM outbox_replays WHERE id = ?::uuid AND state = 'running'";

  @Override
  public Optional<Run> running() {
    return find("state = 'running'", table);
  }

  @Override
  public Optional<Run> latest(String label, @Nullable String consumer) {
    return find("label = ? AND for_consumer IS NOT DISTINCT FROM ?::text", table, label, consumer);
  }

  private Run get(@Nullable String id) {
    return find("id = ?::uuid", table, id).orElseThrow();
  }

  private Optional<Run> find(String condition, @Nullable Object... arguments) {
    Queries.RowMapper<Run> run =
        row ->
            new Run(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getString(4),
                row.getLong(5),
                row.getLong(6),
                row.getTimestamp(7).toInstant(),
                row.getString(8));
    return database.call(() -> database.query(RUNS.formatted(condition), run, arguments)).stream()
        .findFirst();
  }

  @Override
  public Prepared prepare(
      OutboxAdmin.Selection selection, String label, @Nullable Target target, boolean again) {
    return database.call(() -> prepare(selection, label, target));
  }

  private Prepared prepare(OutboxAdmin.Selection selection, String label, @Nullable Target target)
      throws SQLException {
    @Nullable Object[] events = arguments(selection);
    Map<String, Long> counts = new TreeMap<>();
    database
        .query(
            "SELECT event_aggregate_type, count(*) FROM " + EVENTS + " GROUP BY 1",
            row -> Map.entry(row.getString(1), row.getLong(2)),
            events)
        .forEach(count -> counts.put(count.getKey(), count.getValue()));
    return new Prepared(
        counts,
        rows("(id, created_at) IN (SELECT event_id, event_time FROM " + EVENTS + ")", events),
        selection.ids() == null || target != null ? discarded(events) : 0,
        0,
        () -> database.call(() -> get(start(events, label, target))));
  }

  private @Nullable String start(@Nullable Object[] events, String label, @Nullable Target target)
      throws SQLException {
    if (database.number("SELECT outbox_installed_version()") < 43) {
      throw PostgresClient.refused(
          "A replay of rows needs outbox V43", "run " + outboxctl("install"));
    }
    Stream<@Nullable String> others =
        target == null
            ? Stream.<@Nullable String>of(null, label, null)
            : Stream.<@Nullable String>of(target.consumer(), label, target.followUps());
    return database.text(
        "SELECT outbox_replay_start(" + SELECTION + ", ?::text, ?::text, ?::text)",
        Stream.concat(Arrays.stream(events), others).toArray());
  }

  @Override
  public Rows unsent(Run run) {
    return rows("(id, created_at) IN " + QUEUED, table);
  }

  /** Implements {@link OutboxAdmin#rowsOf}. */
  Rows rowsOf(Set<String> aggregateIds) {
    return rows(
        """
        aggregate_id IN (SELECT unnest(?::text[])) AND NOT jsonb_exists_all(headers, '{__outbox.eventId,outboxReplayId}')
          AND NOT EXISTS (SELECT FROM outbox_discarded AS discarded WHERE (discarded.outbox_table, discarded.id) = (?::regclass, event.id))
        """,
        aggregateIds.toArray(String[]::new),
        table);
  }

  private Rows rows(String condition, @Nullable Object... arguments) {
    String sql = ROWS.formatted(PayloadFormat.MARKER, table, condition);
    return action ->
        database.call(() -> {
          Connection connection = database.connection();
          connection.setAutoCommit(false); // Otherwise the driver fetches all rows at once.
          try (PreparedStatement query = Queries.prepare(connection, sql, arguments)) {
            query.setFetchSize(1000);
            ResultSet row = query.executeQuery();
            while (row.next()) {
              action.accept(Row.of(row));
            }
            return true;
          } finally {
            if (!connection.isClosed()) {
              connection.setAutoCommit(true);
            }
          }
        });
  }

  /**
   * Returns the arguments for {@link #SELECTION}. A selection without an end time ends now, so that
   * it does not grow between counting its events and starting the replay.
   */
  private @Nullable Object[] arguments(OutboxAdmin.Selection events) throws SQLException {
    return new @Nullable Object[] {
      events.ids() == null ? null : events.ids().toArray(String[]::new),
      events.aggregateType(),
      events.aggregateId(),
      events.eventType(),
      events.since() == null ? null : events.since().toString(),
      events.until() == null ? database.text("SELECT now()") : events.until().toString(),
      table
    };
  }

  /** Counts the discarded events that match a selection. */
  private long discarded(@Nullable Object[] events) throws SQLException {
    @Nullable Object[] byTheirIds =
        Stream.concat(Stream.of(table), Arrays.stream(events)).toArray();
    return database.number(
        "SELECT count(*) FROM "
            + EVENTS.replace(
                "?::uuid[]",
                "ARRAY(SELECT id FROM outbox_discarded WHERE outbox_table = ?::regclass AND (id = ANY (?::uuid[])) IS NOT FALSE)"),
        byTheirIds);
  }

  /**
   * Counts the selected events that have a binary payload or are tombstones. If the selection is
   * null, this method counts such events among the events that a replay has queued but not sent
   * yet.
   */
  public long countBinary(OutboxAdmin.@Nullable Selection selection) throws SQLException {
    String sql =
        "SELECT count(*) FROM %s WHERE jsonb_exists(headers, '%s') AND (id, created_at) IN "
            .formatted(table, PayloadFormat.MARKER);
    return selection == null
        ? database.number(sql + QUEUED, table)
        : database.number(
            sql + "(SELECT event_id, event_time FROM " + EVENTS + ")", arguments(selection));
  }

  @Override
  public Optional<Integer> rate(Run run) {
    return database.call(() ->
        Optional.ofNullable(database.text("SELECT rate" + IF_RUNNING, run.id()))
            .map(Integer::valueOf));
  }

  @Override
  public void recordRate(Run run, int rate) {
    database.call(() ->
        database.execute("UPDATE outbox_replays SET rate = ? WHERE id = ?::uuid", rate, run.id()));
  }

  @Override
  public Run advance(Run run, int limit) {
    database.call(() ->
        database.execute(
            "SELECT outbox_replay_step(?, outbox_table)" + IF_RUNNING, limit, run.id()));
    return get(run.id());
  }

  @Override
  public Run cancel(Run run) {
    database.call(
        () -> database.execute("SELECT outbox_replay_cancel(outbox_table)" + IF_RUNNING, run.id()));
    return get(run.id());
  }
}
