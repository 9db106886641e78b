package org.outboxconnect.demo;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** The shop in a database other than PostgreSQL, with one login for everybody. */
final class StoreDemoDatabase extends DemoDatabase {

  private final SqlDatabaseServer server;

  StoreDemoDatabase(SqlDatabaseServer server) throws SQLException {
    this.server = server;
    server.createDatabase(NAME);
    DataSource source =
        new UrlDataSource(new StoreUrl(url(), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD));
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
  String url() {
    return server.jdbcUrl(NAME);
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
  List<String> relayLogin() {
    return List.of(SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD);
  }
}
