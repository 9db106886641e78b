package org.outboxconnect.demo;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.stack.sql.SqlProduct;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The command line of the demo, and the only place where its options are declared. */
@Command(
    name = "demo.sh",
    sortOptions = false,
    usageHelpWidth = 90,
    description = {
      "Writes orders and their events to PostgreSQL, relays them to Kafka through a Kafka Connect"
          + " worker, kills that worker half-way, and counts what arrived. A standby task on a second"
          + " worker takes over. With --one-table or polling, the killed process starts again.",
      ""
    },
    footer = {
      "",
      "The last line on stdout is the result; progress and errors go to stderr:",
      "  RESULT written=N delivered=N applied=N lost=N duplicates_applied=N out_of_order=N",
      "  (continued) outbox_rows=N redelivered=N outage_ms=N p50_ms=N.N p99_ms=N.N",
      "outage_ms runs from the kill to the first record of the relay's successor, or until it",
      "has none to send. p50_ms and p99_ms run from the return of the commit to the return of",
      "the poll. They cover the last fifth of the events, which is written at --rate once the",
      "pipeline has no backlog. They include waiting for the consumer, which commits to its",
      "database and to Kafka between polls, and JVMs that have just started and run without",
      "the optimizing compiler. docs/benchmarks.md measures the relay alone.",
      "Exit codes: 0 success, 1 guarantee violated, 2 usage, 3 environment or time-out."
    })
final class DemoOptions {

  /** Written before the connector is made: they must arrive all the same. */
  static final int EARLY_EVENTS = 100;

  /**
   * With fewer, the early events alone would fill most of the window in which the kill must lie.
   */
  static final int FEWEST_EVENTS_WITH_KILL = 2 * EARLY_EVENTS;

  private static final List<String> MODES = List.of("transient", "retained");
  private static final String POSTGRESQL = "postgresql";
  private static final List<String> STORES =
      List.of(POSTGRESQL, "mysql", "mariadb", "h2", "sqlite", "mongodb", "dynamodb", "firestore");
  private static final List<String> EMULATED = List.of("dynamodb", "firestore");
  private static final List<String> RELAYS = List.of("cdc", "polling", "embedded");

  @Option(
      names = "--events",
      paramLabel = "N",
      description = "Events to write; default 10000, or 300 on an emulator.")
  private @Nullable Integer eventsOption;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Events per second, written in an open loop after the first 100; default 500, or 5 on an emulator.")
  private @Nullable Integer rateOption;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description =
          "How events are written: transient (the default) or retained (required for polling).")
  private @Nullable String modeOption;

  @Option(
      names = "--relay",
      paramLabel = "RELAY",
      description =
          "The relay to use: cdc, polling, or embedded, which polls without Kafka Connect; default cdc, or embedded with another --store.")
  private @Nullable String relayOption;

  @Option(
      names = "--store",
      paramLabel = "STORE",
      description =
          "The database: postgresql (the default), mysql, mariadb, h2, sqlite, mongodb, dynamodb or firestore. They need mysqld, mariadbd, mongod or the emulator moto_server on the PATH, or Google's Firestore emulator.")
  private String store = POSTGRESQL;

  @Option(
      names = "--one-table",
      description =
          "Run the one-table setup instead of the full installation: one outbox table, one inbox table and a connector that runs Debezium. Needs PostgreSQL and cdc.")
  private boolean oneTable;

  @Option(names = "--no-kill", description = "Do not kill the worker.")
  private boolean noKill;

  @Option(
      names = "--keep-running",
      description =
          "Keep PostgreSQL, Kafka and Connect running until Ctrl-C, and print commands that write and read an event.")
  private boolean keepRunning;

  @Option(
      names = "--connect-version",
      hidden = true, // for the tests that show the road on older workers
      defaultValue = "4.4")
  private String connectVersion = "4.4";

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this text.")
  private boolean help;

  @Option(names = "--version", versionHelp = true, description = "Show the version.")
  private boolean version;

  boolean help() {
    return help;
  }

  boolean version() {
    return version;
  }

  int events() {
    return requireNonNullElse(eventsOption, EMULATED.contains(store) ? 300 : 10_000);
  }

  int earlyEvents() {
    return Math.min(EARLY_EVENTS, events());
  }

  /** The events before the latency measurement, including the early ones. */
  int warmUpEvents() {
    return Math.max(earlyEvents(), events() - events() / 5);
  }

  int rate() {
    return requireNonNullElse(rateOption, EMULATED.contains(store) ? 5 : 500);
  }

  /** How events are written; after {@link #check} only. */
  OutboxMode mode() {
    return OutboxMode.valueOf(modeName().toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  private String modeName() {
    if (modeOption != null) {
      return modeOption;
    }
    return relayName().equals("cdc") ? "transient" : "retained";
  }

  /** What carries events to Kafka; after {@link #check} only. */
  RelayKind relay() {
    return RelayKind.valueOf(relayName().toUpperCase(Locale.ROOT));
  }

  private String relayName() {
    return requireNonNullElse(relayOption, store.equals(POSTGRESQL) ? "cdc" : "embedded");
  }

  boolean isPostgres() {
    return store.equals(POSTGRESQL);
  }

  /** Null unless it is another SQL database. */
  @Nullable SqlProduct store() {
    return isPostgres() || documentStore().isPresent()
        ? null
        : SqlProduct.valueOf(store.toUpperCase(Locale.ROOT));
  }

  Optional<String> documentStore() {
    return Optional.of(store).filter(name -> name.equals("mongodb") || EMULATED.contains(name));
  }

  boolean oneTable() {
    return oneTable;
  }

  boolean kill() {
    return !noKill;
  }

  /** Whether a standby task on a second worker replaces the killed one. */
  boolean showsTakeover() {
    return kill() && relay() == RelayKind.CDC && !oneTable;
  }

  boolean keepRunning() {
    return keepRunning;
  }

  String connectVersion() {
    return connectVersion;
  }

  /** Far beyond any good run: it only ends a run that hangs. */
  Duration timeLimit() {
    return Duration.ofMinutes(4).plusSeconds(3L * events() / rate()).plusMillis(events());
  }

  /**
   * Refuses what can't be run, before anything is started.
   *
   * @throws ParameterException with the values that work
   */
  void check(CommandSpec spec) {
    requirePositive(spec, "--events", events());
    requirePositive(spec, "--rate", rate());
    requireOneOf(spec, "--store", store, STORES);
    requireOneOf(spec, "--relay", relayName(), RELAYS);
    requireOneOf(spec, "--mode", modeName(), MODES);
    if (oneTable) {
      checkOneTable(spec);
    }
    if (!isPostgres() && (relay() == RelayKind.CDC || keepRunning)) {
      throw usage(
          spec, "--relay cdc and --keep-running need PostgreSQL. [Hint: omit them or --store]");
    }
    if (relay() != RelayKind.CDC && mode() != OutboxMode.RETAINED) {
      throw usage(
          spec,
          "--relay %s reads rows, and --mode %s does not keep them. [Hint: --mode retained]"
              .formatted(relayName(), modeName()));
    }
    if (kill() && events() < FEWEST_EVENTS_WITH_KILL) {
      throw usage(
          spec,
          "--events %d is too few to kill the worker mid-run, expected at least %d. [Hint: or add --no-kill]"
              .formatted(events(), FEWEST_EVENTS_WITH_KILL));
    }
  }

  private void checkOneTable(CommandSpec spec) {
    if (!isPostgres()) {
      throw usage(
          spec,
          "--one-table needs PostgreSQL, found --store %s. [Hint: omit --store or --one-table]"
              .formatted(store));
    }
    if (relay() != RelayKind.CDC) {
      throw usage(
          spec,
          "--one-table reads a replication slot, so it cannot use --relay %s. [Hint: omit --relay or --one-table]"
              .formatted(relayName()));
    }
  }

  private static void requirePositive(CommandSpec spec, String option, int value) {
    if (value < 1) {
      throw usage(spec, "%s must be at least 1, found %d".formatted(option, value));
    }
  }

  private static void requireOneOf(
      CommandSpec spec, String option, String value, List<String> known) {
    if (!known.contains(value)) {
      throw usage(
          spec,
          "%s %s is unknown; valid values: %s".formatted(option, value, String.join(", ", known)));
    }
  }

  private static ParameterException usage(CommandSpec spec, String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
