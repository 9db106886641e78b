package org.outboxconnect.connect.internal.cdc.change;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.connect.internal.delivery.gate.EventInspector.sizeOf;

import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Headers;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.records.internal.row.OutboxRow;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;

/**
 * The record of an outbox's row, whether it comes from the slot or the table. Its value is a change
 * event in Debezium's format, as the SMTs expect it, unless {@link FinishedRecords} has done their
 * work. What the relay itself needs is computed once, before any SMT can change the row. No SMT has
 * validated the row yet, so a column can be missing or malformed.
 */
public final class CdcEvent extends SourceRecord {

  private final String outbox;
  private final @Nullable OutboxRow row;
  private final Headers notes;
  private final @Nullable RowKey rowKey;
  private final PayloadFormat format;
  private final boolean isCarried;
  private final String destination;

  final @Nullable Object id;
  final @Nullable Object aggregateType;
  private final @Nullable Object aggregateId;

  /** The column from which the record gets its key, unless it has an {@link #original}. */
  final @Nullable Object keyColumn;

  /** The estimated bytes of the key, payload and headers. */
  final long size;

  /**
   * What the payload's envelope says about a record from {@code OutboxProducer}. The rest of the
   * envelope is not kept, because it is a second copy of the payload.
   */
  final Envelope.@Nullable Original original;

  /** When the timestamp of the {@link #original} expires; see {@link SendTimes}. */
  final long expiry;

  /** Creates the event of a change event. */
  CdcEvent(SourceRecord change, String outbox, @Nullable RowKey key, EventSettings settings) {
    this(
        change,
        outbox,
        key,
        settings.tables.insertedBy(change).orElse(null),
        EventColumns.of(change.value(), settings),
        change.headers(),
        settings);
  }

  /** Creates the event of a finished record, to which the caller then adds the headers. */
  CdcEvent(SourceRecord finished, StoredRow row, RowKey key, EventSettings settings) {
    this(finished, row.table().outbox(), key, row, row.columns(), new ConnectHeaders(), settings);
  }

  private CdcEvent(
      SourceRecord record,
      String outbox,
      @Nullable RowKey key,
      @Nullable OutboxRow row,
      EventColumns columns,
      Headers notes,
      EventSettings settings) {
    super(
        record.sourcePartition(),
        record.sourceOffset(),
        record.topic(),
        record.kafkaPartition(),
        record.keySchema(),
        record.key(),
        record.valueSchema(),
        record.value(),
        record.timestamp(),
        record.headers());
    this.rowKey = key;
    this.outbox = outbox;
    this.row = row;
    this.notes = notes;
    this.id = columns.id();
    this.aggregateType = columns.aggregateType();
    this.aggregateId = columns.aggregateId();
    this.keyColumn = columns.key();
    Object payload = columns.payload();
    this.format = HeaderSet.formatOf(columns.headers());
    this.isCarried = format == PayloadFormat.JSON || settings.carriesBytes;
    Envelope envelope =
        isCarried && payload instanceof String text ? Envelopes.read(format, text) : null;
    this.original = envelope == null ? null : envelope.original();
    this.expiry = settings.sendTimes.expiry(original, columns.headers());
    this.destination =
        envelope == null ? settings.topicOf(columns.route(), record.topic()) : envelope.topic();
    this.size =
        (envelope == null ? format.valueBytes(sizeOf(payload)) : envelope.size())
            + sizeOf(aggregateId)
            + sizeOf(columns.eventType())
            + sizeOf(columns.headers());
    if (isCarried) {
      addNotes(settings.cloudEventsSource);
    }
  }

  /**
   * Adds the internal headers that the SMTs need. {@code OutboxGuard} needs the CloudEvents source
   * to measure the headers of {@code OutboxHeaders}, whose settings it cannot see.
   */
  private void addNotes(String cloudEventsSource) {
    PayloadMarker.addTo(notes, format);
    if (expiry != SendTimes.NEVER) {
      notes.addString(SendTimes.EXPIRY_NOTE, Long.toString(expiry));
    }
    if (!cloudEventsSource.isEmpty()) {
      notes.addString(CloudEvents.SOURCE, cloudEventsSource);
    }
  }

  /** Returns the key of a record's row, or null if the record has none. */
  public static @Nullable RowKey rowKeyOf(SourceRecord record) {
    return record instanceof CdcEvent event ? event.rowKey : null;
  }

  /**
   * Returns the record as an event that has a {@link #row}. The result is null for a heartbeat, an
   * update, or a change that lacks the aggregate's columns.
   */
  public static @Nullable CdcEvent insertOf(SourceRecord record) {
    return record instanceof CdcEvent event && event.row != null ? event : null;
  }

  /** The inserted row, of an event that {@link #insertOf} returns. */
  public OutboxRow row() {
    return requireNonNull(row);
  }

  /** The headers that the record has before those of its row are added. */
  public Headers notes() {
    return notes;
  }

  /** The row's table, as {@code schema.table}. */
  public String outbox() {
    return outbox;
  }

  public String aggregateId() {
    return String.valueOf(aggregateId);
  }

  /** Identifies the row, of an event of the full installation. */
  public RowKey rowKey() {
    return requireNonNull(rowKey);
  }

  /** The topic to which the SMTs are expected to route the event. */
  public String destination() {
    return destination;
  }

  public PayloadFormat format() {
    return format;
  }

  /**
   * Whether the connector can publish the payload. A binary payload or a tombstone is stored as
   * text, which any converter except {@code OutboxConverter} would publish instead of the value.
   */
  public boolean isCarried() {
    return isCarried;
  }

  /** Whether {@code outboxctl} has written the event to check delivery. */
  public boolean isTest() {
    return TopicNaming.TEST_TYPE.equals(aggregateType);
  }

  /**
   * Hashes only the event's ID. Under exactly-once, Connect uses each record as the key of a map,
   * and hashing the whole change event would take half of the producer thread's time.
   */
  @Override
  public int hashCode() {
    return id == null ? super.hashCode() : id.hashCode();
  }
}
