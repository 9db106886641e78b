package org.outboxconnect.operations.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigValue;
import org.outboxconnect.connect.OneTableOutboxSource;
import org.outboxconnect.connect.OutboxCdcSource;
import org.outboxconnect.connect.PollingOutboxSource;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;

/**
 * The settings of the connector that is being checked, and the findings so far. The rule classes of
 * this package read the settings from this object and report their findings to it.
 */
final class Setup {

  /**
   * A copy of Debezium's default values for the settings that the rules read. A test checks that
   * the copy matches Debezium's definitions.
   */
  static final Map<String, String> DEBEZIUM_DEFAULTS =
      Map.of(
          "database.port", "5432",
          "plugin.name", "decoderbufs",
          "publication.autocreate.mode", "all_tables",
          "publication.name", "dbz_publication",
          "slot.name", "debezium",
          "snapshot.mode", "initial",
          "skipped.operations", "t",
          "heartbeat.interval.ms", "0",
          "event.converting.failure.handling.mode", "warn",
          "max.queue.size.in.bytes", "0");

  /** The settings that decide the bytes of a record's key, or its partition. */
  private static final Pattern DECIDES_PARTITION =
      Pattern.compile(
          "key\\.converter(\\..*)?|.*\\.table\\.field\\.event\\.key|producer\\.(override\\.)?partitioner\\..*");

  final ConnectorFile file;
  final Map<String, String> config;
  final Optional<Map<String, String>> worker;
  final ConnectorModel model;
  final Kind kind;
  final List<Finding> findings = new ArrayList<>();
  private final Map<String, String> defaults = new HashMap<>();

  Setup(ConnectorFile file, Optional<Map<String, String>> worker) {
    this.file = file;
    this.config = file.config();
    this.worker = worker;
    this.model = new ConnectorModel(config);
    this.kind = model.kind();
    switch (kind) {
      case CDC -> addDefaults("", new OutboxCdcSource().config());
      case ONE_TABLE -> addDefaults("", new OneTableOutboxSource().config());
      case POLLING -> addDefaults("", new PollingOutboxSource().config());
      default -> defaults.putAll(DEBEZIUM_DEFAULTS);
    }
  }

  void addDefaults(String prefix, ConfigDef definition) {
    definition
        .defaultValues()
        .forEach((key, value) -> {
          if (value instanceof String || value instanceof Number || value instanceof Boolean) {
            defaults.put(prefix + key, value.toString());
          }
        });
  }

  void addDefault(String key, String value) {
    defaults.put(key, value);
  }

  /**
   * Whether the connector is known to use this project's outbox table and record format. That is
   * true of our own connectors, and of a Debezium connector that uses our SMTs or our predicate. If
   * the result is false, the rules must not assume our table or our record format.
   */
  boolean usesOurSchema() {
    return kind != Kind.DEBEZIUM
        || config.values().stream()
            .anyMatch(value ->
                value
                    .strip()
                    .matches(
                        "(org\\.outboxconnect\\.smt\\.)?(Outbox(Guard|Headers|Message)|IsOutboxInsert)"));
  }

  /**
   * Whether the connector belongs to the <i>one-table setup</i>. That setup has only an outbox
   * table, whereas the <i>full installation</i> adds SQL functions and further tables.
   *
   * <p>A connector of the one-table setup is {@code OneTableOutboxSource}, or Debezium's {@code
   * PostgresConnector} with this project's SMTs.
   */
  boolean isOneTable() {
    return kind == Kind.ONE_TABLE || (kind == Kind.DEBEZIUM && usesOurSchema());
  }

  /** The preset of the one-table setup that has this connector's class. */
  String oneTablePreset() {
    return kind == Kind.DEBEZIUM ? "outbox-one-table-debezium.json" : "outbox-one-table.json";
  }

  /**
   * Returns a setting's value, or its default if the setting is absent. The result is empty if the
   * setting has neither a value nor a default. It is also empty if a config provider supplies the
   * value, because the value is then unknown.
   */
  String value(String key) {
    return isReference(key) ? "" : config.getOrDefault(key, defaults.getOrDefault(key, "")).strip();
  }

  boolean isReference(String key) {
    return ConnectorModel.isReference(config.getOrDefault(key, ""));
  }

  boolean has(String key) {
    return !config.getOrDefault(key, "").isBlank();
  }

  /** Whether the setting's {@link #value} matches a regular expression, ignoring case. */
  boolean is(String key, String pattern) {
    return value(key).matches("(?is)" + pattern);
  }

  /**
   * Whether the setting has a known value that does not match the regular expression. Unlike {@code
   * !is(key, pattern)}, this method returns false whenever {@link #value} is empty.
   */
  boolean isNot(String key, String pattern) {
    return !value(key).isEmpty() && !is(key, pattern);
  }

  Optional<Long> number(String key) {
    return parse(value(key));
  }

  static Optional<Long> parse(String value) {
    return value.matches("-?\\d{1,18}") ? Optional.of(Long.valueOf(value)) : Optional.empty();
  }

  List<String> list(String key) {
    return ConnectorModel.split(value(key));
  }

  /**
   * Whether a setting such as {@code table.include.list} selects {@code text}. The setting's value
   * is a comma-separated list of regular expressions. As in Debezium, one of the expressions must
   * match the whole text.
   */
  boolean lists(String key, String text) {
    try {
      return ConnectorModel.lists(value(key), text);
    } catch (PatternSyntaxException e) {
      return false;
    }
  }

  /**
   * Returns a property of the Connect worker. The result is empty if the property is unknown, or if
   * a config provider supplies it.
   */
  String ofWorker(String key) {
    String value = worker.orElse(Map.of()).getOrDefault(key, "").strip();
    return ConnectorModel.isReference(value) ? "" : value;
  }

  void error(String rule, String key, String effect, String fix) {
    report(true, rule, key, effect, fix);
  }

  void warn(String rule, String key, String effect, String fix) {
    report(false, rule, key, effect, fix);
  }

  void report(boolean isError, String rule, String key, String effect, String fix) {
    Severity severity = isError ? Severity.REFUSED : Severity.WARNING;
    String message = "%s %s: %s".formatted(key, state(key), effect);
    findings.add(new Finding(rule, severity, key, message, movingKeys(decidesPartition(key), fix)));
  }

  private static boolean decidesPartition(String key) {
    return DECIDES_PARTITION.matcher(key).matches();
  }

  /**
   * Returns the advice {@code fix}, with a warning about ordering appended if {@code moves} is
   * true. Callers pass true if following the advice can move an aggregate's events to another
   * partition.
   */
  static String movingKeys(boolean moves, String fix) {
    return moves
        ? fix
            + ". If events were already published, this can move keys to other partitions, which breaks the order per aggregate during the change: first stop the connector and let the consumers catch up"
        : fix;
  }

  private String state(String key) {
    if (config.containsKey(key)) {
      return "is " + Secrets.shown(key, config.get(key));
    } else if (!ofWorker(key).isEmpty()) {
      return "of the worker is " + Secrets.shown(key, ofWorker(key));
    }
    return defaults.containsKey(key) ? "defaults to [" + defaults.get(key) + "]" : "is not set";
  }

  /**
   * Adds a finding for each key that a connector's or SMT's own validation has rejected. Keys for
   * which an earlier rule has already reported an error are skipped, and so are keys whose value
   * comes from a config provider.
   */
  void rejected(String rule, Config validation) {
    for (ConfigValue value : validation.configValues()) {
      if (!value.errorMessages().isEmpty()
          && !isReference(value.name())
          && !hasError(value.name())) {
        rejected(rule, value.name(), value.errorMessages().get(0));
      }
    }
  }

  void rejected(String rule, String key, String error) {
    Hinted hinted =
        Hinted.parse(error).orHint("correct the key; docs/reference has the valid values");
    String text = hinted.problem().replace(" for configuration " + key, "");
    String message = Secrets.isSecret(key) ? "invalid value" : text;
    findings.add(
        new Finding(
            rule,
            Severity.REFUSED,
            key,
            message.startsWith(key + ": ") ? message : key + ": " + message,
            hinted.hint()));
  }

  boolean hasError(String key) {
    return findings.stream()
        .anyMatch(found -> found.key().equals(key) && found.severity() == Severity.REFUSED);
  }
}
