package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A database of its own for a test class, in one server for all of them. It can be connected to by
 * its superuser, and is empty unless stated otherwise.
 */
final class TestDatabase implements BeforeAllCallback {

  private final String name;
  private final List<SchemaScripts> migrations;

  private boolean hasOwnSchema;

  private TestDatabase(String name, List<SchemaScripts> migrations) {
    this.name = name;
    this.migrations = migrations;
  }

  /** A database with any name, also an odd one. */
  static TestDatabase named(String name) {
    return new TestDatabase(name, List.of());
  }

  /** The same, after these migrations. */
  TestDatabase with(SchemaScripts... scripts) {
    return new TestDatabase(name, List.of(scripts));
  }

  /** Runs the migrations in outbox_connect, which is last on the search path. */
  TestDatabase inOwnSchema() {
    hasOwnSchema = true;
    return this;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws SQLException {
    boolean startsWithOutbox = migrations.indexOf(SchemaScripts.OUTBOX) == 0 && !hasOwnSchema;
    if (startsWithOutbox) {
      Shared.SERVER.createDatabase(name, "migrated", SchemaScripts.OUTBOX::apply);
    } else {
      Shared.SERVER.createDatabase(name);
    }
    try (Connection connection = connect()) {
      if (hasOwnSchema) {
        execute(connection, "CREATE SCHEMA outbox_connect; SET search_path = outbox_connect");
        execute(
            connection,
            "ALTER DATABASE %s SET search_path = public, outbox_connect".formatted(name));
      }
      for (SchemaScripts scripts :
          migrations.subList(startsWithOutbox ? 1 : 0, migrations.size())) {
        scripts.apply(connection);
      }
    }
  }

  PostgresServer server() {
    return Shared.SERVER;
  }

  /** Settings of the driver can be added before it connects. */
  PGSimpleDataSource dataSource() {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setServerNames(new String[] {Shared.SERVER.host()});
    source.setPortNumbers(new int[] {Shared.SERVER.port()});
    source.setUser(Shared.SERVER.user());
    source.setPassword(Shared.SERVER.password());
    source.setDatabaseName(name);
    return source;
  }

  Connection connect() throws SQLException {
    return dataSource().getConnection();
  }

  /** A connection with auto-commit off. */
  Connection begin() throws SQLException {
    Connection connection = connect();
    connection.setAutoCommit(false);
    return connection;
  }

  void execute(String sql) throws SQLException {
    try (Connection connection = connect()) {
      execute(connection, sql);
    }
  }

  static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** First column of all rows that another connection sees, as text. */
  List<String> query(String sql) throws SQLException {
    try (Connection connection = connect()) {
      return query(connection, sql);
    }
  }

  /** The server's process; behind a pooler that which the open transaction has. */
  static int backendPid(Connection connection) throws SQLException {
    return Integer.parseInt(query(connection, "SELECT pg_backend_pid()").get(0));
  }

  static List<String> query(Connection connection, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        values.add(rows.getString(1));
      }
    }
    return values;
  }

  /** Starts on first use, and ends with the JVM. */
  private static final class Shared {
    static final PostgresServer SERVER = PostgresServer.builder().start(WorkFolder.create());
  }
}
