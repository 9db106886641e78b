package org.outboxconnect.connect.internal.cdc.store;

import org.outboxconnect.connect.internal.cdc.change.OutboxName;

/**
 * Divides an outbox's rows by their positions. The relay reads the pending rows up to the baseline
 * from the table, and gets the later rows from the slot.
 *
 * @param position the baseline, or {@link #INFINITE} while the slot cannot supply events
 * @param historyUntil the last position of the rows that the slot may have delivered before the
 *     relay began to settle rows. Until those rows are marked, they do not count as missed. Without
 *     such rows, the value equals {@code position}
 */
public record Baseline(OutboxName outbox, long position, long historyUntil) {

  public static final long INFINITE = Long.MAX_VALUE;

  public boolean isInfinite() {
    return position == INFINITE;
  }
}
