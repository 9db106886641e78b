package org.outboxconnect.monitor.internal.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;

/**
 * Tracks the canary's measurements that one slot has not confirmed yet. A measurement times how
 * long the slot takes to confirm a WAL position. To get that position, the canary either notes the
 * current end of the WAL, or writes a logical decoding message and uses the message's LSN.
 *
 * <p>In this class, a measurement is called a <i>message</i>, even if the canary has written
 * nothing. A message consists of the WAL position and the time at which the measurement started.
 * Not thread-safe.
 */
final class Pending {

  /**
   * The maximum number of pending messages. It bounds memory use while nothing is confirmed. At the
   * limit, a new message replaces the most recent one. The queue thus keeps the oldest messages and
   * the newest message, which are enough to measure the slot's delay.
   */
  private static final int MOST = 100;

  private final Deque<Message> messages = new ArrayDeque<>();
  private @Nullable Duration confirmedAfter;

  private record Message(Lsn position, Instant written) {}

  void add(Lsn position, Instant written) {
    if (messages.size() == MOST) {
      messages.removeLast();
    }
    messages.addLast(new Message(position, written));
  }

  /**
   * Removes the messages up to the slot's confirmed LSN, and records how long the newest of them
   * took to be confirmed. The duration is an upper bound, because it is measured to {@code seen},
   * the time of the poll that noticed the confirmation.
   */
  void confirm(Lsn confirmed, Instant seen) {
    Message newest = null;
    while (!messages.isEmpty() && messages.getFirst().position().compareTo(confirmed) <= 0) {
      newest = messages.removeFirst();
    }
    if (newest != null) {
      confirmedAfter = age(newest.written(), seen);
    }
  }

  /**
   * Drops the messages whose position is beyond {@code head}, the current end of the WAL. Such
   * messages must have been written to another server.
   */
  void dropBeyond(Lsn head) {
    messages.removeIf(message -> message.position().compareTo(head) > 0);
  }

  void drop() {
    messages.clear();
  }

  /**
   * How long the slot took to confirm the newest confirmed message; null if no message has been
   * confirmed yet.
   */
  @Nullable Duration confirmedAfter() {
    return confirmedAfter;
  }

  /** When the oldest unconfirmed message was written; null if there is none. */
  @Nullable Instant oldest() {
    Message oldest = messages.peekFirst();
    return oldest == null ? null : oldest.written();
  }

  /**
   * Returns the time between two instants, or zero if {@code from} is null or the clock was set
   * back.
   */
  static Duration age(@Nullable Instant from, Instant to) {
    return from == null || to.isBefore(from) ? Duration.ZERO : Duration.between(from, to);
  }
}
