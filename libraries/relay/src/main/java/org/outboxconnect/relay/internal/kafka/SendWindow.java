package org.outboxconnect.relay.internal.kafka;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the bytes in flight to the number of bytes that Kafka has recently acknowledged. The limit
 * thus adapts to the speed of the network. If the limit were fixed, messages on a slow link would
 * expire before they are transmitted, and would be sent again.
 *
 * <p>The acknowledged bytes are counted in periods of 4 seconds. The limit is the sum of the
 * previous period and the current, unfinished period, so it covers the last 4 to 8 seconds.
 * However, the limit always stays between {@code MIN_BYTES} and {@code MAX_BYTES}. Not thread-safe.
 */
final class SendWindow {

  private static final long MIN_BYTES = 128 * 1024;

  /**
   * The upper bound of the limit. The producer's buffer is four times as large, so that a send
   * rarely waits for memory.
   */
  private static final long MAX_BYTES = 8L * 1024 * 1024;

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(4);

  private final LongSupplier nanoTime;
  private long periodStartNanos;
  private long acknowledged;
  private long acknowledgedBefore;
  private long inFlight;

  SendWindow(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.periodStartNanos = nanoTime.getAsLong();
  }

  /**
   * Whether another message may be sent. If nothing is in flight, a message of any size may be
   * sent.
   */
  boolean hasRoom() {
    advance();
    return inFlight < Math.max(MIN_BYTES, Math.min(MAX_BYTES, acknowledgedBefore + acknowledged));
  }

  void sent(long bytes) {
    inFlight += bytes;
  }

  void settled(long bytes, boolean isAcknowledged) {
    advance();
    inFlight -= bytes;
    acknowledged += isAcknowledged ? bytes : 0;
  }

  private void advance() {
    long periods = (nanoTime.getAsLong() - periodStartNanos) / PERIOD_NANOS;
    if (periods > 0) {
      periodStartNanos += periods * PERIOD_NANOS;
      acknowledgedBefore = periods == 1 ? acknowledged : 0;
      acknowledged = 0;
    }
  }
}
