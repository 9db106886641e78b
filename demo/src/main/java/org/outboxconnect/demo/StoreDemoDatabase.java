package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.storeadmin.StoreUrl;

/** The shop in a database other than PostgreSQL, with one login for everybody. */
final class StoreDemoDatabase extends DemoDatabase {

  private final SqlDatabaseServer server;

  StoreDemoDatabase(SqlDatabaseServer server) throws SQLException {
    this.server = server;
    server.createDatabase(NAME);
    DataSource source = new UrlDataSource(new StoreUrl(jdbcUrl(), relayUser(), relayPassword()));
    SqlMigrator.migrateOutbox(source, "outbox");
    SqlMigrator.migrateInbox(source, null);
    try (Connection owner = connectAsSuperuser()) {
      createTables(owner);
    }
  }

  @Override
  Connection connectAsService() throws SQLException {
    return connectAsSuperuser();
  }

  @Override
  Connection connectAsConsumer() throws SQLException {
    return connectAsSuperuser();
  }

  @Override
  Connection connectAsSuperuser() throws SQLException {
    return server.connect(NAME);
  }

  @Override
  String jdbcUrl() {
    return server.jdbcUrl(NAME);
  }

  @Override
  String logPosition() {
    return "";
  }

  @Override
  boolean relayConfirmed(String logPosition) {
    return query("SELECT count(*) FROM outbox WHERE published_at IS NULL") == 0;
  }

  @Override
  boolean relayConnected() {
    return query("SELECT count(*) FROM outbox_relay JOIN outbox_bucket USING (session_id)") > 0;
  }

  @Override
  long insertedRows() {
    return outboxRows();
  }

  @Override
  String relayUser() {
    return SqlDatabaseServer.USER;
  }

  @Override
  String relayPassword() {
    return SqlDatabaseServer.PASSWORD;
  }

  /** A killed relay keeps its buckets for this long. */
  @Override
  Map<String, String> relaySettings() {
    return Map.of("session.timeout.ms", "10000");
  }

  @Override
  ConnectorFile configure(ConnectorFile packaged) {
    ConnectorFile connector =
        packaged
            .without("database.hostname")
            .without("database.port")
            .without("database.dbname")
            .with("database.url", jdbcUrl())
            .with("database.user", relayUser())
            .with("database.password", relayPassword());
    for (Map.Entry<String, String> setting : relaySettings().entrySet()) {
      connector = connector.with(setting.getKey(), setting.getValue());
    }
    return connector;
  }
}
