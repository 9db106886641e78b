package org.outboxconnect.monitor.internal.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the canary messages that have not arrived in Kafka yet, and the latency of the newest
 * message that has arrived.
 *
 * <p>The monitor's canary measures how long a slot takes to confirm a WAL position. The canary can
 * also write a <i>canary message</i> to the WAL, to measure how long the delivery to Kafka takes. A
 * canary message is a logical decoding message with a unique text.
 */
final class Expected {

  /**
   * The maximum number of expected messages. It bounds memory use, and the number of texts that are
   * searched for in each Kafka record.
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
      // Drop the oldest message to make space. The field "oldest" keeps its value, so waiting()
      // still includes the dropped message when it reports how long messages have been waiting.
      messages.removeFirst();
    }
    messages.addLast(new Message(text, written));
  }

  /**
   * Searches the value of a Kafka record for the text of each expected message. If it finds one,
   * this method records that message's latency, and stops expecting that message and all messages
   * that were written before it.
   */
  synchronized void see(byte[] record, Instant now) {
    Optional<Message> found =
        messages.stream().filter(message -> Token.isIn(record, message.text())).findFirst();
    if (found.isPresent()) {
      newest = Pending.age(found.get().written(), now);
      messages.removeIf(message -> !message.written().isAfter(found.get().written()));
      oldest = messages.isEmpty() ? null : messages.getFirst().written();
    }
  }

  /**
   * Drops all expected messages. It is called when the monitor's Kafka consumer has connected. The
   * messages may have arrived while that consumer was not reading the topic, and would then wrongly
   * appear to be still waiting.
   */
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
