package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * The shop's database on PostgreSQL. Its four roles have different privileges, so that the demo
 * reveals a grant that the shipped SQL lacks.
 */
abstract class PostgresDemoDatabase extends DemoDatabase {

  static final String OWNER = "shop_owner";
  static final String CONSUMER = "shipping_service";

  private final PostgresServer server;
  private final String password;
  private final RelayKind relay;

  PostgresDemoDatabase(PostgresServer server, String password, RelayKind relay) {
    this.server = server;
    this.password = password;
    this.relay = relay;
  }

  /** Creates the database and its owner. */
  void createDatabase() throws SQLException {
    try (Connection superuser = server.connect()) {
      createLogin(superuser, OWNER, "");
      execute(superuser, "CREATE DATABASE " + NAME + " OWNER " + OWNER);
    }
  }

  /** Creates the demo's own tables, and grants them to the two services. */
  static void createShopTables(Connection owner) throws SQLException {
    createTables(owner);
    execute(owner, "GRANT SELECT, INSERT, UPDATE ON orders TO " + SERVICE);
    execute(owner, "GRANT INSERT ON written TO " + SERVICE);
    execute(owner, "GRANT INSERT ON shipments TO " + CONSUMER);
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

  Connection connect(String role) throws SQLException {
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

  void createLogin(Connection superuser, String role, String attributes) throws SQLException {
    execute(
        superuser, "CREATE ROLE %s LOGIN PASSWORD '%s' %s".formatted(role, password, attributes));
  }
}
