package org.outboxconnect.connect.internal.cdc.change;

import static org.outboxconnect.connect.internal.cdc.change.ChangeInspector.field;

import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;

/**
 * The values that a {@link CdcEvent} takes from its row. Any of them can be missing or malformed.
 *
 * @param key the column from which the record gets its key
 * @param route the column from which the record gets its topic
 * @param position null unless the position and a UUID identify the row
 */
record EventColumns(
    @Nullable Object id,
    @Nullable Object aggregateType,
    @Nullable Object aggregateId,
    @Nullable Object eventType,
    @Nullable Object payload,
    @Nullable String headers,
    @Nullable Object key,
    @Nullable Object route,
    @Nullable Long position,
    boolean isTransient) {

  /** Reads the row of a change event in Debezium's format. */
  static EventColumns of(@Nullable Object change, EventSettings settings) {
    Object row = field(change, "after");
    return new EventColumns(
        field(row, "id"),
        field(row, "aggregate_type"),
        field(row, "aggregate_id"),
        field(row, "event_type"),
        field(row, "payload"),
        field(row, "headers") instanceof String text ? text : null,
        field(row, settings.keyColumn),
        field(row, settings.routeColumn),
        field(row, "position") instanceof Long position && hasUuid(row) ? position : null,
        Boolean.TRUE.equals(field(row, "transient")));
  }

  private static boolean hasUuid(@Nullable Object row) {
    return row instanceof Struct columns
        && columns.schema().field("id") != null
        && "io.debezium.data.Uuid".equals(columns.schema().field("id").schema().name());
  }
}
