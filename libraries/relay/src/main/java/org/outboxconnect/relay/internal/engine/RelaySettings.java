package org.outboxconnect.relay.internal.engine;

import java.time.Duration;
import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Width;
import org.apache.kafka.common.config.ConfigException;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.records.internal.guard.RowRules;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.records.internal.header.HeaderSelection;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.relay.store.StoreSettings;

/**
 * The settings of the {@link Engine}, which is the loop that polls an outbox and publishes its
 * events. The engine runs in one of two <i>hosts</i>: the polling connector or the embedded relay.
 * Both hosts accept these settings under the same keys.
 */
public class RelaySettings extends AbstractConfig {

  public static final String TABLE_CONFIG = "table";
  private static final String TABLE_DOC =
      "The outbox table, as an SQL identifier. Include the schema unless it is in the"
          + " login role's search_path.";

  static final String BATCH_CONFIG = "batch.size";
  private static final String BATCH_DOC =
      "The maximum number of events per query. A batch also ends at 16 MiB.";

  private static final String BATCHES_CONFIG = "batches.in.flight";
  private static final String BATCHES_DOC =
      "The maximum number of batches that await the broker's acknowledgement. Their"
          + " events can be redelivered after a crash. With more than one, a task opens a"
          + " second connection during a backlog, which marks events while the first reads.";

  private static final String INTERVAL_CONFIG = "poll.interval.ms";
  private static final String INTERVAL_DOC =
      "The poll interval while events arrive. It doubles after each empty poll.";

  public static final String MAX_INTERVAL_CONFIG = "poll.max.interval.ms";
  private static final String MAX_INTERVAL_DOC =
      "The maximum poll interval, which limits the delay of the first event after an idle period.";

  public static final String NOTIFY_CONFIG = "notify.enabled";
  private static final String NOTIFY_DOC =
      "Whether to wake the relay by LISTEN/NOTIFY when events commit. Run SELECT"
          + " outbox_notify(true) first. This slows concurrent writers, because PostgreSQL"
          + " serializes commits that notify.";

  private static final String SESSION_TIMEOUT_CONFIG = "session.timeout.ms";
  private static final String SESSION_TIMEOUT_DOC =
      "How long the database waits for a frozen worker before it closes the task's"
          + " session, which releases its locks. A running worker keeps the session alive.";

  private static final String POLICY_CONFIG = "park.policy";
  private static final String POLICY_DOC =
      "What happens to later events of an aggregate when one cannot be published: wait"
          + " holds them back to preserve order, and pass sends them. Other aggregates are not"
          + " affected.";

  private static final String ATTEMPTS_CONFIG = "park.attempts";
  private static final String ATTEMPTS_DOC =
      "How many times to send an event that Kafka rejects as too large or invalid before parking it. An event"
          + " that violates a rule is parked immediately.";

  private static final String READING = "Reading";
  private static final String PARKING = "Parking";
  private static final String WAIT = "wait";

  /**
   * Extra bytes that are added to the size limit for stored events. The relay does not load a
   * stored event that exceeds that limit.
   *
   * <p>A stored event can be larger than its Kafka record, because it may be encoded in Base64 and
   * may have headers that are not sent. The limit for stored events is therefore twice the size
   * limit for records, plus these extra bytes.
   */
  private static final long STORED_MARGIN_BYTES = 1024 * 1024;

  /**
   * The topic to which the CDC relay may send invalid events. The name is reserved for that
   * purpose, so no event may have this topic as its destination.
   */
  private static final String QUARANTINE_TOPIC = "outbox.quarantine";

  /** Adds the definitions of the engine's settings to a host's {@link ConfigDef}. */
  public static ConfigDef addTo(ConfigDef host) {
    return SendTimes.addTo(HeaderSelection.addTo(RuleSettings.addTo(parkingIn(readingIn(host)))));
  }

  private static ConfigDef readingIn(ConfigDef settings) {
    return settings
        .define(
            TABLE_CONFIG,
            ConfigDef.Type.STRING,
            "outbox",
            new ConfigDef.NonEmptyString(),
            Importance.HIGH,
            TABLE_DOC,
            READING,
            1,
            Width.MEDIUM,
            "Table")
        .define(
            BATCH_CONFIG,
            ConfigDef.Type.INT,
            2_000,
            Range.between(1, 100_000),
            Importance.MEDIUM,
            BATCH_DOC,
            READING,
            2,
            Width.SHORT,
            "Batch size")
        .define(
            BATCHES_CONFIG,
            ConfigDef.Type.INT,
            4,
            Range.between(1, 100),
            Importance.MEDIUM,
            BATCHES_DOC,
            READING,
            3,
            Width.SHORT,
            "Batches in flight")
        .define(
            INTERVAL_CONFIG,
            ConfigDef.Type.LONG,
            20L,
            Range.between(1, 60_000),
            Importance.MEDIUM,
            INTERVAL_DOC,
            READING,
            4,
            Width.SHORT,
            "Poll interval")
        .define(
            MAX_INTERVAL_CONFIG,
            ConfigDef.Type.LONG,
            1_000L,
            Range.between(1, 60_000),
            Importance.MEDIUM,
            MAX_INTERVAL_DOC,
            READING,
            5,
            Width.SHORT,
            "Maximum poll interval")
        .define(
            NOTIFY_CONFIG,
            ConfigDef.Type.BOOLEAN,
            false,
            Importance.MEDIUM,
            NOTIFY_DOC,
            READING,
            6,
            Width.SHORT,
            "Notifications")
        .define(
            SESSION_TIMEOUT_CONFIG,
            ConfigDef.Type.INT,
            25_000,
            Range.atLeast(1_000),
            Importance.LOW,
            SESSION_TIMEOUT_DOC,
            READING,
            7,
            Width.SHORT,
            "Session timeout");
  }

  private static ConfigDef parkingIn(ConfigDef settings) {
    return settings
        .define(
            POLICY_CONFIG,
            ConfigDef.Type.STRING,
            WAIT,
            ValidString.in(WAIT, "pass"),
            Importance.HIGH,
            POLICY_DOC,
            PARKING,
            1,
            Width.SHORT,
            "Policy")
        .define(
            ATTEMPTS_CONFIG,
            ConfigDef.Type.INT,
            5,
            Range.atLeast(1),
            Importance.MEDIUM,
            ATTEMPTS_DOC,
            PARKING,
            2,
            Width.SHORT,
            "Attempts");
  }

  /** Parses the values. The definition must include the settings that {@link #addTo} adds. */
  public RelaySettings(ConfigDef definition, Map<String, String> values) {
    // The last argument, doLog, is false. If it were true, every task would log all settings.
    super(definition, values, false);
  }

  /** The name of the outbox table, exactly as it is configured. */
  public String table() {
    return getString(TABLE_CONFIG);
  }

  /** Returns the settings that concern the store. */
  public StoreSettings forStore(long maxBatchBytes) {
    return new StoreSettings(
        table(),
        Duration.ofMillis(getInt(SESSION_TIMEOUT_CONFIG)),
        listens(),
        headers().createdAt(),
        maxBatchBytes,
        2L * RuleSettings.maxBytes(this) + STORED_MARGIN_BYTES,
        explicitTopics().entries());
  }

  /**
   * The topics that an event may name as its destination, instead of having its topic derived from
   * its aggregate type.
   */
  public ExplicitTopics explicitTopics() {
    return RuleSettings.explicitTopics(this);
  }

  /**
   * Whether one relay should own all buckets. A bucket is a group of aggregates whose events one
   * relay publishes. This method applies only to a host that normally divides the buckets among the
   * running relays.
   *
   * @param keepsOrder whether the store keeps the order of events across aggregates when one relay
   *     owns all buckets. If false, the store keeps only the order within each aggregate
   */
  protected boolean wantsOneOwner(boolean keepsOrder) {
    return false;
  }

  String topicPattern() {
    return getString(RuleSettings.PATTERN_CONFIG);
  }

  int batchSize() {
    return getInt(BATCH_CONFIG);
  }

  /** The maximum number of events that may await their acknowledgement. */
  int maxInFlight() {
    return Math.multiplyExact(batchSize(), getInt(BATCHES_CONFIG));
  }

  Pace pace(Ticker time) {
    long min = getLong(INTERVAL_CONFIG);
    return new Pace(min, Math.max(min, getLong(MAX_INTERVAL_CONFIG)), time);
  }

  boolean listens() {
    return getBoolean(NOTIFY_CONFIG);
  }

  /** Whether later events of an aggregate wait behind an event that cannot be published. */
  boolean laterEventsWait() {
    return getString(POLICY_CONFIG).equals(WAIT);
  }

  int attempts() {
    return getInt(ATTEMPTS_CONFIG);
  }

  HeaderSelection headers() {
    return HeaderSelection.of(this);
  }

  /**
   * The rules that an event must satisfy to be sent.
   *
   * @throws ConfigException if a configured aggregate type does not result in a valid topic name
   */
  public RowRules rules() {
    return RuleSettings.of(this, QUARANTINE_TOPIC);
  }
}
