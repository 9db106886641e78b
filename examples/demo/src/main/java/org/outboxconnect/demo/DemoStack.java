package org.outboxconnect.demo;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;

/** Where the demo finds what it shows, and the stack that it shows it on. */
final class DemoStack {

  /** Of all roles: the stack listens on the loopback address only and is gone after the run. */
  static final String PASSWORD = "demo";

  private DemoStack() {}

  /**
   * Starts PostgreSQL, a broker and a worker that has the assembled archive on its plugin path and
   * the packaged worker lines. The embedded relay needs no worker.
   *
   * @param environment of the worker
   * @throws DemoException if the archive is not built
   */
  static EmbeddedStack start(DemoOptions options, Map<String, String> environment) {
    EmbeddedStackBuilder builder =
        EmbeddedStack.builder()
            .pluginArchive(archive(options.documentStore()))
            .connectVersion(options.connectVersion())
            .workerProperties(file("connector-configs/worker.properties"))
            .environment("OUTBOX_DB_NAME", DemoDatabase.NAME)
            .environment("OUTBOX_DB_USER", DemoDatabase.CONNECTOR)
            .secret("db-password", PASSWORD)
            .keepLogsOfFailedStart(failureLogs());
    environment.forEach(builder::environment);
    if (!options.isPostgres()) {
      builder.withoutPostgres();
    }
    Optional.ofNullable(options.store()).ifPresent(store -> builder.pluginJar(store.driverJar()));
    try {
      return (options.relay() == RelayKind.EMBEDDED ? builder.withoutConnect() : builder).start();
    } catch (StackException failure) {
      throw new DemoException(failure.getMessage() + placeOfLogs(), failure);
    }
  }

  /** Null for PostgreSQL, which is part of the stack. */
  static @Nullable SqlDatabaseServer start(@Nullable SqlProduct store) {
    try {
      return store == null ? null : SqlDatabaseServer.start(store);
    } catch (StackException failure) {
      throw new DemoException(String.valueOf(failure.getMessage()), failure);
    }
  }

  /** A hint if there are logs: a start that was refused has none. */
  private static String placeOfLogs() {
    return Files.isDirectory(failureLogs())
        ? " [Hint: the logs are in %s]".formatted(failureLogs())
        : "";
  }

  /** The JSON file that users POST. */
  static Path connector(DemoOptions options) {
    String preset = options.oneTable() ? "outbox-one-table.json" : options.relay().connectorFile();
    return file("connector-configs/" + preset);
  }

  /** One of the SQL files that users of the one-table setup run. */
  static Path oneTableSql(String name) {
    return file("schema/one-table/" + name);
  }

  /** Where the logs of a run stay that could not be finished. */
  static Path failureLogs() {
    return Path.of(
        System.getProperty("java.io.tmpdir"), "outbox-demo-logs-" + ProcessHandle.current().pid());
  }

  private static Path archive(Optional<String> documentStore) {
    String built =
        documentStore
                .map(store -> "scripts/packaging/store-archives/target/outbox-connect-" + store)
                .orElse("connect-plugin/target/outbox-connect")
            + "-%s.zip".formatted(version());
    return file(System.getProperty("outbox.demo.archive", built));
  }

  private static Path file(String path) {
    Path file = Path.of(System.getProperty("outbox.root", ".")).toAbsolutePath().resolve(path);
    if (!Files.isReadable(file)) {
      throw new DemoException(
          "Missing file %s. [Hint: copy the whole release, or in a clone run mvn package -DskipTests -pl connect-plugin -am]"
              .formatted(file));
    }
    return file;
  }

  static String version() {
    Properties build = new Properties();
    try (InputStream resource = DemoStack.class.getResourceAsStream("build.properties")) {
      build.load(requireNonNull(resource, "build.properties"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return requireNonNull(build.getProperty("version"), "version");
  }
}
