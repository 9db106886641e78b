package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * The database of one situation. It has our outbox, and the table of Debezium's outbox guide with a
 * publication of its inserts.
 */
final class Database implements AutoCloseable {

  static final String PASSWORD = "secret";
  static final String DEBEZIUM_ROLE = "debezium";

  private static final String ROLES =
      """
      DO $$ BEGIN
        CREATE ROLE %1$s LOGIN PASSWORD '%4$s' IN ROLE outbox_writer;
        CREATE ROLE %2$s LOGIN REPLICATION PASSWORD '%4$s' IN ROLE outbox_relay;
        CREATE ROLE %3$s LOGIN REPLICATION PASSWORD '%4$s';
      EXCEPTION WHEN duplicate_object THEN NULL;
      END $$
      """
          .formatted(CdcPipeline.SERVICE, CdcPipeline.RELAY, DEBEZIUM_ROLE, PASSWORD);

  static final String DEBEZIUM_OUTBOX =
      """
      CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype varchar(255) NOT NULL,
        aggregateid varchar(255) NOT NULL, type varchar(255) NOT NULL, payload jsonb);
      GRANT SELECT, INSERT, DELETE ON outboxevent TO %s;
      GRANT SELECT ON outboxevent TO %s;
      CREATE PUBLICATION debezium FOR TABLE outboxevent WITH (publish = 'insert')
      """
          .formatted(CdcPipeline.SERVICE, DEBEZIUM_ROLE);

  private final PostgresServer server;
  private final String name;
  private Connection session;

  Database(PostgresServer server, String name) {
    this.server = server;
    this.name = name;
  }

  void create() throws SQLException {
    server.createDatabase(name, "migrated", SchemaScripts.OUTBOX::apply);
    try (Connection superuser = server.dataSource(name).getConnection();
        Statement statement = superuser.createStatement()) {
      SchemaScripts.ADMIN.apply(superuser);
      statement.execute(ROLES);
      statement.execute(DEBEZIUM_OUTBOX);
    }
  }

  String name() {
    return name;
  }

  /** A connection of the service that writes the events, without auto-commit. */
  Connection service() throws SQLException {
    Connection service =
        DriverManager.getConnection(server.jdbcUrl(name), CdcPipeline.SERVICE, PASSWORD);
    service.setAutoCommit(false);
    return service;
  }

  /** A further connection of the superuser, with auto-commit. */
  Connection superuser() throws SQLException {
    return server.dataSource(name).getConnection();
  }

  /** Runs the packaged outboxctl as the superuser, and requires it to succeed. */
  void outboxctl(String arguments) throws IOException, InterruptedException {
    String url =
        "postgres://%s:%s@%s:%d/%s"
            .formatted(server.user(), server.password(), server.host(), server.port(), name);
    System.out.println(Tools.run(0, Tools.OUTBOXCTL, arguments + " --yes --url " + url));
  }

  /** The first column of each row, as the superuser. */
  synchronized List<String> texts(String query) throws SQLException {
    if (session == null || !session.isValid(30)) {
      closeSession();
      session = server.dataSource(name).getConnection();
    }
    try (Statement statement = session.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> texts = new ArrayList<>();
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
      return texts;
    }
  }

  void execute(String sql) throws SQLException {
    try (Connection superuser = superuser();
        Statement statement = superuser.createStatement()) {
      statement.execute(sql);
    }
  }

  boolean holds(String condition) throws SQLException {
    return texts("SELECT " + condition).contains("t");
  }

  boolean isParked(UUID event) throws SQLException {
    return holds(
        "true FROM outbox_held WHERE state = 'parked' AND event_id = '%s'".formatted(event));
  }

  void await(String condition) {
    Wait.require(condition, GENEROUS, () -> holds(condition));
  }

  /** Drops both slots in one statement, after it has ended their readers. */
  void dropSlots() {
    Wait.require(
        "the slots to be dropped",
        GENEROUS,
        () -> {
          texts("SELECT pg_terminate_backend(active_pid, 5000) FROM pg_replication_slots");
          texts("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
          return true;
        });
  }

  private synchronized void closeSession() throws SQLException {
    if (session != null) {
      session.close();
    }
  }

  /** Drops the database, so that a task that is slow to stop cannot reach the next situation. */
  @Override
  public void close() throws SQLException {
    if (!server.isAlive()) {
      server.start();
    }
    try (Connection superuser = server.connect();
        Statement statement = superuser.createStatement()) {
      dropSlots();
      closeSession();
      statement.execute("DROP DATABASE %s WITH (FORCE)".formatted(name));
    }
  }
}
