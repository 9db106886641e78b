package org.outboxconnect.connect.internal.cdc.change;

import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * The record of a row that was inserted into an outbox. Its value is a change event in Debezium's
 * format, as the SMTs expect it. The columns that the relay itself needs are read once, before any
 * SMT can change them. No SMT has validated the row yet, so a column can be missing.
 */
public final class CdcEvent extends SourceRecord {

  /** Where the relay has read the row. */
  public enum Source {
    SLOT,
    TABLE
  }

  private final Source source;
  private final String outbox;
  private final @Nullable Object id;
  private final @Nullable Object aggregateType;
  private final @Nullable Object aggregateId;
  private final @Nullable RowKey rowKey;
  private final boolean isTransient;

  /** The topic to which the SMTs route the event, once {@link ChangeInspector} has computed it. */
  volatile @Nullable String destination;

  /**
   * @param insert the change event of an insert
   * @param outbox the row's table, as {@code schema.table}
   */
  public CdcEvent(SourceRecord insert, String outbox, Source source) {
    super(
        insert.sourcePartition(),
        insert.sourceOffset(),
        insert.topic(),
        insert.kafkaPartition(),
        insert.keySchema(),
        insert.key(),
        insert.valueSchema(),
        insert.value(),
        insert.timestamp(),
        insert.headers());
    Object row = ChangeInspector.field(insert.value(), "after");
    this.source = source;
    this.outbox = outbox;
    this.id = ChangeInspector.field(row, "id");
    this.aggregateType = ChangeInspector.field(row, "aggregate_type");
    this.aggregateId = ChangeInspector.field(row, "aggregate_id");
    this.isTransient = Boolean.TRUE.equals(ChangeInspector.field(row, "transient"));
    this.rowKey =
        ChangeInspector.field(row, "position") instanceof Long position && isUuid(row)
            ? new RowKey(outbox, position, String.valueOf(id))
            : null;
  }

  private static boolean isUuid(@Nullable Object row) {
    return row instanceof Struct columns
        && columns.schema().field("id") != null
        && "io.debezium.data.Uuid".equals(columns.schema().field("id").schema().name())
        && columns.get("id") != null;
  }

  /** Returns the key of a record's row, or null if the record has none. */
  public static @Nullable RowKey rowKeyOf(SourceRecord record) {
    return record instanceof CdcEvent event ? event.rowKey : null;
  }

  public Source source() {
    return source;
  }

  /** The row's table, as {@code schema.table}. */
  public String outbox() {
    return outbox;
  }

  @Nullable Object id() {
    return id;
  }

  @Nullable Object aggregateType() {
    return aggregateType;
  }

  public String aggregateId() {
    return String.valueOf(aggregateId);
  }

  /**
   * Identifies the row. It is null if the publication leaves out the column {@code position}. The
   * relay then does not settle the row, because it could mistake a later row for it.
   */
  public @Nullable RowKey rowKey() {
    return rowKey;
  }

  /** Whether the row stays until the relay deletes it. Such a row is delivered if it is gone. */
  public boolean isTransient() {
    return isTransient;
  }
}
