package org.outboxconnect.demo;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/** Kills the relay at the right moment, and takes the time until its successor delivers. */
final class Outage {

  private static final Duration LOOK = Duration.ofNanos(500_000);

  private final KillMoment moment;
  private final Counters counters;
  private final Deliveries deliveries;
  private final OrderTopic topic;

  Outage(KillMoment moment, Counters counters, Deliveries deliveries, OrderTopic topic) {
    this.moment = moment;
    this.counters = counters;
    this.deliveries = deliveries;
    this.topic = topic;
  }

  /**
   * Waits for the moment, kills, and returns when the first record of the successor has been read.
   * That is the standby task, or the restarted process.
   *
   * @param isNothingLeft whether the successor has nothing to send, not even a repeat: the dead one
   *     had marked all as published
   * @return from the kill to that record's poll, or to the moment at which nothing was left
   * @throws DemoException if the moment was missed or time ran out
   */
  Duration make(Relay relay, BooleanSupplier isNothingLeft, Deadline deadline) {
    deadline.await("the moment to kill the worker", LOOK, this::isNow);
    long killNanos = System.nanoTime();
    relay.kill();
    // The killed process sends no more, so whatever lies behind this end comes from its successor.
    Map<TopicPartition, Long> end = topic.end();
    deliveries.relayRestarts(end);
    counters.progress().phase("relay killed, waiting for its successor");
    relay.recover(deadline);
    deadline.await(
        "the first record after the kill",
        Duration.ofMillis(20),
        () -> deliveries.afterRestartNanos().isPresent() || isNothingLeft.getAsBoolean());
    long firstNanos = deliveries.afterRestartNanos().orElseGet(System::nanoTime);
    return Duration.ofMillis(TimeUnit.NANOSECONDS.toMillis(firstNanos - killNanos));
  }

  private boolean isNow() {
    Progress progress = counters.progress();
    long committed = progress.committedEvents();
    long consumed = progress.consumedEvents();
    return switch (moment.decide(committed, consumed)) {
      case WAIT -> false;
      case KILL -> true;
      case MISSED ->
          throw new DemoException(
              ("The moment to kill the worker was missed: %d of %d events were consumed before one"
                      + " was found committed but not consumed. This run proves nothing."
                      + " [Hint: run it again, with a higher --rate or more --events]")
                  .formatted(consumed, moment.events()));
    };
  }
}
