package org.outboxconnect.relay.internal.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;

/**
 * Passes the outcome of each message, an acknowledgement or a refusal, from the producer's thread
 * to the thread of the {@link Engine}, which polls the outbox. The relay creates a new engine
 * whenever it reconnects to the database. Each engine has its own queue, so an outcome that arrives
 * after its engine was closed does not mark any event as published.
 */
public final class Outcomes {

  /** Identifies a message in flight, without keeping its payload. */
  public record Receipt(Event event, String topic, Outcomes outcomes) {

    /**
     * Reports the message's outcome. Call it once, on any thread.
     *
     * @param refusal null if Kafka has acknowledged the message
     */
    public void settle(@Nullable Refusal refusal) {
      outcomes.queue.add(new Outcome(event, topic, refusal));
    }
  }

  record Outcome(Event event, String topic, @Nullable Refusal refusal) {}

  private final BlockingQueue<Outcome> queue = new LinkedBlockingQueue<>();

  /** Takes the acknowledged events up to the first refusal, which stays in the queue. */
  List<Event> takeUntilRefusal() {
    List<Event> taken = new ArrayList<>();
    for (Outcome next = queue.peek(); next != null && next.refusal() == null; next = queue.peek()) {
      taken.add(queue.remove().event());
    }
    return taken;
  }

  /** Takes all outcomes that have arrived, after waiting up to {@code maxMillis} for the first. */
  List<Outcome> take(long maxMillis) throws InterruptedException {
    List<Outcome> taken = new ArrayList<>();
    Outcome first = maxMillis > 0 ? queue.poll(maxMillis, TimeUnit.MILLISECONDS) : queue.poll();
    if (first != null) {
      taken.add(first);
      queue.drainTo(taken);
    }
    return taken;
  }
}
