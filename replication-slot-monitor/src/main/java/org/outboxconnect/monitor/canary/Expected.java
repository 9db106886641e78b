package org.outboxconnect.monitor.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the canary messages that have not arrived in Kafka yet, and the latency of the newest
 * message that has arrived.
 */
final class Expected {

  /**
   * The maximum number of expected messages. It bounds memory use and the comparisons per record.
   */
  private static final int MOST = 20;

  private final Deque<Message> messages = new ArrayDeque<>();
  private @Nullable Duration newest;
  private @Nullable Instant oldest;

  private record Message(String text, Instant written) {}

  synchronized void add(String text, Instant written) {
    if (messages.isEmpty()) {
      oldest = written;
    }
    if (messages.size() == MOST) {
      // The field oldest is unchanged, so the dropped message still counts as waiting.
      messages.removeFirst();
    }
    messages.addLast(new Message(text, written));
  }

  /** Matches a record against the expected messages. A match also removes the earlier ones. */
  synchronized void see(byte[] record, Instant now) {
    Optional<Message> found =
        messages.stream().filter(message -> Token.isIn(record, message.text())).findFirst();
    if (found.isPresent()) {
      newest = Pending.age(found.get().written(), now);
      messages.removeIf(message -> !message.written().isAfter(found.get().written()));
      oldest = messages.isEmpty() ? null : messages.getFirst().written();
    }
  }

  /** Drops all expected messages, because they may have arrived unobserved. */
  synchronized void forget() {
    messages.clear();
    oldest = null;
  }

  /** The age of the oldest message that has not arrived; zero if there is none. */
  synchronized Duration waiting(Instant now) {
    return Pending.age(oldest, now);
  }

  synchronized Optional<Duration> newest() {
    return Optional.ofNullable(newest);
  }
}
