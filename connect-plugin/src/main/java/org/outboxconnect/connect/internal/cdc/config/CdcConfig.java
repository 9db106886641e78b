package org.outboxconnect.connect.internal.cdc.config;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Range;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigDef.Width;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.restart.StandingRestart;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.header.SendTimes;

/**
 * The settings of the CDC connector. This class defines the keys that the connector reads itself,
 * and the keys whose default differs from Debezium's.
 */
public final class CdcConfig {

  public static final String HOST = "database.hostname";
  public static final String DATABASE = "database.dbname";
  public static final String USER = "database.user";
  public static final String PASSWORD = "database.password";
  public static final String CONNECTION_FACTORY = "database.connection.factory.class";
  public static final String SLOT = "slot.name";

  /** The setting in which the connector numbers its tasks, if it has two. */
  public static final String TASK_INDEX = "task.index";

  public static final String PUBLICATION = "publication.name";
  static final String MAX_BACKOFF = "retriable.restart.connector.wait.ms";
  static final String HEARTBEAT_INTERVAL = "heartbeat.interval.ms";
  private static final int MAX_HEARTBEAT_MILLIS = 10_000;
  public static final String FAST_PATH = "fast.path.enabled";
  public static final String DEBEZIUM_CONNECTOR =
      "io.debezium.connector.postgresql.PostgresConnector";
  public static final String STATUS_INTERVAL = "status.update.interval.ms";
  private static final String BATCH_RECORDS = "max.batch.size";
  private static final String BATCH_BYTES = "max.queue.size.in.bytes";
  private static final long MAX_BATCH_BYTES = 16 << 20;
  private static final int DEBEZIUM_QUEUE_SIZE = 8_192;
  private static final String PORT = "database.port";
  private static final String TOPIC_PREFIX = "topic.prefix";
  private static final Object REQUIRED = ConfigDef.NO_DEFAULT_VALUE;

  private final Map<String, String> given = new HashMap<>();
  private final AbstractConfig parsed;

  /**
   * Parses the settings.
   *
   * @throws ConfigException if a value is invalid, or would drop or alter events
   */
  public CdcConfig(Map<String, String> settings) {
    given.putAll(settings);
    given.values().removeIf(value -> value == null);
    parsed = new AbstractConfig(definition(), given, false);
  }

  /**
   * Returns the definition of the connector's keys. Each call creates a new {@code ConfigDef},
   * because Connect may add keys to it.
   */
  public static ConfigDef definition() {
    Validator text = new ConfigDef.NonEmptyString();
    Group database = new Group(new ConfigDef(), "Database", Importance.HIGH);
    database.add(
        HOST, ConfigDef.Type.STRING, REQUIRED, text, "Host of the primary server, not a pooler.");
    database.add(PORT, ConfigDef.Type.INT, 5432, Range.between(1, 65_535), "Port of the server.");
    database.add(
        DATABASE,
        ConfigDef.Type.STRING,
        REQUIRED,
        matching("[^/?%+]+", "a name without / ? % +, which Debezium does not escape in its URL"),
        "Database of the outboxes.");
    database.add(
        USER,
        ConfigDef.Type.STRING,
        REQUIRED,
        text,
        "Login role with REPLICATION. In the full installation, it is a member of the outbox's relay role.");
    database.add(
        PASSWORD,
        ConfigDef.Type.PASSWORD,
        null,
        null,
        "Password of that role. A [token login](../guides/security.md#token-logins) uses `driver.*` keys instead.");
    database.add(
        SLOT,
        ConfigDef.Type.STRING,
        "outbox",
        text,
        "Replication slot. In the one-table setup, it must exist. In the full installation, the connector recreates a lost one.");
    database.add(
        PUBLICATION,
        ConfigDef.Type.STRING,
        "outbox",
        matching(
            "[^A-Z\\s,'\"\\\\]+",
            "a name without capitals, whitespace, commas, quotes or backslashes, because Debezium sends it unquoted"),
        "Publication of the outboxes, and in the full installation also of the heartbeats.");
    database.add(
        TOPIC_PREFIX,
        ConfigDef.Type.STRING,
        REQUIRED,
        text,
        "Names the stored offset and the heartbeat topic, not the event topics.");

    Group tuning = new Group(database.keys, "Tuning", Importance.LOW);
    tuning.add(
        HEARTBEAT_INTERVAL,
        ConfigDef.Type.INT,
        5_000,
        Range.atLeast(100),
        "How often the connector repeats its checks and writes a heartbeat. A value above 10000 counts as 10000, because the status and the alerts measure the delay by heartbeats.");
    tuning.add(
        STATUS_INTERVAL,
        ConfigDef.Type.INT,
        10_000,
        Range.atLeast(1),
        "How often the reader tells the server that it is alive. It does so at least four times within the server's `wal_sender_timeout`.");
    tuning.add(
        MAX_BACKOFF,
        ConfigDef.Type.LONG,
        10_000L,
        Range.atLeast(1),
        "Longest backoff between reconnects.");
    tuning.add(
        FAST_PATH,
        ConfigDef.Type.BOOLEAN,
        true,
        null,
        "Whether to use the fast path where it is available.");
    tuning.add(ChainProbe.ENABLED_KEY, ConfigDef.Type.BOOLEAN, true, null, ChainProbe.ENABLED_DOC);
    tuning.add(
        "poll.interval.ms",
        ConfigDef.Type.LONG,
        75L,
        Range.atLeast(1),
        "Without the fast path: how long Debezium waits when no change is available. Lower values use more idle CPU.");
    tuning.add(
        BATCH_RECORDS,
        ConfigDef.Type.INT,
        8,
        Range.atLeast(1),
        "The maximum number of events in a batch. The fast path raises it to at least 1,024. Without the fast path, a smaller batch waits for `poll.interval.ms`.");
    tuning.add(
        BATCH_BYTES,
        ConfigDef.Type.LONG,
        134_217_728L,
        Range.atLeast(0),
        "Limits the memory of Debezium's queue while Kafka is slow. The fast path uses at most 16 MiB.");
    tuning.add(
        "extended.headers.enabled",
        ConfigDef.Type.BOOLEAN,
        false,
        null,
        "Whether Debezium adds its `__debezium.context.*` headers to the events that it has streamed. An event from the table lacks them, and can occur at any time.");

    OwnedSettings.addTo(new Group(database.keys, "Owned by the connector", Importance.LOW));
    return SendTimes.addTo(database.keys);
  }

  /** Returns the definition without the keys that only the full installation can use. */
  public static ConfigDef oneTableDefinition() {
    ConfigDef keys = new ConfigDef();
    Set<String> omitted = new HashSet<>(SendTimes.addTo(new ConfigDef()).names());
    omitted.add(ChainProbe.ENABLED_KEY);
    definition().configKeys().values().stream()
        .filter(key -> !omitted.contains(key.name))
        .forEach(keys::define);
    return keys;
  }

  /** Adds keys to one group of a definition. */
  record Group(ConfigDef keys, String name, Importance importance) {
    void add(
        String key,
        ConfigDef.Type type,
        @Nullable Object fallback,
        @Nullable Validator valid,
        String doc) {
      int order = keys.names().size();
      keys.define(key, type, fallback, valid, importance, doc, name, order, Width.MEDIUM, key);
    }
  }

  /** Returns a validator that accepts a value which matches the pattern, or a missing value. */
  static Validator matching(String pattern, String expected) {
    return ConfigDef.LambdaValidator.with(
        (key, value) -> {
          if (value != null && !value.toString().matches(pattern)) {
            throw new ConfigException(key, value, "expected " + expected);
          }
        },
        () -> expected);
  }

  /** The settings as the user wrote them. */
  public Map<String, String> given() {
    return given;
  }

  /** The settings for Debezium's connector and task. */
  public Map<String, String> forDebezium() {
    Map<String, String> settings = new HashMap<>(given);
    parsed
        .values()
        .forEach((key, value) -> {
          if (value != null && !key.equals(PASSWORD) && !key.equals(USER)) {
            settings.put(key, value.toString());
          }
        });
    // Debezium refuses a queue that is not larger than a batch.
    long queueSize = Math.max(DEBEZIUM_QUEUE_SIZE, parsed.getInt(BATCH_RECORDS) + 1L);
    settings.putIfAbsent("max.queue.size", Long.toString(queueSize));
    OwnedSettings.apply(settings);
    return settings;
  }

  public String jdbcUrl() {
    return "jdbc:postgresql://" + address();
  }

  public String address() {
    return "%s:%d/%s".formatted(parsed.getString(HOST), parsed.getInt(PORT), database());
  }

  /**
   * Returns the JDBC driver's properties, from the keys {@code database.*} and {@code driver.*}.
   * Debezium passes the keys with either prefix to the driver, so the connector does the same for
   * its own connection.
   */
  public Properties driverProperties() {
    Properties properties = new Properties();
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("loginTimeout", "10");
    for (String prefix : new String[] {"database.", "driver."}) {
      parsed
          .originalsWithPrefix(prefix)
          .forEach((key, value) -> properties.setProperty(key, value.toString()));
    }
    properties.setProperty("ApplicationName", "outbox-cdc");
    // The simple protocol sends parameters as untyped literals, which the statements do not expect.
    properties.setProperty("preferQueryMode", "extended");
    return properties;
  }

  public String database() {
    return parsed.getString(DATABASE);
  }

  public String slot() {
    return parsed.getString(SLOT);
  }

  public String publication() {
    return parsed.getString(PUBLICATION);
  }

  public String topicPrefix() {
    return parsed.getString(TOPIC_PREFIX);
  }

  /**
   * Returns the source partition, which is the key under which Connect stores the offset. It is the
   * same as Debezium's, so that this connector and Debezium's {@code PostgresConnector} can read
   * each other's offset.
   */
  public Map<String, String> sourcePartition() {
    return Map.of("server", topicPrefix());
  }

  public String heartbeatTopic() {
    return new ConnectorModel(given).heartbeatTopic();
  }

  public Duration heartbeatInterval() {
    return Duration.ofMillis(Math.min(parsed.getInt(HEARTBEAT_INTERVAL), MAX_HEARTBEAT_MILLIS));
  }

  public Duration maxBackoff() {
    return Duration.ofMillis(parsed.getLong(MAX_BACKOFF));
  }

  /** Whether the settings are those of {@code OneTableOutboxSource}. */
  public boolean isOneTable() {
    return new ConnectorModel(given).isOneTable();
  }

  /**
   * Returns how often the reader sends a status, in milliseconds.
   *
   * @param timeoutMillis the server's {@code wal_sender_timeout}; 0 if it has none
   */
  public long statusMillis(long timeoutMillis) {
    long configured = parsed.getInt(STATUS_INTERVAL);
    return timeoutMillis == 0 ? configured : Math.min(configured, Math.max(1, timeoutMillis / 4));
  }

  /**
   * The maximum number of records in a batch.
   *
   * <p>This method, {@link #batchBytes} and {@link #idleWait} apply only on the fast path, which
   * hands a batch to Connect as soon as the replication socket has no more data.
   */
  public int batchRecords() {
    return Math.max(1_024, parsed.getInt(BATCH_RECORDS));
  }

  public long batchBytes() {
    long limit = parsed.getLong(BATCH_BYTES);
    return limit == 0 ? MAX_BATCH_BYTES : Math.min(limit, MAX_BATCH_BYTES);
  }

  /** The longest that a poll waits for a change. */
  public Duration idleWait() {
    return Duration.ofMillis(Math.min(500, heartbeatInterval().toMillis() / 4));
  }

  public SendTimes sendTimes() {
    return SendTimes.of(parsed);
  }

  public boolean wantsFastPath() {
    return parsed.getBoolean(FAST_PATH);
  }

  public boolean requiresExactlyOnce() {
    return "required".equalsIgnoreCase(given.getOrDefault("exactly.once.support", "").strip());
  }

  /** Whether the task with these settings is one of two, of which one stands by. */
  public boolean hasStandby() {
    return given.containsKey(TASK_INDEX);
  }

  /** Identifies the last restart that a task has requested. It is 0 before the first. */
  public long restartId() {
    return Long.parseLong(given.getOrDefault(StandingRestart.ID_KEY, "0"));
  }

  public int taskIndex() {
    return Integer.parseInt(given.getOrDefault(TASK_INDEX, "0"));
  }
}
