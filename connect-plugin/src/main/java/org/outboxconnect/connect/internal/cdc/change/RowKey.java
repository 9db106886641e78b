package org.outboxconnect.connect.internal.cdc.change;

/**
 * Identifies a row of an outbox. The ID alone is not enough, because it can be used again once the
 * earlier row is gone.
 *
 * @param outbox the table, as {@code schema.table}
 * @param position the number from the table's sequence with which the row was inserted. It says
 *     nothing about the order, because the row can have moved since. It is unrelated to a change's
 *     {@link Position} in the slot
 */
public record RowKey(String outbox, long position, String id) {}
