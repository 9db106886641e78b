package org.outboxconnect.contract.internal.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.TopicNaming;

/**
 * Interprets the settings of a Kafka Connect connector. For a setting that is missing, it uses the
 * default of the connector's class.
 *
 * @param settings the connector's settings. They may contain secrets, and references to config
 *     providers, which only a Kafka Connect worker can resolve
 */
public record ConnectorModel(Map<String, String> settings) {

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^}:]+:[^}]*}");

  /**
   * The kind of connector. It follows from the setting {@code connector.class}, which can hold a
   * full class name or one of the short aliases that Kafka Connect accepts.
   */
  public enum Kind {
    CDC,
    ONE_TABLE,
    POLLING,
    DEBEZIUM,
    OTHER
  }

  /** Returns the path of the named connector in Kafka Connect's REST API. */
  public static String path(String connector) {
    return "/connectors/" + URLEncoder.encode(connector, UTF_8).replace("+", "%20");
  }

  /** Whether a config provider supplies the value, or a part of it. */
  public static boolean isReference(String value) {
    return REFERENCE.matcher(value).find();
  }

  /**
   * Whether a setting could have the given value on the worker. That is the case if the text {@code
   * setting} equals {@code value}, or if it refers to a config provider, which could supply any
   * value.
   */
  public static boolean mayEqual(String setting, String value) {
    return setting.equals(value) || isReference(setting);
  }

  /**
   * Splits a comma-separated list into its elements. A comma after a backslash is part of an
   * element, not a separator.
   */
  public static List<String> split(String list) {
    return Arrays.stream(list.split("(?<!\\\\),"))
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  /**
   * Returns a setting's value without surrounding whitespace, or the fallback if the key is not
   * set.
   */
  public String setting(String key, String fallback) {
    String value = settings.get(key);
    return value == null ? fallback : value.strip();
  }

  /** Returns the kind of connector that {@code connector.class} names. */
  public Kind kind() {
    return switch (setting("connector.class", "")) {
      case "org.outboxconnect.connect.OutboxCdcSource", "OutboxCdcSource" -> Kind.CDC;
      case "org.outboxconnect.connect.OneTableOutboxSource", "OneTableOutboxSource" ->
          Kind.ONE_TABLE;
      case "org.outboxconnect.connect.PollingOutboxSource", "PollingOutboxSource" -> Kind.POLLING;
      case "io.debezium.connector.postgresql.PostgresConnector", "PostgresConnector", "Postgres" ->
          Kind.DEBEZIUM;
      default -> Kind.OTHER;
    };
  }

  /** Whether the connector is {@code PollingOutboxSource}. */
  public boolean isPolling() {
    return kind() == Kind.POLLING;
  }

  /** Whether the connector is Debezium's {@code PostgresConnector}. */
  public boolean isDebezium() {
    return kind() == Kind.DEBEZIUM;
  }

  /** Whether the connector is {@code OneTableOutboxSource}. */
  public boolean isOneTable() {
    return kind() == Kind.ONE_TABLE;
  }

  /** Whether the connector reads a replication slot. */
  public boolean readsSlot() {
    return kind() == Kind.CDC || isOneTable() || isDebezium();
  }

  /** Whether the connector runs a second task as a standby if {@code tasks.max} allows that. */
  public boolean supportsStandby() {
    return kind() == Kind.CDC && !setting("exactly.once.support", "").equalsIgnoreCase("required");
  }

  /**
   * Whether the connector belongs to Outbox Connect, or is Debezium's connector with an SMT of
   * Outbox Connect.
   */
  public boolean isOurs() {
    return isDebezium()
        ? transforms().stream().anyMatch(smt -> smt.type().matches("Outbox(Guard|Headers|Message)"))
        : kind() != Kind.OTHER;
  }

  /** The database's host. */
  public String host() {
    return setting("database.hostname", "");
  }

  /** The database's port. */
  public String port() {
    return setting("database.port", "5432");
  }

  /** The database's name. */
  public String database() {
    return setting("database.dbname", "");
  }

  /** The name of the connector's replication slot; empty if the connector uses no slot. */
  public String slot() {
    return isPolling()
        ? ""
        : setting("slot.name", isDebezium() ? "debezium" : readsSlot() ? "outbox" : "");
  }

  /** The publication of a connector that reads a slot. */
  public String publication() {
    return setting("publication.name", isDebezium() ? "dbz_publication" : "outbox");
  }

  /** Whether {@code value.converter} is {@code OutboxConverter}. */
  public boolean hasOutboxConverter() {
    return isOutboxConverter("value.converter");
  }

  /**
   * Whether the setting with this key, such as {@code key.converter}, names {@code
   * OutboxConverter}.
   */
  public boolean isOutboxConverter(String key) {
    return setting(key, "").matches("(org\\.outboxconnect\\.connect\\.)?Outbox(Converter)?");
  }

  /**
   * Returns the unparsed value of the setting {@code explicit.topics}. It lists the topics that an
   * event may name as its destination, in place of the topic of its aggregate type.
   */
  public String explicitTopics() {
    return setting(ruleKey(ExplicitTopics.KEY), "");
  }

  /**
   * Returns the converter settings that should name {@code OutboxConverter}, but do not. A
   * connector with {@link #explicitTopics} needs that converter as both {@code key.converter} and
   * {@code value.converter}.
   */
  public List<String> missingConverters() {
    return Stream.of("key.converter", "value.converter")
        .filter(key -> !explicitTopics().isEmpty() && !isOutboxConverter(key))
        .toList();
  }

  /** Whether the connector can publish binary payloads and tombstones. */
  public boolean carriesBytes() {
    return (kind() == Kind.CDC || isOneTable() || isPolling()) && hasOutboxConverter();
  }

  /**
   * Whether the connector's producer has the interceptor {@code OutboxInterceptor}. That
   * interceptor lets a task query Kafka with the same identity as the task's producer.
   */
  public boolean hasOutboxInterceptor() {
    return setting("producer.override.interceptor.classes", "").contains("OutboxInterceptor");
  }

  /** The SMTs, in order. */
  public List<Plugin> transforms() {
    return plugins("transforms");
  }

  /**
   * Returns the plugins that the given setting lists. That setting is either {@code transforms} or
   * {@code predicates}.
   */
  public List<Plugin> plugins(String list) {
    return split(setting(list, "")).stream().map(alias -> new Plugin(this, list, alias)).toList();
  }

  /** The first SMT with this simple class name. */
  public Optional<Plugin> transform(String type) {
    return transforms().stream().filter(smt -> smt.type().equals(type)).findFirst();
  }

  /**
   * Returns the full key of a validation setting, such as {@code explicit.topics}. Such settings
   * exist both on the polling connector and on {@code OutboxGuard}, the SMT that validates events.
   * If this connector has that SMT, the key is {@code transforms.<alias>.<name>}. Otherwise the key
   * is the name itself.
   */
  public String ruleKey(String name) {
    return transform("OutboxGuard").map(guard -> guard.key(name)).orElse(name);
  }

  /**
   * Returns the topic to which the events of an aggregate type are sent. It applies the routing of
   * the SMTs {@code EventRouter} and {@code RegexRouter}, if the connector has them.
   *
   * @throws IllegalArgumentException if a router's settings are invalid or unresolved
   */
  public String topicOf(String aggregateType) {
    String topic =
        new TopicNaming(setting("topic.pattern", TopicNaming.DEFAULT_PATTERN))
            .topicOf(aggregateType);
    for (Plugin smt : transforms()) {
      if (smt.type().equals(Plugin.ROUTER)) {
        topic =
            rename(
                aggregateType,
                smt.setting("route.topic.regex", "(?<routedByValue>.*)"),
                smt.setting("route.topic.replacement", "outbox.event.${routedByValue}"));
      } else if (smt.type().equals("RegexRouter")) {
        topic = rename(topic, smt.setting("regex", ""), smt.setting("replacement", ""));
      }
    }
    return topic;
  }

  private static String rename(String name, String regex, String replacement) {
    try {
      Matcher matcher = Pattern.compile(regex).matcher(name);
      return matcher.matches() ? matcher.replaceFirst(replacement) : name;
    } catch (IndexOutOfBoundsException unknownGroup) {
      throw new IllegalArgumentException(unknownGroup);
    }
  }

  /**
   * What the SMT {@code OutboxGuard} does with an invalid event: {@code fail}, {@code quarantine}
   * or {@code park}.
   */
  public String onViolation() {
    return transform("OutboxGuard")
        .map(guard -> guard.setting("on.violation", "fail"))
        .orElse("fail");
  }

  /** Whether the policy for invalid events ({@link #onViolation}) is {@code park}. */
  public boolean parks() {
    return onViolation().equals("park");
  }

  /**
   * Returns the reason why this connector cannot use {@code on.violation=park}, worded as a clause
   * for an error message. The result is empty if the connector can use that policy. This method is
   * meant only for a connector that reads a slot.
   */
  public Optional<String> parkingObstacle() {
    return new Routing(this).parkingObstacle();
  }

  /**
   * Whether the connector has no SMTs other than those of Outbox Connect and Debezium's {@code
   * EventRouter}.
   */
  public boolean hasOnlyKnownSmts() {
    return new Routing(this).hasOnlyKnownSmts();
  }

  /**
   * Whether the settings ensure that each record reaches Kafka with the topic and the value that
   * {@code OutboxGuard} assumes when it validates the event.
   */
  public boolean isPredictable() {
    return new Routing(this).isPredictable();
  }

  /**
   * The topic to which {@code OutboxGuard} sends invalid events with {@code
   * on.violation=quarantine}.
   */
  public String quarantineTopic() {
    return setting(ruleKey("quarantine.topic"), "outbox.quarantine");
  }

  /** Where a connector that reads a slot sends its heartbeats. */
  public String heartbeatTopic() {
    String name = setting("topic.heartbeat.name", "");
    return name.isEmpty()
        ? setting("topic.heartbeat.prefix", "__debezium-heartbeat")
            + "."
            + setting("topic.prefix", "")
        : name;
  }

  /**
   * Finds the Debezium setting that filters out the given schema, table or message prefix. The
   * result is the setting's key, such as {@code table.include.list} or {@code table.exclude.list},
   * and is empty if the name is not filtered out. If an include list is set, the exclude list is
   * ignored.
   *
   * <p>The result is also empty if the list cannot be evaluated. Either the list refers to a config
   * provider, which only the worker can resolve, or it has an invalid pattern, which Debezium
   * rejects.
   *
   * @param level the kind of name: {@code schema}, {@code table} or {@code message.prefix}
   */
  public Optional<String> filterExcluding(String level, String name) {
    boolean includes = !setting(level + ".include.list", "").isEmpty();
    String key = level + (includes ? ".include.list" : ".exclude.list");
    String patterns = setting(key, "");
    try {
      return Optional.of(key)
          .filter(any -> !isReference(patterns) && lists(patterns, name) != includes);
    } catch (IllegalArgumentException invalid) {
      return Optional.empty();
    }
  }

  /**
   * Whether one of the regular expressions in a list matches the whole name, as in Debezium.
   *
   * @throws java.util.regex.PatternSyntaxException if a regular expression is invalid
   */
  public static boolean lists(String patterns, String name) {
    return split(patterns).stream()
        .anyMatch(pattern -> name.matches("(?i)" + pattern.replace("\\,", ",")));
  }

  /**
   * Whether the connector would resume from the stored offset that {@code server} identifies.
   * Connect stores each offset under the connector's {@code topic.prefix}, and keeps the old
   * offsets if that setting changes. The connector uses only the offset of its current prefix.
   *
   * @param server the value of {@code server} in the offset's source partition, which is the {@code
   *     topic.prefix} under which the offset was stored
   * @param offsets how many offsets Connect has stored for the connector. This number matters only
   *     if the current {@code topic.prefix} is unknown. The method then returns true if exactly one
   *     offset is stored.
   */
  public boolean resumesFrom(@Nullable String server, int offsets) {
    String prefix = setting("topic.prefix", "");
    return (prefix.isEmpty() || isReference(prefix)) ? offsets == 1 : prefix.equals(server);
  }

  /** Returns only the kind of connector, because the settings may contain secrets. */
  @Override
  public String toString() {
    return kind().name();
  }
}
