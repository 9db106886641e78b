package org.outboxconnect.schema;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.outboxconnect.schema.internal.SchemaFiles;
import org.outboxconnect.stack.postgres.PostgresServer;

/** An empty database of its own for one test. Roles and the name of the slot are the server's. */
final class TestDatabase implements AutoCloseable {

  private static final AtomicInteger NUMBER = new AtomicInteger();

  private final PostgresServer server;
  private final String name = "schema_test_" + NUMBER.incrementAndGet();
  private final Connection admin;
  private final String lastEarlierRole;

  /** The template is either PostgreSQL's empty one, or is created with the outbox migrations. */
  private TestDatabase(int major, String template) throws SQLException {
    this(major, template, SchemaScripts.OUTBOX::apply);
  }

  private TestDatabase(int major, String template, PostgresServer.Setup setup) throws SQLException {
    server = SharedPostgres.of(major);
    server.createDatabase(name, template, setup);
    admin = connect();
    lastEarlierRole = Sql.texts(admin, "SELECT max(oid) FROM pg_roles").get(0);
  }

  static TestDatabase empty(int major) throws SQLException {
    return new TestDatabase(major, "template1");
  }

  static TestDatabase withOutbox(int major) throws SQLException {
    return new TestDatabase(major, "migrated");
  }

  /** A database with the first outbox migrations. */
  static TestDatabase atVersion(int major, int version) throws SQLException {
    return new TestDatabase(
        major,
        "version_" + version,
        connection -> {
          for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, version)) {
            Sql.run(connection, script.text());
          }
        });
  }

  static TestDatabase withOutboxAndSlot(int major) throws SQLException {
    TestDatabase database = withOutbox(major);
    try {
      SchemaScripts.ADMIN.apply(database.admin);
    } catch (SQLException failure) {
      database.close(); // its slot would fail every later test
      throw failure;
    }
    return database;
  }

  PostgresServer server() {
    return server;
  }

  String name() {
    return name;
  }

  DataSource dataSource() {
    return server.dataSource(name);
  }

  /** A new superuser connection in autocommit. */
  Connection connect() throws SQLException {
    return DriverManager.getConnection(server.jdbcUrl(name), server.user(), server.password());
  }

  /** A new connection on which {@code role} has logged in, as far as rights go. */
  Connection connectAs(String role) throws SQLException {
    Connection connection = connect();
    Sql.run(connection, "SET SESSION AUTHORIZATION " + role);
    return connection;
  }

  /** The superuser connection of this test, in autocommit. */
  Connection admin() {
    return admin;
  }

  void run(String... statements) throws SQLException {
    Sql.run(admin, statements);
  }

  List<String> texts(String query) throws SQLException {
    return Sql.texts(admin, query);
  }

  /** Upgrades from a version as {@code outboxctl install} does, which converts the slots at V36. */
  void upgrade(int version) throws SQLException {
    List<SchemaScripts.Script> scripts = SchemaScripts.OUTBOX.scripts();
    for (int next = version + 1; next <= scripts.size(); next++) {
      if (next == 37) {
        run(SchemaFiles.read("upgrade/convert.sql").strip().split("(?m)(?<=^\\$function\\$;)$"));
      }
      run(scripts.get(next - 1).text());
    }
  }

  /** Creates the roles, publication and slot of a schema that is too old for 3_slot.sql. */
  void administerOldVersion() throws SQLException {
    run(
        SchemaScripts.ADMIN.scripts().get(0).text(),
        SchemaScripts.ADMIN.scripts().get(1).text(),
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
        "SELECT outbox_slot_made()");
  }

  /** Runs statements that remove pending rows, as the relay may. */
  void removeRows(String statements) throws SQLException {
    run("SELECT set_config('outbox.marking', 'on', true); " + statements);
  }

  /** Makes the next test start as if the database were new. */
  void emptyTableAndSlot() throws SQLException {
    removeRows("TRUNCATE outbox");
    DecodedInserts.next(admin);
  }

  /** Drops all slots of this database. */
  void dropSlot() throws SQLException {
    run(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
            + " WHERE database = current_database()");
  }

  /**
   * Disables the logins that this test has created. One that has joined the server's roles would
   * keep a later test from converting its outbox to V37.
   */
  private void disableLogins(Connection postgres) throws SQLException {
    for (String role :
        Sql.texts(
            postgres,
            "SELECT oid::regrole FROM pg_roles WHERE rolcanlogin AND oid > " + lastEarlierRole)) {
      Sql.run(postgres, "ALTER ROLE %s NOLOGIN".formatted(role));
    }
  }

  @Override
  public void close() throws SQLException {
    dropSlot();
    admin.close();
    try (Connection postgres = server.connect()) {
      Sql.run(postgres, "DROP DATABASE " + name + " WITH (FORCE)");
      disableLogins(postgres);
    }
  }
}
