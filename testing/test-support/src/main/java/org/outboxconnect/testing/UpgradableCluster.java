package org.outboxconnect.testing;

import static java.nio.file.StandardOpenOption.APPEND;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A PostgreSQL server that {@code pg_upgrade} can take to another major version on the same port.
 *
 * <p>The embedded binaries lack {@code pg_upgrade}, so this needs full installations. For each
 * major version N, {@code postgres-N} on the {@code PATH} is a symbolic link to its {@code
 * bin/postgres}. Declare them with {@link RequiredTool}.
 */
public final class UpgradableCluster implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final String SUPERUSER = "postgres";
  private static final String PASSWORD = "upgradable";
  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private final Path folder;
  private final int port;
  private int major;

  private UpgradableCluster(int major) throws IOException {
    this.major = major;
    folder = Files.createTempDirectory("outbox-upgrade-");
    Files.writeString(folder.resolve("password"), PASSWORD);
    if (IS_ROOT) { // PostgreSQL refuses to run as root
      Files.setOwner(
          folder,
          folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));
    }
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
  }

  /** Creates and starts a server with {@code wal_level = logical}. */
  public static UpgradableCluster start(int major) throws IOException {
    UpgradableCluster cluster = new UpgradableCluster(major);
    try {
      cluster.initialize(major);
      cluster.startServer();
      return cluster;
    } catch (IOException failure) {
      cluster.close();
      throw failure;
    }
  }

  /** The libpq variables for the superuser and database {@code postgres}. */
  public Map<String, String> environment() {
    return Map.of(
        "PGHOST", HOST,
        "PGPORT", Integer.toString(port),
        "PGDATABASE", "postgres",
        "PGUSER", SUPERUSER,
        "PGPASSWORD", PASSWORD);
  }

  /** Connects the superuser to database {@code postgres}; the caller closes the connection. */
  public Connection connect() throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s:%d/postgres".formatted(HOST, port), SUPERUSER, PASSWORD);
  }

  /** Stops the server, runs {@code pg_upgrade} and starts the new server. */
  public void upgradeTo(int newMajor) throws IOException {
    initialize(newMajor);
    run(major, "pg_ctl", "stop", "-D", data(major), "-m", "fast");
    run(
        newMajor,
        "pg_upgrade",
        "--old-bindir=" + binaries(major),
        "--old-datadir=" + data(major),
        "--new-datadir=" + data(newMajor),
        "--old-port=" + port,
        "--new-port=" + port,
        "--username=" + SUPERUSER,
        "--no-sync");
    major = newMajor;
    startServer();
  }

  @Override
  public void close() throws IOException {
    if (Files.exists(Path.of(data(major), "postmaster.pid"))) {
      run(major, "pg_ctl", "stop", "-D", data(major), "-m", "immediate");
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private void initialize(int version) throws IOException {
    run(
        version,
        "initdb",
        "--pgdata=" + data(version),
        "--username=" + SUPERUSER,
        "--pwfile=password",
        "--auth-local=trust",
        "--auth-host=scram-sha-256",
        "--encoding=UTF8",
        "--no-locale",
        "--data-checksums",
        "--no-sync");
    Files.writeString(
        Path.of(data(version), "postgresql.conf"),
        """
        listen_addresses = '%s'
        port = %d
        unix_socket_directories = '%s'
        wal_level = logical
        fsync = off
        """
            .formatted(HOST, port, folder),
        APPEND);
  }

  private void startServer() throws IOException {
    run(major, "pg_ctl", "start", "-D", data(major), "-l", "server.log");
  }

  private String data(int version) {
    return folder.resolve("data-" + version).toString();
  }

  private static Path binaries(int version) throws IOException {
    Path link =
        Pattern.compile(File.pathSeparator)
            .splitAsStream(System.getenv().getOrDefault("PATH", ""))
            .map(entry -> Path.of(entry, "postgres-" + version))
            .filter(Files::isExecutable)
            .findFirst()
            .orElseThrow(() -> new IOException("postgres-" + version + " is not on the PATH"));
    return link.toRealPath().resolve("..").normalize();
  }

  private void run(int version, String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (IS_ROOT) {
      command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"));
    }
    command.add(binaries(version).resolve(program).toString());
    command.addAll(List.of(arguments));
    Path output = folder.resolve(program + ".out");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    Process process = builder.start();
    try {
      if (!process.waitFor(2, TimeUnit.MINUTES) || process.exitValue() != 0) {
        throw new IOException("%s failed: %s".formatted(command, Files.readString(output)));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while running " + program, e);
    } finally {
      process.destroyForcibly();
    }
  }
}
