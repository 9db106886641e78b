package org.outboxconnect.records.internal.guard;

import java.util.List;
import java.util.Set;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigDef.Width;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.records.internal.header.HeaderSelection;

/**
 * The settings of the {@link RowRules}, which validate each outbox row. Every plugin that has these
 * settings gets their definitions from this class.
 */
public final class RuleSettings {

  /**
   * The lowest allowed value of {@code payload.max.bytes}, the size limit for records. The value is
   * high enough for any quarantine record.
   *
   * <p>A quarantine record carries an invalid event to the quarantine topic. The record has twelve
   * parts that describe the event, such as the row's columns and its table's name. Each part needs
   * at most 150 bytes, because a longer part can be replaced by its length and hash. The twelve
   * parts thus need at most 1,800 bytes. The record also contains the name of the broken rule, the
   * reason, and topic names of up to 249 characters. Together, these take less than 1,500 further
   * bytes.
   */
  public static final int LEAST_BYTES = 4_096;

  static final String TYPES_CONFIG = "aggregate.types";
  private static final String TYPES_DOC =
      "The allowed aggregate types; empty allows all. Any other type is a violation, so"
          + " a typo in a service cannot create a topic. Their topics must differ in more than"
          + " . and _, which Kafka treats as equal.";

  /** The key of the pattern for topic names. */
  public static final String PATTERN_CONFIG = "topic.pattern";

  private static final String PATTERN_DOC =
      "The pattern for topic names. If the chain contains EventRouter, its"
          + " route.topic.replacement must match, with ${routedByValue} for the aggregate"
          + " type.";

  static final String SIZE_CONFIG = "payload.max.bytes";
  private static final String SIZE_DOC =
      "The maximum record size in UTF-8 bytes: key, payload, and the names and values"
          + " of all headers. Keep it below the producer's max.request.size and the topics'"
          + " max.message.bytes, which default to about 1 MiB and include some overhead. A"
          + " quarantine record always fits in the minimum of 4096.";

  private static final String TOPICS_DOC =
      "The topics that an event may name explicitly, as the records of OutboxProducer do; empty"
          + " allows none. In a name, .* stands for any characters. Whoever can write the outbox can"
          + " publish to these topics, so no pattern may cover those of Kafka Connect. In a connector, it needs"
          + " OutboxConverter as key.converter and value.converter, and under CDC the SMT OutboxRecord.";

  private static final String GROUP = "Rules";

  private RuleSettings() {}

  /** Adds the definitions of these settings to the {@code ConfigDef} of an SMT or a relay. */
  public static ConfigDef addTo(ConfigDef settings) {
    return settings
        .define(
            TYPES_CONFIG,
            ConfigDef.Type.LIST,
            List.of(),
            LambdaValidator.with(
                RuleSettings::requireTypes, () -> "list of aggregate types: a-z A-Z 0-9 . _ -"),
            Importance.HIGH,
            TYPES_DOC,
            GROUP,
            1,
            Width.LONG,
            "Aggregate types")
        .define(
            PATTERN_CONFIG,
            ConfigDef.Type.STRING,
            TopicNaming.DEFAULT_PATTERN,
            LambdaValidator.with(
                RuleSettings::requirePattern,
                () -> "topic name with " + TopicNaming.PLACEHOLDER + " in it"),
            Importance.HIGH,
            PATTERN_DOC,
            GROUP,
            2,
            Width.MEDIUM,
            "Topic pattern")
        .define(
            SIZE_CONFIG,
            ConfigDef.Type.INT,
            Limits.RECORD_BYTES,
            Range.atLeast(LEAST_BYTES),
            Importance.MEDIUM,
            SIZE_DOC,
            GROUP,
            3,
            Width.SHORT,
            "Maximum record size")
        .define(
            ExplicitTopics.KEY,
            ConfigDef.Type.LIST,
            List.of(),
            LambdaValidator.with(
                RuleSettings::parseTopics, () -> "list of topic names and patterns"),
            Importance.HIGH,
            TOPICS_DOC,
            GROUP,
            4,
            Width.LONG,
            "Explicit topics");
  }

  /** Throws if the list contains an aggregate type that cannot be used in a topic name. */
  private static void requireTypes(String key, Object types) {
    for (Object type : (List<?>) types) {
      String fault = Topics.faultOfType(type.toString());
      if (fault != null) {
        throw new ConfigException(
            key,
            types,
            "Aggregate type [%s] %s. [Hint: spell it as in column aggregate_type, or remove it]"
                .formatted(type, fault));
      }
    }
  }

  private static void requirePattern(String key, Object pattern) {
    String fault = new TopicNaming(pattern.toString()).fault();
    if (fault != null) {
      throw new ConfigException(key, pattern, fault);
    }
  }

  /**
   * Creates the rules from the plugin's settings. Each call returns a new instance, whose cache of
   * topic names is empty.
   *
   * @param quarantineTopic the quarantine topic, to which no event may be routed
   * @throws ConfigException if a type in {@code aggregate.types} does not give a usable topic name
   */
  public static RowRules of(AbstractConfig settings, String quarantineTopic) {
    RowRules rules =
        new RowRules(
            Set.copyOf(settings.getList(TYPES_CONFIG)),
            new TopicNaming(settings.getString(PATTERN_CONFIG)),
            explicitTopics(settings),
            quarantineTopic,
            maxBytes(settings),
            HeaderSelection.of(settings));
    rules.requireTopics(TYPES_CONFIG, PATTERN_CONFIG);
    return rules;
  }

  /** Returns the size limit for a record, in bytes. */
  public static int maxBytes(AbstractConfig settings) {
    return settings.getInt(SIZE_CONFIG);
  }

  /**
   * Returns the topics that an event may name as its destination, in place of the topic of its
   * aggregate type.
   */
  public static ExplicitTopics explicitTopics(AbstractConfig settings) {
    return parseTopics(ExplicitTopics.KEY, settings.getList(ExplicitTopics.KEY));
  }

  private static ExplicitTopics parseTopics(String key, Object topics) {
    try {
      return new ExplicitTopics(((List<?>) topics).stream().map(Object::toString).toList());
    } catch (InvalidInputException e) {
      throw new ConfigException(key, topics, e.getMessage());
    }
  }
}
