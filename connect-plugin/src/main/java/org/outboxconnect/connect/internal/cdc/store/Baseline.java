package org.outboxconnect.connect.internal.cdc.store;

import org.outboxconnect.connect.internal.cdc.change.OutboxName;

/**
 * Divides an outbox's rows by their current positions. The relay reads the pending rows up to the
 * baseline from the table, and gets the later rows from the slot.
 *
 * @param position the baseline, or {@link #INFINITE} while the slot cannot supply events
 */
public record Baseline(OutboxName outbox, long position) {

  public static final long INFINITE = Long.MAX_VALUE;

  public boolean isInfinite() {
    return position == INFINITE;
  }
}
