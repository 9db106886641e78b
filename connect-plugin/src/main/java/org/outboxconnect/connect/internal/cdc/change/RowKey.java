package org.outboxconnect.connect.internal.cdc.change;

/**
 * Identifies a row of an outbox. The ID alone is not enough, because it can be used again once the
 * earlier row is gone.
 *
 * @param outbox the OID of the table
 * @param position the row's number from the table's sequence, which decides its order. It is
 *     unrelated to a change's {@link Position} in the slot
 */
public record RowKey(long outbox, long position, String id) {}
