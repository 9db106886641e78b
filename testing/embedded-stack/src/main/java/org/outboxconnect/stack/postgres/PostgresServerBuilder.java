package org.outboxconnect.stack.postgres;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * Describes a {@link PostgresServer}. Not thread-safe; may start several servers one after the
 * other.
 */
public final class PostgresServerBuilder {

  private final Map<String, String> settings = Settings.durable();
  private int major = 19;
  private @Nullable String installedVersion;
  private int port;

  PostgresServerBuilder() {}

  /** Chooses the major version, one of {@link PostgresServer#MAJORS}. */
  public PostgresServerBuilder major(int major) {
    this.major = major;
    this.installedVersion = null;
    return this;
  }

  /**
   * Runs a PostgreSQL that is installed on this machine instead of the embedded binaries.
   *
   * @param version such as {@code 17.4}; {@code postgres-17.4} on the {@code PATH} must be a
   *     symbolic link to its {@code bin/postgres}
   */
  public PostgresServerBuilder installed(String version) {
    this.major = Integer.parseInt(version.replaceFirst("\\..*", ""));
    this.installedVersion = version;
    return this;
  }

  /**
   * Adds a line of {@code postgresql.conf}, also against the defaults of the stack.
   *
   * @param value without quotes, for example {@code 64MB}
   * @throws IllegalArgumentException if that isn't the name of a setting, or one that the stack
   *     must know
   */
  public PostgresServerBuilder setting(String name, String value) {
    settings.put(Settings.requireFree(name), requireNonNull(value, "value"));
    return this;
  }

  /** Listens on this port; 0, the default, is any free one. */
  public PostgresServerBuilder port(int port) {
    this.port = port;
    return this;
  }

  /**
   * Makes a new server with empty data and starts it.
   *
   * @param workFolder holds data and log; closing it deletes them
   * @throws StackException if there is no such major, the port is taken, or the server doesn't come
   *     up
   */
  public PostgresServer start(WorkFolder workFolder) {
    try {
      Instance instance =
          Instance.create(
              Installation.of(major, installedVersion),
              workFolder,
              port == 0 ? FreePorts.next() : port,
              settings);
      PostgresServer server = new PostgresServer(instance);
      server.start();
      return server;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
