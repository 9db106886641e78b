package org.outboxconnect.connect.internal.cdc.change;

/**
 * Identifies a row of an outbox. The ID alone is not enough, because it can be used again once the
 * earlier row is gone.
 *
 * @param outbox the table, as {@code schema.table}
 * @param position the row's number from the table's sequence, which is unrelated to a change's
 *     {@link Position} in the slot
 */
public record RowKey(String outbox, long position, String id) {}
