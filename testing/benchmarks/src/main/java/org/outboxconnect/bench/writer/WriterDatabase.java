package org.outboxconnect.bench.writer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** One PostgreSQL with the outbox, more of its kind, and the tables that users would write. */
final class WriterDatabase implements AutoCloseable {

  static final String RETAINED = "retained";
  static final String PLAIN = "plain";
  static final String ADOPTED = "adopted";
  static final String COPYING = "copying";

  /** Ordinary tables, with a primary key and no checks. */
  static final String HANDWRITTEN = "handwritten";

  static final String INSERT_ONLY = "insert_only";

  private static final List<String> OTHER_OUTBOXES = List.of(RETAINED, PLAIN, COPYING);

  private static final String SERVICE = "service";

  /**
   * The database of the one-table setup, and the name of its slot and publication. It has its own
   * database, because it names its table as the full installation does.
   */
  private static final String ONE_TABLE = "one_table";

  /** The database with the schema of 0.7.0, and the name of its slot and publication. */
  private static final String RELEASED = "released";

  private static final int RELEASED_MIGRATIONS = 28;

  /**
   * Does what a connector does to the rows that a writer's check reads. It writes a heartbeat that
   * keeps the default outbox from copying, and confirms the WAL so far.
   */
  private static final String FOLLOW =
      """
      INSERT INTO outbox_slots (slot_name, relay_lsn) VALUES ('%1$s', pg_current_wal_insert_lsn())
      ON CONFLICT (slot_name) DO UPDATE SET relay_lsn = excluded.relay_lsn;
      INSERT INTO outbox_reads (slot_name, outbox_table, relay_lsn, read_lsn)
      SELECT slot_name, outbox_table, relay_lsn, relay_lsn FROM outbox_slots JOIN outbox_shards USING (slot_name) WHERE slot_name = '%1$s'
      ON CONFLICT (slot_name, outbox_table) DO UPDATE SET relay_lsn = excluded.relay_lsn, read_lsn = excluded.read_lsn;
      SELECT outbox_beat('%1$s', clock_timestamp()) FROM set_config('outbox.healthy_age', '1 day', true);
      SELECT pg_log_standby_snapshot()""";

  private static final String ADVANCE =
      "SELECT pg_replication_slot_advance(slot_name, least(relay_lsn, pg_current_wal_flush_lsn())) FROM outbox_slots WHERE slot_name = '%s'";

  private final WorkFolder folder = WorkFolder.create();
  private final PostgresServer postgres;
  private final Connection admin;
  private final Connection releasedAdmin;
  private final Connection oneTableAdmin;

  WriterDatabase(Path root) throws IOException, SQLException {
    String oneTableSql = Files.readString(root.resolve("schema/one-table/outbox.sql"));
    postgres =
        PostgresServer.builder()
            .setting("shared_buffers", "512MB") // holds all tables of a run
            // A checkpoint in the middle of a run would make one series pay for full pages.
            .setting("checkpoint_timeout", "1h")
            .setting("max_wal_size", "16GB")
            .setting("max_connections", "150") // for the pools of the quiet series
            .start(folder);
    admin = postgres.connect();
    execute(Order.TABLES);
    SchemaScripts.OUTBOX.apply(admin);
    SchemaScripts.ADMIN.apply(admin);
    execute("SELECT outbox_set_relay('cdc', messages => true)"); // or outbox_emit writes rows
    execute("SELECT outbox_allow_topics('{%s}')".formatted(TemplateSend.TOPIC));
    for (String table : OTHER_OUTBOXES) {
      execute("SELECT outbox_create('public', '%s')".formatted(table));
      execute("SELECT set_config('outbox.table_name', '%s', false)".formatted(table));
      execute(SchemaScripts.ADMIN.scripts().get(0).text()); // roles and their rights
    }
    execute(
        "CREATE ROLE %s LOGIN PASSWORD '%s' IN ROLE outbox_writer, outbox_inserter"
            .formatted(SERVICE, SERVICE));
    execute(
        """
        CREATE TABLE %1$s (LIKE %2$s INCLUDING ALL);
        ALTER TABLE %1$s DROP COLUMN position;
        GRANT INSERT ON %1$s TO %3$s"""
            .formatted(ADOPTED, PLAIN, SERVICE));
    execute("CALL outbox_adopt('%s', send_unpublished => true)".formatted(ADOPTED));
    for (String table : List.of(HANDWRITTEN, INSERT_ONLY)) {
      execute(
          """
          CREATE TABLE %1$s (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb);
          GRANT INSERT, SELECT, DELETE ON %1$s TO %2$s"""
              .formatted(table, SERVICE));
    }
    execute(
        "ALTER PUBLICATION outbox ADD TABLE %1$s; SELECT outbox_set_relay('cdc', outbox => '%1$s'), outbox_set_copy_after('0s', '%1$s')"
            .formatted(COPYING));
    // As a healthy connector does, which keeps the default outbox from copying.
    execute("SELECT outbox_beat() FROM set_config('outbox.healthy_age', '1 day', true)");
    postgres.createDatabase(ONE_TABLE);
    oneTableAdmin = postgres.dataSource(ONE_TABLE).getConnection();
    execute(oneTableAdmin, "SET outbox.service_role = " + SERVICE);
    execute(oneTableAdmin, "SET outbox.publication_name = " + ONE_TABLE);
    execute(oneTableAdmin, oneTableSql);
    execute(oneTableAdmin, Files.readString(root.resolve(OneTable.REPAIR)));
    postgres.createDatabase(RELEASED);
    releasedAdmin = postgres.dataSource(RELEASED).getConnection();
    installReleased();
  }

  /** Installs the schema of 0.7.0 with a copy of every event, and a slot of its own. */
  private void installReleased() throws SQLException {
    for (SchemaScripts.Script migration :
        SchemaScripts.OUTBOX.scripts().subList(0, RELEASED_MIGRATIONS)) {
      execute(releasedAdmin, migration.text());
    }
    for (String sql :
        List.of(
            "SELECT outbox_create('public', 'outbox', '%1$s', '%1$s')".formatted(RELEASED),
            SchemaScripts.ADMIN.scripts().get(0).text(),
            "CREATE PUBLICATION %s FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')"
                .formatted(RELEASED),
            "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(RELEASED),
            "SELECT outbox_set_relay('cdc'), outbox_set_copy_after('0s')",
            "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO " + SERVICE)) {
      execute(releasedAdmin, sql);
    }
  }

  /**
   * Connects as a service does: PostgreSQL checks the rights on each function and operator, which
   * it spares a superuser.
   */
  Connection connect() throws SQLException {
    return postgres.connect(SERVICE, SERVICE);
  }

  /** The same, to the database of the one-table setup. */
  Connection connectToOneTable() throws SQLException {
    return DriverManager.getConnection(postgres.jdbcUrl(ONE_TABLE), SERVICE, SERVICE);
  }

  /** The same, to the database with the schema of 0.7.0. */
  Connection connectToReleased() throws SQLException {
    return DriverManager.getConnection(postgres.jdbcUrl(RELEASED), SERVICE, SERVICE);
  }

  /** Connects as {@link #connect} does, over a network. */
  Connection connectFromAfar() throws SQLException {
    Properties login = new Properties();
    login.putAll(
        Map.of(
            "user", SERVICE, "password", SERVICE, "socketFactory", DistantSockets.class.getName()));
    return DriverManager.getConnection(postgres.jdbcUrl(), login);
  }

  /** Makes the state of a start: tables empty, no WAL held back, a slot that has been read. */
  void reset() throws SQLException {
    makeSlot(admin, "outbox");
    makeSlot(releasedAdmin, RELEASED);
    makeSlot(oneTableAdmin, ONE_TABLE);
    execute(
        "TRUNCATE outbox, outbox_copies, %s, %s"
            .formatted(ADOPTED, String.join(", ", OTHER_OUTBOXES)));
    execute("TRUNCATE %s, %s".formatted(HANDWRITTEN, INSERT_ONLY));
    execute(releasedAdmin, "TRUNCATE outbox, outbox_copies");
    execute(oneTableAdmin, "TRUNCATE outbox");
    execute("CHECKPOINT");
    readSlot(admin, "outbox");
    readSlot(releasedAdmin, RELEASED);
    advanceSlots();
  }

  private static void makeSlot(Connection superuser, String name) throws SQLException {
    execute(superuser, "SELECT pg_drop_replication_slot('%s')".formatted(name));
    execute(
        superuser, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name));
  }

  /** Decodes an event, because a writer caches its check only for a slot that has been read. */
  private static void readSlot(Connection superuser, String name) throws SQLException {
    execute(superuser, "SELECT outbox_write('Order', '1', 'OrderPlaced', '{}')");
    execute(
        superuser,
        "SELECT count(*) FROM pg_logical_slot_get_binary_changes('%1$s', NULL, NULL, 'proto_version', '1', 'publication_names', '%1$s')"
            .formatted(name));
  }

  /** Advances both slots, as their connectors would. */
  void advanceSlots() throws SQLException {
    execute(admin, FOLLOW.formatted("outbox"));
    execute(admin, ADVANCE.formatted("outbox"));
    execute(releasedAdmin, FOLLOW.formatted(RELEASED));
    execute(releasedAdmin, ADVANCE.formatted(RELEASED));
  }

  /** Sets or removes the idle timeout for slots, under which writers cache nothing. */
  void setIdleTimeout(boolean isSet) throws SQLException {
    execute("ALTER SYSTEM SET idle_replication_slot_timeout = '%s'".formatted(isSet ? "1d" : "0"));
    execute("SELECT pg_reload_conf()");
  }

  /** Fails unless the writers have taken the paths that their series are named after. */
  void requireIntendedPaths() throws SQLException {
    String check =
        """
        DO $$ BEGIN
          ASSERT NOT EXISTS (TABLE outbox_fallback), 'A writer has written fallback rows';
          ASSERT ARRAY(SELECT DISTINCT outbox_table::text FROM outbox_copies) = '{%s}', 'Other outboxes than expected have safety copies';
        END $$""";
    execute(admin, check.formatted(COPYING));
    execute(releasedAdmin, check.formatted("outbox"));
    execute(
        oneTableAdmin,
        "DO $$ BEGIN ASSERT NOT EXISTS (TABLE outbox), 'Rows have stayed in the one-table setup'; END $$");
  }

  /** Bytes of WAL that have been written so far. */
  long walBytes() throws SQLException {
    try (Statement statement = admin.createStatement();
        ResultSet rows =
            statement.executeQuery("SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint")) {
      rows.next();
      return rows.getLong(1);
    }
  }

  private void execute(String sql) throws SQLException {
    execute(admin, sql);
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false); // braces are JSON
      statement.execute(sql);
    }
  }

  @Override
  public void close() {
    postgres.close();
    folder.close();
  }
}
