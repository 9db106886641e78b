package org.outboxconnect.simulation;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * A brief refusal of Kafka fails the task, and its restart is impossible for a while. Delivery has
 * to resume within 15 seconds after that, and has to drain the backlog at its usual rate.
 */
final class HinderedRestart implements DelayPhase.Disruption {

  /** What hinders the restart. */
  enum Kind {
    /** The Connector's worker is dead, and another one takes over in the end. */
    LOST_REQUESTS,
    /** An SMT fails in {@code configure}. */
    FAILED_STARTS,
    /** The Connector's worker dies after a start has failed. */
    FAILED_STARTS_THEN_LOST_REQUESTS
  }

  /** The simulated producer sends about 30 events a second. */
  private static final long NANOS_PER_EVENT = TimeUnit.MILLISECONDS.toNanos(30);

  private static final int MAX_BACKLOG = 150;

  private final Kind kind;
  private final int lastSecond;
  private final Schedule schedule;
  private final MemoryBroker broker;
  private final MemoryWorker worker;
  private final String heartbeatTopic;
  private int lostBefore;
  private int failedBefore;
  private boolean isOver;
  private long excusedUntilNanos;
  private int firstWaiting = Integer.MAX_VALUE;

  HinderedRestart(
      Schedule schedule, MemoryBroker broker, MemoryWorker worker, String heartbeatTopic) {
    this.schedule = schedule;
    this.broker = broker;
    this.worker = worker;
    this.heartbeatTopic = heartbeatTopic;
    this.kind = schedule.oneOf(List.of(Kind.values()));
    this.lastSecond = schedule.between(20, 40);
  }

  @Override
  public void begin() {
    schedule.note("begin " + this);
    lostBefore = worker.connector.lostMessages();
    failedBefore = worker.failedStarts();
    broker.set(heartbeatTopic, Access.DENIED);
    if (kind == Kind.LOST_REQUESTS) {
      worker.loseConnector();
    } else {
      worker.failRequestedStarts();
    }
  }

  @Override
  public void proceed(int seconds) {
    if (isOver) {
      return;
    }
    if (worker.isFailed()) {
      broker.repairTopics();
    }
    if (kind == Kind.FAILED_STARTS_THEN_LOST_REQUESTS && worker.failedStarts() > failedBefore) {
      worker.loseConnector();
    }
    if (seconds >= lastSecond) {
      isOver = true;
      excusedUntilNanos = schedule.nanos() + TimeUnit.SECONDS.toNanos(15);
      worker.repairRestarts();
    }
  }

  @Override
  public boolean excuses(Event event) {
    if (!isOver) {
      return true;
    }
    firstWaiting = Math.min(firstWaiting, event.number());
    long ahead = Math.min(event.number() - firstWaiting, MAX_BACKLOG);
    return schedule.nanos() < excusedUntilNanos + ahead * NANOS_PER_EVENT;
  }

  @Override
  public void end() {
    Ledger.require(
        (kind == Kind.LOST_REQUESTS || worker.failedStarts() > failedBefore)
            && (kind == Kind.FAILED_STARTS || worker.connector.lostMessages() > lostBefore),
        "No restart has met %s",
        this);
  }

  @Override
  public String toString() {
    return "the fault %s of %d seconds".formatted(kind, lastSecond);
  }
}
