package org.outboxconnect.relay.internal.embedded;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.relay.internal.engine.RelaySettings;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * The settings of the embedded relay. They include the {@link RelaySettings}, which the polling
 * connector has too. This class adds the settings for work that Kafka Connect does on behalf of a
 * connector, such as creating topics.
 */
public final class EmbeddedSettings extends RelaySettings {

  /**
   * The size limit of one read. It is lower than the polling connector's limit, because the
   * embedded relay shares its heap with the application.
   */
  private static final long MAX_BATCH_BYTES = 4L * 1024 * 1024;

  /**
   * The default of the maximum poll interval. Each instance of the application runs a relay, which
   * sends only the events of its own <i>buckets</i> (groups of aggregates). A commit wakes only the
   * relay in the instance that committed. If another instance owns the event's bucket, the event
   * has to wait for that instance's next poll. To limit this wait, the default is shorter than the
   * polling connector's.
   */
  private static final String MAX_POLL_MILLIS = "200";

  private static final String PARTITIONS = "topic.creation.default.partitions";
  private static final String REPLICAS = "topic.creation.default.replication.factor";

  private static final String SHARED = "buckets.shared";

  private static final ConfigDef DEFINITION =
      addTo(new ConfigDef())
          .define(
              SHARED,
              ConfigDef.Type.BOOLEAN,
              null,
              ConfigDef.Importance.MEDIUM,
              "Whether the instances divide the buckets.")
          .define(
              PARTITIONS,
              ConfigDef.Type.INT,
              6,
              EmbeddedSettings::requireCount,
              ConfigDef.Importance.MEDIUM,
              "Of a new topic.")
          .define(
              REPLICAS,
              ConfigDef.Type.SHORT,
              (short) -1,
              EmbeddedSettings::requireCount,
              ConfigDef.Importance.MEDIUM,
              "Of a new topic.");

  private EmbeddedSettings(Map<String, String> values) {
    super(DEFINITION, values);
  }

  /**
   * Parses the settings. Throws {@link IllegalArgumentException} for an unknown key or an invalid
   * value.
   */
  public static EmbeddedSettings parse(Map<String, String> given) {
    Map<String, String> values = new HashMap<>(given);
    values.putIfAbsent(MAX_INTERVAL_CONFIG, MAX_POLL_MILLIS);
    try {
      UnknownKeys.refuse("the relay", DEFINITION, values);
      EmbeddedSettings settings = new EmbeddedSettings(values);
      settings.rules();
      return settings;
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private static void requireCount(String key, Object value) {
    if (!(value instanceof Number count) || (count.intValue() < 1 && count.intValue() != -1)) {
      throw new ConfigException(key, value, "Expected at least 1, or -1 for the broker's default");
    }
  }

  /**
   * Whether one relay should own all buckets. If {@code buckets.shared} is set, that setting
   * decides.
   *
   * <p>Otherwise, the answer depends on <i>explicit topics</i>. An explicit topic is a topic that
   * the event itself names, as a record from a {@code KafkaTemplate} does. The consumers of such a
   * topic may rely on receiving records of different keys in the order in which a single producer
   * sent them. Several relays could not keep that order. One relay therefore owns all buckets if
   * explicit topics are configured, provided that the store keeps the order of events across
   * aggregates.
   */
  @Override
  protected boolean wantsOneOwner(boolean keepsOrder) {
    Boolean isShared = getBoolean(SHARED);
    return isShared == null ? keepsOrder && !explicitTopics().entries().isEmpty() : !isShared;
  }

  /** Returns the settings that concern the store. */
  public StoreSettings forStore() {
    return forStore(MAX_BATCH_BYTES);
  }

  /**
   * Describes a topic to create. By default, an explicit topic gets the broker's default number of
   * partitions, as it would from a producer's first send.
   */
  NewTopic newTopic(String name) {
    boolean usesBrokerDefault =
        explicitTopics().matches(name) && !originals().containsKey(PARTITIONS);
    return new NewTopic(name, usesBrokerDefault ? -1 : getInt(PARTITIONS), getShort(REPLICAS));
  }
}
