package org.outboxconnect.simulation;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.SchemaFiles;
import org.outboxconnect.stack.postgres.PostgresServer;

/** A new database with the real schema, as one side of a comparison. */
final class ComparedPostgres implements ComparedDatabase, AutoCloseable {

  /** A sequence shows its value to open transactions too. */
  private static final String REPLACE_CLOCK =
      """
      CREATE SEQUENCE public.simulated_micros;
      ALTER FUNCTION pg_catalog.clock_timestamp() RENAME TO real_clock_timestamp;
      CREATE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz LANGUAGE plpgsql SECURITY DEFINER AS $$
      BEGIN
        RETURN (SELECT timestamptz 'epoch' + last_value * interval '1 microsecond' FROM public.simulated_micros);
      END $$
      """;

  private static final String EVENTS_IN_SLOT =
      """
      SELECT id FROM pg_replication_slots,
        pg_logical_slot_peek_binary_changes(
          slot_name, NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox', 'messages', 'true') WITH ORDINALITY,
        substring(encode(data, 'escape'), '00000000-0000-0000-0000-[0-9a-f]{12}') AS id
      WHERE id IS NOT NULL AND chr(get_byte(data, 0)) IN ('I', 'M') ORDER BY ordinality
      """;

  private static final String GAP_TIMES =
      """
      SELECT (extract(epoch FROM moment) * 1000000)::bigint
      FROM outbox_registry LEFT JOIN outbox_gap_starts USING (outbox_table),
        unnest(ARRAY[
          coalesce(since, 'epoch'), CASE WHEN noted_at = possible_gap_at THEN until ELSE possible_gap_at END, possible_gap_at
        ]) WITH ORDINALITY AS times (moment, place)
      WHERE possible_gap IS NOT NULL ORDER BY place
      """;

  /** An open transaction is certain to notice new write functions only when it takes a new lock. */
  private static final String NOTICE_NEW_FUNCTIONS =
      "SAVEPOINT refresh; LOCK outbox_gap_starts IN ACCESS SHARE MODE; ROLLBACK TO refresh; RELEASE refresh";

  private final DataSource source;
  private final Connection operator;
  private final CdcStore store;
  private final Map<Integer, Connection> writers = new HashMap<>();

  ComparedPostgres(PostgresServer server, String database) throws SQLException {
    server.createDatabase(
        database,
        "with_simulated_clock",
        template -> {
          execute(template, REPLACE_CLOCK);
          SchemaScripts.OUTBOX.apply(template);
        });
    this.source = server.dataSource(database);
    this.operator = connect();
    SchemaScripts.ADMIN.apply(operator);
    this.store = PostgresCalls.connect(PostgresCalls.config(server, database));
  }

  /** Makes the schema read the few fallback rows as it reads a large backlog. */
  void useBookmarks() throws SQLException {
    execute(
        operator,
        """
        CREATE OR REPLACE FUNCTION outbox_needs_bookmarks(scanned regclass) RETURNS boolean
        LANGUAGE sql AS $$ SELECT scanned = 'public.outbox_fallback'::regclass $$
        """);
  }

  List<Integer> copiesBeforeRestartLsn() throws SQLException {
    return events(
        "SELECT event_id FROM outbox_copies JOIN pg_replication_slots ON lsn < restart_lsn");
  }

  @Override
  public State state() throws SQLException {
    List<Long> times = column(GAP_TIMES).stream().map(Long::valueOf).toList();
    return new State(
        events(EVENTS_IN_SLOT),
        events("SELECT event_id FROM outbox_copies ORDER BY lsn"),
        events("SELECT id FROM outbox_fallback ORDER BY lsn, position"),
        times.isEmpty() ? null : new Gap(times.get(0), times.get(1), times.get(2)));
  }

  @Override
  public CdcStore store() {
    return store;
  }

  @Override
  public void setClock(long micros) throws SQLException {
    execute(operator, "SELECT setval('simulated_micros', %d)".formatted(micros));
  }

  @Override
  public void write(int writer, Event event) throws SQLException {
    if (!writers.containsKey(writer)) {
      writers.put(writer, connect());
      writers.get(writer).setAutoCommit(false);
    }
    execute(writers.get(writer), NOTICE_NEW_FUNCTIONS + "; SELECT " + PostgresCalls.writing(event));
  }

  @Override
  public void endTransaction(int writer, boolean commits) throws SQLException {
    if (commits) {
      writers.get(writer).commit();
    } else {
      writers.get(writer).rollback();
    }
  }

  @Override
  public long markWal() throws SQLException {
    execute(operator, "CHECKPOINT"); // restart_lsn can move to its record of the open transactions
    execute(operator, "SELECT pg_logical_emit_message(true, 'unrelated', '')");
    return store.slot().flushedLsn();
  }

  @Override
  public void setCopyAfter(CopyAfter setting) throws SQLException {
    execute(operator, "SELECT outbox_set_copy_after('%s')".formatted(setting.text));
  }

  @Override
  public List<Integer> settleCopies(int maxRows, List<Integer> passed) throws SQLException {
    String query =
        "SELECT unnest(ARRAY[restored, deleted]) FROM outbox_cdc_settle_copies('outbox', %d)"
            .formatted(maxRows);
    return column(query).stream().map(Integer::valueOf).toList();
  }

  @Override
  public void dropSlot() throws SQLException {
    execute(operator, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
  }

  @Override
  public void createSlot() throws SQLException {
    execute(operator, "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
  }

  @Override
  public void recordGap() throws SQLException {
    repairSlot();
  }

  @Override
  public int restoreBatch(int maxRows) throws SQLException {
    return Integer.parseInt(
        column("SELECT outbox_restore_copies('outbox', %d)".formatted(maxRows)).get(0));
  }

  @Override
  public void slotGone() throws SQLException {
    execute(operator, "SELECT outbox_slot_gone()");
  }

  @Override
  public void slotMade() throws SQLException {
    execute(operator, "SELECT outbox_slot_made()");
  }

  @Override
  public void recover() throws SQLException {
    repairSlot();
    execute(operator, SchemaFiles.read("admin/3_slot.sql"));
  }

  @Override
  public void clearGap() throws SQLException {
    execute(operator, "SELECT outbox_clear_gap()");
  }

  @Override
  public void close() throws SQLException {
    try (operator;
        store) {
      for (Connection writer : writers.values()) {
        writer.close();
      }
      dropSlot();
    }
  }

  /** The script's last block commits, so it has to be a statement of its own. */
  private void repairSlot() throws SQLException {
    String script = SchemaFiles.read("recovery/repair_slot.sql");
    int block = script.lastIndexOf("DO $block$");
    execute(operator, script.substring(0, block));
    execute(operator, script.substring(block));
  }

  private Connection connect() throws SQLException {
    Connection connection = source.getConnection();
    // The schema's own deadlines never pass on a clock that stands still.
    execute(connection, "SET statement_timeout = '60s'; SET synchronous_commit = on");
    return connection;
  }

  private List<Integer> events(String query) throws SQLException {
    return column(query).stream().map(Event::numberOf).toList();
  }

  private List<String> column(String query) throws SQLException {
    try (Statement statement = operator.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    }
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      statement.execute(sql);
    }
  }
}
