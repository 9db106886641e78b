package org.outboxconnect.stack.sql;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Programs;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * One server on the loopback address, with an administrator. It ends with this JVM at the latest.
 * Thread-safe.
 */
public final class SqlDatabaseServer implements AutoCloseable {

  /** Of every server. */
  public static final String HOST = "127.0.0.1";

  /** The administrator, who may do everything. */
  public static final String USER = "tester";

  /** The administrator's password. */
  public static final String PASSWORD = "secret";

  private static final Duration START = Duration.ofMinutes(3);

  /**
   * The prefix lets a server ignore what it does not know. A killed process still loses nothing.
   */
  private static final List<String> LEAN_MYSQL =
      List.of(
          "--performance-schema=OFF",
          "--loose-innodb-flush-method=nosync",
          "--loose-innodb-doublewrite=OFF",
          "--loose-innodb-log-writer-threads=OFF");

  private final SqlProduct product;
  private final List<String> options;
  private final WorkFolder folder = WorkFolder.create();
  private final Path data = folder.folder("data");
  private final int port = FreePorts.next();
  private @Nullable ChildProcess process;

  private SqlDatabaseServer(SqlProduct product, List<String> options) {
    this.product = product;
    this.options = options;
  }

  /**
   * Creates and starts a server for short tests: MySQL does without instrumentation, and without
   * protection from a crash of the machine.
   *
   * @throws StackException if its program is missing, or it does not start
   */
  public static SqlDatabaseServer start(SqlProduct product) {
    return start(product, product == SqlProduct.MYSQL ? LEAN_MYSQL : List.of());
  }

  /**
   * Creates and starts a server with the product's defaults.
   *
   * @param options for mysqld or mariadbd, such as {@code --max-connections=500}
   * @throws StackException if its program is missing, or it does not start
   */
  public static SqlDatabaseServer start(SqlProduct product, String... options) {
    return start(product, List.of(options));
  }

  private static SqlDatabaseServer start(SqlProduct product, List<String> options) {
    SqlDatabaseServer server = new SqlDatabaseServer(product, options);
    try {
      server.initialize();
      server.start();
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void initialize() {
    if (product == SqlProduct.MYSQL) {
      List<String> command =
          new ArrayList<>(
              List.of(
                  program("mysqld").toString(),
                  "--no-defaults",
                  "--initialize-insecure",
                  "--datadir=" + data,
                  asUser()));
      command.addAll(LEAN_MYSQL);
      run(command);
    } else if (product == SqlProduct.MARIADB) {
      Path installer = program("mariadb-install-db");
      run(
          List.of(
              installer.toString(),
              "--no-defaults",
              "--basedir=" + installer.resolveSibling("..").normalize(),
              "--datadir=" + data,
              "--skip-test-db",
              "--skip-name-resolve"));
    }
  }

  /** The servers refuse to run as root unless they are told to. */
  private static String asUser() {
    return "--user=" + System.getProperty("user.name");
  }

  private void run(List<String> command) {
    try (ChildProcess child =
        ChildProcess.start(
            "initialization", command, Map.of(), folder.path(), folder.log("initialization"))) {
      if (!child.awaitExit(START) || child.exitCode().orElseThrow() != 0) {
        throw new StackException("Cannot initialize %s: %s".formatted(product, child.logTail(10)));
      }
    }
  }

  private static Path program(String name) {
    return Programs.onPath(
        name, "install MySQL's or MariaDB's server; Debian and Ubuntu put it into /usr/sbin");
  }

  /** Starts it again after {@link #kill} or {@link #stop}, with the same data and port. */
  public synchronized void start() {
    if (product == SqlProduct.SQLITE) {
      return;
    }
    ChildProcess started =
        ChildProcess.start(
            product.name(), command(), Map.of(), folder.path(), folder.log("server"));
    process = started;
    if (!Wait.until(START, () -> !started.isAlive() || answers()) || !started.isAlive()) {
      throw new StackException("%s did not start: %s".formatted(product, started.logTail(10)));
    }
  }

  private List<String> command() {
    if (product == SqlProduct.H2) {
      return JavaCommand.of(product.driverJar().toString(), "org.h2.tools.Server")
          .heapMegabytes(512)
          .option("-Dh2.bindAddress=" + HOST)
          .arguments(
              "-tcp",
              "-tcpPort",
              Integer.toString(port),
              "-baseDir",
              data.toString(),
              "-ifNotExists");
    }
    Path login = folder.path().resolve("login.sql");
    try {
      Files.writeString(
          login,
          "CREATE USER IF NOT EXISTS %1$s IDENTIFIED BY '%2$s';\nGRANT ALL ON *.* TO %1$s WITH GRANT OPTION;\n"
              .formatted(USER, PASSWORD));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> command =
        new ArrayList<>(
            List.of(
                program(product == SqlProduct.MYSQL ? "mysqld" : "mariadbd").toString(),
                "--no-defaults",
                asUser(),
                "--datadir=" + data,
                "--bind-address=" + HOST,
                "--port=" + port,
                "--socket=server.sock",
                "--skip-name-resolve",
                "--init-file=" + login,
                "--loose-mysqlx=OFF"));
    command.addAll(options);
    return command;
  }

  private boolean answers() throws SQLException {
    connect(product == SqlProduct.H2 ? "mem:ping" : "").close();
    return true;
  }

  /** What it is. */
  public SqlProduct product() {
    return product;
  }

  /** Where it listens. */
  public int port() {
    return port;
  }

  /** Creates an empty database. H2 and SQLite create theirs with the first connection. */
  public void createDatabase(String name) throws SQLException {
    boolean isExplicit = product == SqlProduct.MYSQL || product == SqlProduct.MARIADB;
    try (Connection connection = connect(isExplicit ? "" : name);
        Statement statement = connection.createStatement()) {
      if (isExplicit) {
        statement.execute("CREATE DATABASE " + name);
      }
    }
  }

  /** Without user and password. */
  public String jdbcUrl(String database) {
    return jdbcUrl(database, port);
  }

  /** The same through another port, such as a proxy's. */
  public String jdbcUrl(String database, int through) {
    return switch (product) {
      case MYSQL -> "jdbc:mysql://%s:%d/%s".formatted(HOST, through, database);
      case MARIADB -> "jdbc:mariadb://%s:%d/%s?sslMode=disable".formatted(HOST, through, database);
      case H2 ->
          "jdbc:h2:tcp://%s:%d/%s;DB_CLOSE_DELAY=-1;WRITE_DELAY=0"
              .formatted(HOST, through, database);
      case SQLITE ->
          "jdbc:sqlite:%s?journal_mode=WAL&busy_timeout=30000"
              .formatted(data.resolve(database + ".db"));
    };
  }

  /** As the administrator, in autocommit. */
  public Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(jdbcUrl(database), USER, PASSWORD);
  }

  /** Sends SIGKILL. */
  public synchronized void kill() {
    if (process != null) {
      process.kill();
    }
  }

  /** Shuts it down in an orderly way. */
  public synchronized void stop() {
    if (process != null) {
      process.stop(START);
    }
  }

  @Override
  public void close() {
    kill();
    folder.close();
  }
}
