package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * The shop's database: the shipped schema, applied as a team would, and the demo's own tables. Four
 * roles with different privileges, so that the demo reveals a grant that the schema lacks.
 */
final class PostgresDemoDatabase extends DemoDatabase {

  private static final String OWNER = "shop_owner";
  private static final String CONSUMER = "shipping_service";

  private static final List<String> GRANTS =
      List.of(
          "GRANT SELECT, INSERT, UPDATE ON orders TO " + SERVICE,
          "GRANT INSERT ON written TO " + SERVICE,
          "GRANT INSERT ON shipments TO " + CONSUMER,
          "GRANT USAGE ON SCHEMA outbox_connect TO " + CONSUMER,
          "GRANT SELECT, INSERT ON outbox_connect.inbox TO " + CONSUMER,
          "GRANT SELECT, INSERT, UPDATE, DELETE ON outbox_connect.inbox_progress, outbox_connect.inbox_attempt, outbox_connect.inbox_parked TO "
              + CONSUMER);

  private final PostgresServer server;
  private final String password;
  private final RelayKind relay;

  private PostgresDemoDatabase(PostgresServer server, String password, RelayKind relay) {
    this.server = server;
    this.password = password;
    this.relay = relay;
  }

  /**
   * Makes roles, database, schema, and what the relay needs of a DBA, in this order.
   *
   * @param password of every role
   */
  static DemoDatabase create(
      PostgresServer server, String password, RelayKind relay, OutboxMode mode)
      throws SQLException {
    PostgresDemoDatabase database = new PostgresDemoDatabase(server, password, relay);
    try (Connection superuser = server.connect()) {
      database.createLogin(superuser, OWNER, "");
      execute(superuser, "CREATE DATABASE " + NAME + " OWNER " + OWNER);
    }
    try (Connection owner = database.connect(OWNER)) {
      execute(owner, "CREATE SCHEMA outbox_connect; SET search_path = outbox_connect");
      SchemaScripts.OUTBOX.apply(owner);
      SchemaScripts.INBOX.apply(owner);
    }
    try (Connection superuser = database.connectAsSuperuser()) {
      relay.admin().apply(superuser);
      if (mode == OutboxMode.WAL_MESSAGE) {
        // The connector declares this too, but the first events are written before it exists.
        execute(superuser, "SELECT outbox_connect.outbox_set_relay('unknown', messages => true)");
      }
      database.createLogin(superuser, SERVICE, "IN ROLE outbox_writer");
      database.createLogin(superuser, CONSUMER, "");
      database.createLogin(superuser, CONNECTOR, relay.attributes());
    }
    try (Connection owner = database.connect(OWNER)) {
      createTables(owner);
      for (String statement : GRANTS) {
        execute(owner, statement);
      }
    }
    return database;
  }

  @Override
  Connection connectAsService() throws SQLException {
    return connect(SERVICE);
  }

  @Override
  Connection connectAsConsumer() throws SQLException {
    return connect(CONSUMER);
  }

  @Override
  Connection connectAsSuperuser() throws SQLException {
    return server.dataSource(NAME).getConnection();
  }

  private Connection connect(String role) throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl(NAME), role, password);
  }

  @Override
  List<String> relayLogin() {
    return List.of(CONNECTOR, DemoStack.PASSWORD);
  }

  @Override
  Map<String, String> relaySettings() {
    return Map.of();
  }

  @Override
  ConnectorFile configure(ConnectorFile packaged) {
    return packaged;
  }

  @Override
  String outboxTable() {
    return "outbox_connect.outbox";
  }

  @Override
  Inbox inbox() {
    return super.inbox().inSchema("outbox_connect");
  }

  @Override
  String url() {
    return server.jdbcUrl(NAME);
  }

  @Override
  String logPosition() {
    return queryText("SELECT pg_current_wal_insert_lsn()::text");
  }

  @Override
  boolean relayConfirmed(String logPosition) {
    return query(relay.hasSent(logPosition)) == 1;
  }

  @Override
  boolean relayConnected() {
    return query(relay.isConnected()) > 0;
  }

  @Override
  long insertedRows() {
    return query("SELECT pg_stat_get_tuples_inserted('outbox_connect.outbox'::regclass)");
  }

  private void createLogin(Connection superuser, String role, String attributes)
      throws SQLException {
    execute(
        superuser, "CREATE ROLE %s LOGIN PASSWORD '%s' %s".formatted(role, password, attributes));
  }
}
