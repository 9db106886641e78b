package org.outboxconnect.simulation;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.simulation.MemoryBroker.Stall;

/** One partition accepts no record, which may delay only the events of that partition. */
final class StalledPartition implements DelayPhase.Disruption {

  /** Fewer records than the writers produce for one partition while the fault lasts. */
  private static final int SMALL_BUFFER = 16;

  /** Which partitions stall. */
  enum Kind {
    /** Kafka reports an event's partition as unavailable, so a task that parks can hold it. */
    OFFLINE,
    /** Only the worker cannot reach the leader of an event's partition. */
    UNREACHABLE,
    HEARTBEATS,
    OFFLINE_AND_HEARTBEATS
  }

  private final Kind kind;
  private final Schedule schedule;
  private final MemoryBroker broker;
  private final MemoryWorker worker;
  private final TopicPartition ofEvents;
  private final TopicPartition ofHeartbeats;
  private int restartsBefore;

  StalledPartition(
      Schedule schedule, MemoryBroker broker, MemoryWorker worker, String heartbeatTopic) {
    this.schedule = schedule;
    this.broker = broker;
    this.worker = worker;
    this.kind = schedule.oneOf(kinds(broker, worker));
    this.ofEvents =
        broker.partitionOf(
            schedule.oneOf(Writers.AGGREGATE_TYPES), schedule.oneOf(DelayPhase.KEYS));
    this.ofHeartbeats = new TopicPartition(heartbeatTopic, 0);
  }

  /** Without both the limits and its metrics, a task must take a stall for endless splitting. */
  private static List<Kind> kinds(MemoryBroker broker, MemoryWorker worker) {
    boolean canRuleOutSplitting = worker.hasMetrics || !broker.hidesMinInSync;
    return canRuleOutSplitting ? List.of(Kind.values()) : List.of(Kind.HEARTBEATS);
  }

  @Override
  public void begin() {
    schedule.note("begin " + this);
    restartsBefore = worker.requestedRestarts();
    if (kind == Kind.HEARTBEATS || kind == Kind.OFFLINE_AND_HEARTBEATS) {
      broker.stall(ofHeartbeats, schedule.oneOf(List.of(Stall.values())));
    }
    if (kind != Kind.HEARTBEATS) {
      broker.stall(ofEvents, kind == Kind.UNREACHABLE ? Stall.UNREACHABLE : Stall.OFFLINE);
    }
    if (isHeld() && !broker.hidesMinInSync && !broker.changesKeys) {
      worker.limitBuffer(SMALL_BUFFER);
    }
  }

  private boolean isHeld() {
    return worker.parks() && (kind == Kind.OFFLINE || kind == Kind.OFFLINE_AND_HEARTBEATS);
  }

  @Override
  public boolean excuses(Event event) {
    if (kind == Kind.HEARTBEATS) {
      return false;
    }
    if (isHeld() && broker.changesKeys) {
      return true; // a wrongly predicted partition costs time
    }
    // A task that does not park knows no limits, so it waits for the outcome of a large event.
    boolean isGateClosed = !worker.parks() && broker.revealsLimits();
    return isGateClosed
        || broker.partitionOf(event.aggregateType(), event.aggregateId()).equals(ofEvents);
  }

  @Override
  public void end() {
    int restarts = worker.requestedRestarts() - restartsBefore;
    // A second restart restores the metrics, or corrects a wrong prediction.
    Ledger.require(
        restarts <= (isHeld() ? 3 : 0),
        "The task has restarted %d times beside %s",
        restarts,
        this);
    worker.limitBuffer(Integer.MAX_VALUE);
    broker.repairTopics();
  }

  @Override
  public String toString() {
    return "the stall %s of %s".formatted(kind, kind == Kind.HEARTBEATS ? ofHeartbeats : ofEvents);
  }
}
