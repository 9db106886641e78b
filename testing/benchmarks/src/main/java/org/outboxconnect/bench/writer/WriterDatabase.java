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

  /** Ordinary tables, with a primary key and no checks. */
  static final String HANDWRITTEN = "handwritten";

  static final String INSERT_ONLY = "insert_only";

  private static final List<String> OTHER_OUTBOXES = List.of(RETAINED, PLAIN);

  private static final String SERVICE = "service";

  /**
   * The database of the one-table setup, and the name of its slot and publication. It has its own
   * database, because it names its table as the full installation does.
   */
  private static final String ONE_TABLE = "one_table";

  private final WorkFolder folder = WorkFolder.create();
  private final PostgresServer postgres;
  private final Connection admin;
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
    execute("SELECT outbox_set_relay('cdc')");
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
        ALTER TABLE %1$s DROP COLUMN position, DROP COLUMN first_position, DROP COLUMN transient;
        GRANT INSERT ON %1$s TO %3$s\
        """
            .formatted(ADOPTED, PLAIN, SERVICE));
    execute("CALL outbox_adopt('%s', send_unpublished => true)".formatted(ADOPTED));
    for (String table : List.of(HANDWRITTEN, INSERT_ONLY)) {
      execute(
          """
          CREATE TABLE %1$s (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb);
          GRANT INSERT, SELECT, DELETE ON %1$s TO %2$s\
          """
              .formatted(table, SERVICE));
    }
    postgres.createDatabase(ONE_TABLE);
    oneTableAdmin = postgres.dataSource(ONE_TABLE).getConnection();
    execute(oneTableAdmin, "SET outbox.service_role = " + SERVICE);
    execute(oneTableAdmin, "SET outbox.publication_name = " + ONE_TABLE);
    execute(oneTableAdmin, oneTableSql);
    execute(oneTableAdmin, Files.readString(root.resolve(OneTable.REPAIR)));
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

  /** Connects as {@link #connect} does, over a network. */
  Connection connectFromAfar() throws SQLException {
    Properties login = new Properties();
    login.putAll(
        Map.of(
            "user", SERVICE, "password", SERVICE, "socketFactory", DistantSockets.class.getName()));
    return DriverManager.getConnection(postgres.jdbcUrl(), login);
  }

  /** Makes the state of a start: tables empty, and no WAL held back. */
  void reset() throws SQLException {
    makeSlot(admin, "outbox");
    makeSlot(oneTableAdmin, ONE_TABLE);
    execute("TRUNCATE outbox, %s, %s".formatted(ADOPTED, String.join(", ", OTHER_OUTBOXES)));
    execute("TRUNCATE %s, %s".formatted(HANDWRITTEN, INSERT_ONLY));
    execute(oneTableAdmin, "TRUNCATE outbox");
    execute("CHECKPOINT");
  }

  private static void makeSlot(Connection superuser, String name) throws SQLException {
    execute(superuser, "SELECT pg_drop_replication_slot('%s')".formatted(name));
    execute(
        superuser, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(name));
  }

  /** Fails unless the writers have taken the paths that their series are named after. */
  void requireIntendedPaths() throws SQLException {
    execute(
        "DO $$ BEGIN ASSERT (SELECT every(transient IS TRUE) FROM outbox), 'Rows are not transient'; END $$");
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
