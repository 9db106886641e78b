package org.outboxconnect.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.client.DecodedChange.DecodedEvent;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.postgresql.ds.PGSimpleDataSource;

/** A database in which each test starts with the SQL files of the one-table setup. */
public final class OneTableDatabase
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback {

  private final TestDatabase database;
  private final String service;

  public OneTableDatabase(String name) {
    database = TestDatabase.named(name);
    service = name + "_service";
  }

  /** The packaged file, with its grant for this role. */
  static String script(String role) throws IOException {
    return file("outbox.sql").replace("my_service", role);
  }

  /** One of the setup's packaged files. */
  static String file(String name) throws IOException {
    return Files.readString(Path.of(System.getProperty("outbox.root"), "schema/one-table", name));
  }

  @Override
  public void beforeAll(ExtensionContext context) throws SQLException {
    database.beforeAll(context);
    execute("CREATE ROLE %s LOGIN PASSWORD 'secret'".formatted(service));
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException, SQLException {
    execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
    execute("GRANT USAGE ON SCHEMA public TO PUBLIC");
    execute(script(service)); // in one transaction, as a migration tool runs it
    execute(file("repair.sql"));
  }

  @Override
  public void afterEach(ExtensionContext context) throws SQLException {
    execute(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()");
    execute("DROP PUBLICATION IF EXISTS outbox");
  }

  PostgresServer server() {
    return database.server();
  }

  /** The role that has only the file's privileges. */
  public String service() {
    return service;
  }

  /** A new source of the service's connections. */
  public PGSimpleDataSource dataSource() {
    PGSimpleDataSource source = database.dataSource();
    source.setUser(service);
    source.setPassword("secret");
    return source;
  }

  /** A connection of the service, with auto-commit off. */
  Connection begin() throws SQLException {
    Connection connection = dataSource().getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  /** A connection of the superuser, with auto-commit off. */
  Connection beginAsOwner() throws SQLException {
    return database.begin();
  }

  /** Runs SQL as the superuser. */
  public void execute(String sql) throws SQLException {
    database.execute(sql);
  }

  public List<String> query(String sql) throws SQLException {
    return database.query(sql);
  }

  /** Takes the published changes off the slot. */
  public List<DecodedEvent> relayed() throws SQLException {
    try (Connection admin = database.connect()) {
      return DecodedChanges.take(admin, "outbox").stream().map(DecodedChange::event).toList();
    }
  }
}
