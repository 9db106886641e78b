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
 * What the settings of a connector mean, with the defaults of its class.
 *
 * @param settings the connector's settings. They may contain secrets, and references to config
 *     providers, which only a Kafka Connect worker can resolve
 */
public record ConnectorModel(Map<String, String> settings) {

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^}:]+:[^}]*}");

  /** The connector's class, by its full name or one of Connect's aliases. */
  public enum Kind {
    CDC,
    POLLING,
    DEBEZIUM,
    OTHER
  }

  /** The path of a connector in the REST API. */
  public static String path(String connector) {
    return "/connectors/" + URLEncoder.encode(connector, UTF_8).replace("+", "%20");
  }

  /** Whether a config provider supplies the value, or a part of it. */
  public static boolean isReference(String value) {
    return REFERENCE.matcher(value).find();
  }

  /** Whether a setting has this value, or could have it once the worker has resolved it. */
  public static boolean mayEqual(String setting, String value) {
    return setting.equals(value) || isReference(setting);
  }

  /** The elements of a list. A comma after a backslash belongs to its element. */
  public static List<String> split(String list) {
    return Arrays.stream(list.split("(?<!\\\\),"))
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  /** One setting without surrounding whitespace, or its default. */
  public String setting(String key, String fallback) {
    String value = settings.get(key);
    return value == null ? fallback : value.strip();
  }

  /** The connector's class. */
  public Kind kind() {
    return switch (setting("connector.class", "")) {
      case "org.outboxconnect.connect.OutboxCdcSource", "OutboxCdcSource" -> Kind.CDC;
      case "org.outboxconnect.connect.PollingOutboxSource", "PollingOutboxSource" -> Kind.POLLING;
      case "io.debezium.connector.postgresql.PostgresConnector", "PostgresConnector", "Postgres" ->
          Kind.DEBEZIUM;
      default -> Kind.OTHER;
    };
  }

  /** Whether it is {@code PollingOutboxSource}. */
  public boolean isPolling() {
    return kind() == Kind.POLLING;
  }

  /** Whether it is Debezium's {@code PostgresConnector}. */
  public boolean isDebezium() {
    return kind() == Kind.DEBEZIUM;
  }

  /** Whether it reads a replication slot. */
  public boolean readsSlot() {
    return kind() == Kind.CDC || isDebezium();
  }

  /** Whether it is one of our connectors, or Debezium's with one of our SMTs. */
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

  /** Its slot; empty if it has none. */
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

  /** Whether a converter's key names {@code OutboxConverter}. */
  public boolean isOutboxConverter(String key) {
    return setting(key, "").matches("(org\\.outboxconnect\\.connect\\.)?Outbox(Converter)?");
  }

  /** The unparsed list of explicit topics, which are the topics that an event may name itself. */
  public String explicitTopics() {
    return setting(ruleKey(ExplicitTopics.KEY), "");
  }

  /** The converters that explicit topics need, and that are not {@code OutboxConverter}. */
  public List<String> missingConverters() {
    return Stream.of("key.converter", "value.converter")
        .filter(key -> !explicitTopics().isEmpty() && !isOutboxConverter(key))
        .toList();
  }

  /** Whether it publishes binary payloads and tombstones. */
  public boolean carriesBytes() {
    return (kind() == Kind.CDC || isPolling()) && hasOutboxConverter();
  }

  /**
   * Whether it has {@code OutboxInterceptor}, which lets its tasks query Kafka with the identity of
   * their producer.
   */
  public boolean hasOutboxInterceptor() {
    return setting("producer.override.interceptor.classes", "").contains("OutboxInterceptor");
  }

  /** The SMTs, in order. */
  public List<Plugin> transforms() {
    return plugins("transforms");
  }

  /** The plugins that {@code transforms} or {@code predicates} lists. */
  public List<Plugin> plugins(String list) {
    return split(setting(list, "")).stream().map(alias -> new Plugin(this, list, alias)).toList();
  }

  /** The first SMT with this simple class name. */
  public Optional<Plugin> transform(String type) {
    return transforms().stream().filter(smt -> smt.type().equals(type)).findFirst();
  }

  /**
   * Returns the full key of a setting that both the polling connector and the guard have. The guard
   * is the SMT {@code OutboxGuard}, which validates events. If the connector has that SMT, the key
   * has the SMT's prefix.
   */
  public String ruleKey(String name) {
    return transform("OutboxGuard").map(guard -> guard.key(name)).orElse(name);
  }

  /**
   * The topic of an aggregate type, after {@code EventRouter} and each {@code RegexRouter}.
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
   * Why a connector that reads a slot cannot use the policy {@code park}, as a clause for a
   * message; empty if it can use that policy.
   */
  public Optional<String> parkingObstacle() {
    return new Routing(this).parkingObstacle();
  }

  /** Whether the chain has no SMT other than ours and {@code EventRouter}. */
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

  /** Where the guard sends invalid events, if it quarantines them. */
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
   * Returns the key of the Debezium include or exclude list that filters out this name, if any. An
   * include list wins over an exclude list. A list that only the worker can resolve, or that
   * Debezium rejects, leaves out nothing.
   *
   * @param level {@code schema}, {@code table} or {@code message.prefix}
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
   * @throws java.util.regex.PatternSyntaxException if one is invalid
   */
  public static boolean lists(String patterns, String name) {
    return split(patterns).stream()
        .anyMatch(pattern -> name.matches("(?i)" + pattern.replace("\\,", ",")));
  }

  /**
   * Whether the connector resumes from a stored offset. Not every stored offset applies, because
   * Connect also keeps the offsets that were stored under an earlier {@code topic.prefix}.
   *
   * @param server the value of {@code server} in the offset's source partition, which is the {@code
   *     topic.prefix} under which the offset was stored
   * @param offsets how many offsets the connector has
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
