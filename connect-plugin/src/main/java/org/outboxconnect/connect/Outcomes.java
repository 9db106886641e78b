package org.outboxconnect.connect;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * What became of the records of one session, from the producer's thread to the task's. A task that
 * has lost its session forgets the queue with it: what comes later marks nothing.
 */
final class Outcomes {

  /**
   * What Connect said of a record.
   *
   * @param published false if Kafka refused it, or a transformation dropped it
   */
  record Outcome(Event event, String topic, boolean published) {}

  private final BlockingQueue<Outcome> queue = new LinkedBlockingQueue<>();

  void add(Event event, String topic, boolean published) {
    queue.add(new Outcome(event, topic, published));
  }

  /** All that have come, after waiting for the first of them if need be. */
  List<Outcome> take(long mostMillis) throws InterruptedException {
    List<Outcome> taken = new ArrayList<>();
    Outcome first = mostMillis > 0 ? queue.poll(mostMillis, TimeUnit.MILLISECONDS) : queue.poll();
    if (first != null) {
      taken.add(first);
      queue.drainTo(taken);
    }
    return taken;
  }
}
