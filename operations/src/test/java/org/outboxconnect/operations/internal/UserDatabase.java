package org.outboxconnect.operations.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** A database that a service has had before us: its role owns it, and has the table orders. */
public record UserDatabase(PostgresServer server, String name) {

  /** A version that the machine's pg_dump can read, and whose dumps restore unchanged. */
  public static PostgresServer startServer(WorkFolder folder) {
    return PostgresServer.builder().major(15).setting("outbox.shared_roles", "off").start(folder);
  }

  /** The role has the database's name. */
  public static UserDatabase create(PostgresServer server, String name) throws SQLException {
    new UserDatabase(server, "postgres")
        .run(
            "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(name, Installation.PASSWORD),
            "CREATE DATABASE %1$s OWNER %1$s".formatted(name));
    return new UserDatabase(server, name);
  }

  public UserDatabase withOrders() throws SQLException {
    run("SET ROLE " + name, "CREATE TABLE orders (id serial PRIMARY KEY, note text)");
    return this;
  }

  public String url() {
    return "postgres://%s:%s@%s:%d/%s"
        .formatted(server.user(), server.password(), server.host(), server.port(), name);
  }

  public DataSource dataSource() {
    return server.dataSource(name);
  }

  public Ctl ctl() {
    return Ctl.PLAIN.with("OUTBOXCTL_URL", url());
  }

  /** Runs statements as superuser in one session, each in its own transaction. */
  public void run(String... statements) throws SQLException {
    try (Connection connection = dataSource().getConnection();
        Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  public List<String> texts(String query) throws SQLException {
    try (Connection connection = dataSource().getConnection()) {
      return Queries.query(connection, query, row -> String.valueOf(row.getString(1)));
    }
  }

  public void await(String query) {
    Wait.require(query, Installation.DEADLINE, () -> texts(query).contains("t"));
  }

  /** Runs a command as superuser at the root of the repository, and returns what it prints. */
  public String shell(String command) throws IOException, InterruptedException {
    return shell(server.user(), server.password(), command).exits(0).out();
  }

  /**
   * Without the random key that newer versions write into every dump, and without the versions of
   * columns, which an older pg_dump shows.
   */
  public String schemaDump(String options) throws IOException, InterruptedException {
    return shell("pg_dump --schema-only " + options)
        .replaceAll("(?m)^\\\\(un)?restrict .*", "")
        .replaceAll("(?m)^ALTER .* SET \\(pg_attver=\\d+\\);\n", "");
  }

  public Ctl.Result dumpAs(String role) throws IOException, InterruptedException {
    return shell(role, Installation.PASSWORD, "pg_dump --file /dev/null --no-sync");
  }

  private Ctl.Result shell(String user, String password, String command)
      throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-eo", "pipefail", "-c", command)
            .directory(Installation.ROOT.toFile())
            .redirectErrorStream(true);
    builder
        .environment()
        .putAll(
            Map.of(
                "PGHOST",
                server.host(),
                "PGPORT",
                String.valueOf(server.port()),
                "PGDATABASE",
                name,
                "PGUSER",
                user,
                "PGPASSWORD",
                password,
                "PSQLRC",
                "none"));
    Process process = builder.start();
    process.getOutputStream().close();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Ctl.Result(process.waitFor(), printed, "");
  }

  /** The only command in a text that begins in this way. */
  public static String command(String text, String beginning) {
    List<String> found =
        Operator.commands(text).stream()
            .filter(each -> each.startsWith(beginning))
            .distinct()
            .toList();
    assertThat(found).as("commands in%n%s", text).hasSize(1);
    return found.get(0);
  }
}
