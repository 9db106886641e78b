package org.outboxconnect.operations.internal.cli;

import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * Declares the options that every command accepts. On the command line, they can come before or
 * after the command's name.
 */
public abstract class RootCommand {

  final Terminal terminal;

  @Option(
      names = "--url",
      paramLabel = "URL",
      scope = ScopeType.INHERIT,
      order = 100,
      description =
          "The database, as postgres://user@host:5432/database or a JDBC URL. PG* variables and"
              + " ~/.pgpass supply what it omits. Other databases take mysql://, mariadb://, mongodb://, dynamodb://, firestore:// or a JDBC URL, with OUTBOX_STORE_USER and OUTBOX_STORE_PASSWORD.")
  @Nullable String url;

  @Option(
      names = "--schema",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      order = 101,
      description =
          "The schema of the outbox or inbox functions. Default: where they are found, and outbox_connect for a new installation.")
  @Nullable String schema;

  @Option(
      names = "--connect",
      paramLabel = "URL",
      scope = ScopeType.INHERIT,
      order = 102,
      description =
          "REST URL of a Kafka Connect worker, with user:password@ if it needs a login. For a private CA, set JAVA_OPTS to -Djavax.net.ssl.trustStore=FILE.")
  @Nullable String connect;

  @Option(
      names = "--connector",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      order = 103,
      description = "The connector. Default: the one whose settings name the database and outbox.")
  @Nullable String connector;

  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT",
      scope = ScopeType.INHERIT,
      order = 104,
      description = "Kafka brokers, separated by commas.")
  @Nullable String bootstrapServer;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      order = 105,
      description = "Kafka client properties, for example for TLS and SASL.")
  @Nullable String commandConfig;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "STYLE",
      scope = ScopeType.INHERIT,
      order = 106,
      description =
          "table (default), or json: one object, with durations in seconds and the reason for a failure in error.")
  Output.Format output = Output.Format.TABLE;

  /** Creates the root of a command line. */
  protected RootCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Returns the value of an option. If the option is not given, it returns the value of the
   * matching environment variable, such as {@code OUTBOXCTL_BOOTSTRAP_SERVER}.
   */
  Optional<String> valueOf(String option, @Nullable String given) {
    if (given != null && given.isBlank()) {
      throw CommandException.usage(
          "--%s is empty".formatted(option), "give it a value, or omit the option");
    }
    String variable = "OUTBOXCTL_" + option.toUpperCase(Locale.ROOT).replace('-', '_');
    return Optional.ofNullable(given != null ? given : terminal.environment().get(variable))
        .filter(value -> !value.isBlank());
  }
}
