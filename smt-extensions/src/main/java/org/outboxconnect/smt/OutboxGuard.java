package org.outboxconnect.smt;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.metrics.Monitorable;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.Transformation;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.guard.RowRules;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.smt.internal.guard.GuardCounters;
import org.outboxconnect.smt.internal.guard.Quarantine;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.outboxconnect.smt.internal.row.Captured;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.outboxconnect.smt.internal.row.GuardHost;
import org.outboxconnect.smt.internal.row.OutboxTables;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates each outbox insert before Debezium's EventRouter transform, the converters, the
 * producer or the broker can reject it. Depending on {@code on.violation}, an event that cannot be
 * sent fails the task, goes to a quarantine topic, or is parked by {@code OutboxCdcSource}. Put
 * this SMT before {@code OutboxHeaders} and EventRouter, without a predicate.
 *
 * <p>This SMT, the <i>guard</i>, never modifies the record that it is given. If it lets a record
 * pass, it returns the same object. Once configured, the guard is safe for use by many threads.
 *
 * <p>Kafka treats dots and underscores in topic names as equal, so two names that differ only in
 * those characters collide. To detect a collision, the guard needs Kafka's list of topics. For the
 * first event of each aggregate type, {@link #apply} can therefore block until that list arrives.
 *
 * @param <R> the type of the records. Debezium's change events are source records.
 */
public final class OutboxGuard<R extends ConnectRecord<R>>
    implements Transformation<R>, Versioned, Monitorable {

  static final String OVERVIEW_DOC =
      """
      Validates outbox events. [The policy](../operations/undeliverable-events.md#choosing-a-policy-for-cdc) \
      `on.violation` decides what happens to an invalid one. The presets set it to `park`, except \
      `no-overrides` and those of the one-table setup, which have the default, `fail`. Put the guard \
      before `OutboxHeaders` and EventRouter, without a predicate.

      **Rules**, in the order in which they are checked. Only the first violation is reported. \
      Blank means only spaces, tabs and line breaks, as in the table's constraints.

      - `event-id`: the column is NULL or blank.
      - `aggregate-type`: NULL, blank, `.`, `..`, or with a character that is invalid in a topic \
      name.
      - `aggregate-type-not-listed`: not in `aggregate.types`.
      - `topic-name`: the topic would exceed 249 characters, or be the quarantine topic or one of \
      Kafka's internal topics. A name also violates the rule if it \
      [collides](../operations/undeliverable-events.md#colliding-topic-names) with one of these, or \
      with an existing topic. \
      With `topic.pattern` set to `${aggregate_type}` alone, a row can name any other \
      topic, so keep a fixed part in the pattern or list `aggregate.types`.
      - `topic-not-listed`: the event has an [explicit topic](record-format.md#explicit-topics) that \
      is not in `explicit.topics`. `aggregate.types` does not apply to such an event.
      - `aggregate-id`, `event-type`: the column is NULL or blank.
      - `payload`: NULL, or a binary payload or tombstone that is not in the format of the write \
      functions. JSON `null`, `{}` and an empty string are valid. The guard does not parse \
      payloads.
      - `headers`: not a JSON object, or a member that `headers.include` and `headers.exclude` \
      select has a reserved name or an unpaired surrogate in its name. NULL means no headers.
      - `created-at`: with `created.at.header`, NULL or not a finite time.
      - `record-size`: key, payload and headers together exceed `payload.max.bytes`. A header \
      counts with its name, its value and Kafka's length prefixes, which take two bytes for a \
      small header.
      - `partition`: a record from `OutboxProducer` names a partition that its topic does not have. \
      This check needs `OutboxInterceptor`.
      - `topic-limit`, `topic-key`, `topic-timestamp`: the value exceeds the topic's \
      `max.message.bytes` and the producer does not compress; the topic is compacted and the \
      record has no key; or its timestamp is outside `message.timestamp.before.max.ms` or \
      `message.timestamp.after.max.ms`. Only `OutboxCdcSource` \
      [predicts these refusals](../operations/undeliverable-events.md#kafkas-refusals).

      **Quarantine records.** The key is `aggregate_id` and the value is the payload, both as \
      strings. The record keeps its existing headers and gets these, unless the value is NULL or \
      unknown:

      - The rest of the row: `outbox.id`, `outbox.aggregate_type`, `outbox.event_type`, \
      `outbox.headers` and `outbox.created_at`.
      - Its origin: `outbox.schema`, `outbox.table` and `outbox.lsn`.
      - The violation: `outbox.rule`, `outbox.reason` and `outbox.topic`. The last is the intended \
      topic, or Debezium's if that name is invalid.

      A quarantine record also stays within `payload.max.bytes`. The guard omits every column \
      above 16 KiB except the payload, and then the longest columns until the record fits. Two \
      headers replace each omitted column: `outbox.<column>.length` in bytes, such as \
      `outbox.payload.length`, and `outbox.<column>.sha256` of its UTF-8 text. The existing \
      headers count as one column named `given`, which consists of all their names and values in \
      order. `OutboxCdcSource` first stores such an event whole in PostgreSQL, where `outboxctl \
      quarantine retry` finds it. The connectors of the one-table setup cannot do that, so an omitted \
      column is lost unless the event's row still exists.

      A binary payload or \
      tombstone keeps its exact value, and `outbox.payload.format` is `bytes` or `tombstone`.

      **Other records.** Updates, deletes and truncates of an outbox table are dropped, counted, \
      and logged once per operation. The guard also drops a heartbeat that Debezium's own class \
      sends before it has read from the slot. Other heartbeats, Debezium's tombstones, transaction metadata, \
      schema changes and logical decoding messages pass unchanged. These fail the task under \
      every policy:

      - A change of any other table. The error names the table.
      - A row with a missing column or one that is not a string, because every row would have the \
      same fault.
      - A binary payload or tombstone, unless the connector is `OutboxCdcSource` or \
      `OneTableOutboxSource`, with `OutboxConverter`.

      **Metrics**, in the worker's group `plugins` with the tags `connector`, `task` and \
      `transformation`: `records-passed-total` (all unchanged records), \
      `records-quarantined-total` (with the tag `rule`) and \
      `changes-dropped-total` (the tag `op` \
      is `u`, `d`, `t` or `other`).

      Give `headers.include`, `headers.exclude`, `created.at.header` and `cloudevents.source` the \
      same values as on `OutboxHeaders`, because selected \
      headers count toward the size and excluded ones are not checked. `OutboxCdcSource` copies \
      `cloudevents.source` for you.

      Errors, logs and `outbox.reason` contain nothing from the row except its ID and a valid \
      aggregate type.
      """;

  private static final Logger LOG = LoggerFactory.getLogger(OutboxGuard.class);

  private static final String DEBEZIUM_HEARTBEAT = "io.debezium.connector.common.Heartbeat";

  private final OutboxTables tables = new OutboxTables();
  private final GuardCounters counters = new GuardCounters();

  // configure() sets the next three fields once. They are only read from then on.
  private RowRules rules;
  private boolean parks;
  private Optional<Quarantine> quarantine = Optional.empty();

  /** Called by Connect. */
  public OutboxGuard() {}

  /**
   * Called by Connect once, before the first record.
   *
   * @throws ConfigException if a value is invalid, a key is unknown, or a type in {@code
   *     aggregate.types} does not give a valid topic name
   */
  @Override
  public void configure(Map<String, ?> settings) {
    SingleRelease.require();
    UnknownKeys.refuse("OutboxGuard", OutboxGuardConfig.CONFIG_DEF, settings);
    OutboxGuardConfig config = new OutboxGuardConfig(settings);
    rules = config.rules();
    quarantine = config.quarantine();
    parks = config.parks();
  }

  /** Called by Connect once, after {@code configure}; registers this plugin's counters. */
  @Override
  public void withPluginMetrics(PluginMetrics metrics) {
    counters.showIn(metrics);
  }

  /**
   * Returns the given record if nothing is wrong with it. If the event is invalid and {@code
   * on.violation} is {@code quarantine}, returns a record for the quarantine topic instead. Returns
   * null, which drops the record, in two cases: for an update, delete or truncate of an outbox
   * table, and for a heartbeat whose offset would skip events.
   *
   * @throws DataException if the event is invalid and {@code on.violation} is {@code fail}, if the
   *     table lacks a column, or if the record is a change of a table that is not an outbox. The
   *     same record fails again until the settings or the tables change.
   */
  @Override
  public @Nullable R apply(R record) {
    R result = guarded(record);
    if (result instanceof SourceRecord onward) {
      GuardHost.current().onward().accept(onward);
    }
    return result;
  }

  private @Nullable R guarded(R record) {
    boolean isValidated = parks && GuardHost.current().validates();
    if (parks && !isValidated && isFromPostgresConnector(record)) {
      throw new DataException(
          "Debezium's own connector class cannot park events. No event is lost. [Hint: use OutboxCdcSource, or set on.violation to fail or quarantine]");
    }
    Captured captured = tables.capturedBy(record);
    if (captured instanceof Captured.Insert insert) {
      return isValidated ? passed(record) : checked(record, insert.row());
    }
    if (captured instanceof Captured.NoInsert change) {
      drop(change);
      return null;
    }
    return isHeartbeatBeforeFirstRead(record) ? null : passed(record);
  }

  /**
   * Recognizes a heartbeat that Debezium's {@code PostgresConnector} sends after it has started
   * without a stored offset, and before it has read anything from the slot. The offset of such a
   * heartbeat points to the end of the WAL instead of the slot's position. If Connect stored that
   * offset, the next task would start there, and skip the events in the slot. The guard prevents
   * that by dropping the heartbeat. Connect stores no offset for a record that an SMT drops.
   */
  private boolean isHeartbeatBeforeFirstRead(R record) {
    if (!(record instanceof SourceRecord source)
        || source.sourceOffset() == null
        || source.valueSchema() == null
        || !DEBEZIUM_HEARTBEAT.equals(source.valueSchema().name())) {
      return false;
    }
    Map<String, ?> offset = source.sourceOffset();
    return offset.containsKey("lsn")
        && Stream.of("lsn_proc", "lsn_commit", "snapshot", "outbox_source")
            .noneMatch(offset::containsKey);
  }

  /**
   * Whether the record comes from Debezium's {@code PostgresConnector}. This cannot be checked when
   * the configuration is validated, because Connect does not tell an SMT which connector it belongs
   * to. The method therefore looks at the record's offset. An offset of {@code PostgresConnector}
   * has the key {@code lsn_proc}, and lacks the key {@code outbox_source}. An offset of {@code
   * OutboxCdcSource} can have {@code lsn_proc} too, but is recognized by its key {@code
   * outbox_source}.
   */
  private boolean isFromPostgresConnector(R record) {
    return record instanceof SourceRecord source
        && source.sourceOffset() != null
        && source.sourceOffset().containsKey("lsn_proc")
        && !source.sourceOffset().containsKey("outbox_source");
  }

  private R checked(R record, CapturedRow row) {
    PayloadMarker.requireNoted(row, record.headers());
    Violation violation =
        rules.brokenBy(
            row, PayloadMarker.inRecord(record.headers()), new RecordHeaders(record.headers()));
    return violation == null
        ? passed(record)
        : quarantineOrFail(row, violation).take(record, row, violation);
  }

  private Quarantine quarantineOrFail(CapturedRow row, Violation violation) {
    if (quarantine.isEmpty()) {
      throw new DataException(
          "Cannot send %s: rule [%s], %s. [Hint: %s. To get past this event, %s]"
              .formatted(
                  row,
                  violation.rule(),
                  violation.reason(),
                  violation.hint(),
                  GuardHost.current().remedy()));
    }
    logQuarantined(row, violation);
    return quarantine.get();
  }

  private void logQuarantined(CapturedRow row, Violation violation) {
    Object[] words = {row, violation.rule(), violation.reason()};
    if (counters.quarantined(violation.rule())) {
      LOG.warn(
          "Quarantined {}: rule [{}], {}. Further violations of this rule are logged at DEBUG",
          words);
    } else {
      LOG.debug("Quarantined {}: rule [{}], {}", words);
    }
  }

  private R passed(R record) {
    counters.passed();
    return record;
  }

  private void drop(Captured.NoInsert change) {
    if (counters.dropped(change.operation())) {
      LOG.warn(
          "Dropped change [{}] of table [{}]: only inserts are events. Further changes are counted but not logged. [Hint: ALTER PUBLICATION name SET (publish = 'insert')]",
          change.operation(),
          change.table());
    }
  }

  @Override
  public ConfigDef config() {
    return OutboxGuardConfig.CONFIG_DEF;
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }

  @Override
  public void close() {}
}
