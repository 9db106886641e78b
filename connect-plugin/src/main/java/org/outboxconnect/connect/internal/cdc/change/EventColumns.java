package org.outboxconnect.connect.internal.cdc.change;

import static org.outboxconnect.connect.internal.cdc.change.ChangeInspector.field;

import org.jspecify.annotations.Nullable;

/**
 * The values that a {@link CdcEvent} takes from its row. Any of them can be missing or malformed.
 *
 * @param key the column from which the record gets its key
 * @param route the column from which the record gets its topic
 */
record EventColumns(
    @Nullable Object id,
    @Nullable Object aggregateType,
    @Nullable Object aggregateId,
    @Nullable Object eventType,
    @Nullable Object payload,
    @Nullable String headers,
    @Nullable Object key,
    @Nullable Object route) {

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
        field(row, settings.routeColumn));
  }
}
