package org.outboxconnect.connect.internal.delivery;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.gate.TopicLimits;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;
import org.outboxconnect.connect.internal.delivery.policy.Verdict.Action;
import org.outboxconnect.connect.internal.delivery.trial.ChainInput;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.connect.internal.delivery.trial.ProbedEvents;
import org.outboxconnect.connect.internal.delivery.worker.Batch;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.connect.internal.delivery.worker.TopicCreator;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Refusal.Consequence;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Hands the records of a poll to Connect, and follows each until it has an outcome. Both the CDC
 * relay and the polling relay use this class. The polling relay itself retries a record that has
 * not reached Kafka, but the CDC relay does not (see {@link EventSource#resends}).
 *
 * <p>The records come from a queue, the {@link SendGate}. If a record might fail, the gate sends it
 * <i>alone</i>, which means that no later record follows until the outcome of that record is known.
 *
 * <p>A record is <i>skipped</i> if an SMT or a converter has thrown an exception for it, and
 * Connect has continued without it. A record is <i>dropped</i> if an SMT has filtered it out
 * without an exception.
 *
 * <p>To find out why a record has failed, the task runs the record through a copy of the SMTs and
 * converters, without sending it. Such a trial run is called a <i>probe</i> here (see {@link
 * ChainProbe}). It is unrelated to the CDC relay's probe rows.
 *
 * <p>A probe can have a side effect. Suppose that an SMT removes duplicates, and stores the event's
 * ID during the probe. When the task later sends the event, the SMT finds that ID and drops the
 * event. To keep such an event from being lost, the CDC relay's task stops with an error whenever
 * an SMT drops a record after a probe. The event is then parked.
 */
final class Sending implements Batch.Follower {

  /**
   * How long the task waits for the outcome of a record that was sent alone. The wait has to be
   * short, because Connect waits only 5 seconds for a task to stop.
   */
  private static final long OUTCOME_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final String OUTAGE_HINT =
      "The event is not the cause. [Hint: check the producer's ACLs and credentials, and the brokers; then restart the task if it is still failed]";

  private final SendGate gate;
  private final EventInspector inspector;
  private final EventSource source;
  private final Supervisor supervisor;
  private final Deliveries deliveries;
  private final ConnectWorker worker;
  private final ChainProbe chain;
  private final ChainInput input;
  private final ProbedEvents probed;
  private final Ticker ticker;
  private final long startNanos;

  /**
   * The producer's error count just before a record was sent alone. It is NaN if the last batch did
   * not consist of such a record.
   */
  private double errorsBefore = Double.NaN;

  private volatile ProducerLink.@Nullable Refused refusedAlone;
  private volatile @Nullable SourceRecord droppedAfterProbe;

  Sending(
      SendGate gate,
      EventInspector inspector,
      EventSource source,
      Supervisor supervisor,
      Deliveries deliveries,
      ChainInput input,
      ProbedEvents probed,
      Surroundings outside) {
    this.gate = gate;
    this.inspector = inspector;
    this.source = source;
    this.supervisor = supervisor;
    this.deliveries = deliveries;
    this.worker = outside.worker();
    this.chain = outside.chain();
    this.input = input;
    this.probed = probed;
    this.ticker = outside.ticker();
    this.startNanos = ticker.nanos();
  }

  /**
   * Wraps the records that the gate has just released in a {@link Batch}, which the task's {@code
   * poll} returns to Connect. Returns an empty list if there is nothing to send.
   */
  List<SourceRecord> handOver(List<SourceRecord> released) {
    if (released.isEmpty()) {
      return released;
    }
    SourceRecord alone = gate.alone();
    Action action = alone != null && source.resends() ? beforeSending(alone) : Action.NONE;
    if (alone != null && action != Action.NONE) {
      settle(alone, null, Refusal.inChain(Diagnosis.UNKNOWN.cause(), consequenceOf(action)));
      return List.of();
    }
    errorsBefore = alone == null ? Double.NaN : worker.metrics.errors();
    Batch batch = new Batch(released, this);
    worker.pollEnds(batch);
    return batch;
  }

  /**
   * Asks whether a record of the polling relay has to be delayed instead of sent. The answer comes
   * from {@code Policy}, which has the task's rules for handling failures.
   *
   * <p>A <i>suspect</i> is an event that an earlier task was sending when that task failed. The
   * cause may have been the event, or a general fault of the SMTs or converters. Shortly after a
   * task has started, the policy can delay a suspect, or all events of the suspect's topic, so that
   * other events go first. Their delivery shows that the SMTs and converters work. If the suspect
   * then fails again, the suspect itself is at fault.
   *
   * <p>The gate always releases a suspect alone, so it is enough to call this method for the
   * records that are released alone.
   */
  private Action beforeSending(SourceRecord alone) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(ticker.nanos() - startNanos);
    return supervisor
        .decide(
            new Observation.SuspectIsNext(inspector.nameOf(alone), seconds, deliveries.passed()))
        .action();
  }

  private static Consequence consequenceOf(Action action) {
    return switch (action) {
      case NONE, RETRY -> Consequence.RETRY;
      case RETRY_AND_COUNT -> Consequence.COUNT_ATTEMPT;
      case HOLD_TOPIC -> Consequence.SUSPEND_TOPIC;
      case PARK -> Consequence.PARK;
    };
  }

  @Override
  public void recordBegins(SourceRecord record) {
    input.remember(record);
    worker.recordBegins();
    // The polling relay has validated the event by now. Under CDC, that is up to OutboxGuard.
    if (source.resends()) {
      TopicCreator.createPredicted(record);
    }
  }

  @Override
  public Batch.Next recordEnds(SourceRecord record) {
    worker.recordEnds();
    if (isDroppedAfterProbe(record)) {
      droppedAfterProbe = record;
      // Fail the task instead of continuing. The offset of the next record would let the slot
      // advance past this event, which would lose it.
      throw new ConnectException(
          "An SMT dropped %s, which a probe had passed through the SMTs before. The event is parked, and the connector restarts the task. [Hint: see outboxctl parked list]"
              .formatted(inspector.describe(record)));
    } else if (!worker.isSkipping()) {
      return Batch.Next.CONTINUE;
    } else if (!source.resends()) {
      // Fail the task instead of continuing. The offset of the next record would let the slot
      // advance past this event, which would lose it.
      throw new ConnectException(
          "An SMT or a converter threw a RetriableException for %s, which this version of Connect would drop. The event is not lost. [Hint: set errors.log.enable=true to see the exception; restart the task if it stays failed]"
              .formatted(inspector.describe(record)));
    }
    settle(record, null, afterSkip(record));
    return Batch.Next.END_BATCH;
  }

  private boolean isDroppedAfterProbe(SourceRecord record) {
    return !source.resends() && worker.hasDropped(record) && probed.contains(record);
  }

  /**
   * Returns the record that an SMT has dropped after a probe, which has made the task fail. The
   * result is null if there is no such record.
   */
  @Nullable SourceRecord droppedAfterProbe() {
    return droppedAfterProbe;
  }

  private Refusal afterSkip(SourceRecord record) {
    input.restore();
    if (worker.hasClosedProducer()) {
      return Refusal.CANCELLED;
    }
    Suspects.Event event = inspector.nameOf(record);
    // Normally, run a probe to find out why the record was skipped. But the previous skipped event
    // of this topic may have failed because an SMT or a converter could not reach a service. In
    // that case, reuse the previous diagnosis. A new probe would run into the same network timeout,
    // and the events of all topics would have to wait for that probe.
    Diagnosis diagnosis =
        deliveries.unreachableServiceOf(event.topic()).orElseGet(() -> chain.diagnose(record));
    // If this was an automatic retry of a parked event, park the event again without asking the
    // policy. Parking the event ensures that the retry counts as a failed attempt. The policy would
    // not always count the retry, because the policy's decision depends on whether other events are
    // delivered or skipped.
    if (source.parkingOf(record) == Observation.Parking.REPEATED) {
      return Refusal.inChain(diagnosis.cause(), Consequence.PARK);
    }
    Action action = supervisor.decide(deliveries.addSkipped(event, diagnosis)).action();
    if (action == Action.HOLD_TOPIC) {
      deliveries.beginRow(event.topic());
    }
    return Refusal.inChain(diagnosis.cause(), consequenceOf(action));
  }

  @Override
  public void recordsAreLeft(int count) {
    gate.takeBack(count);
  }

  /**
   * Throws if Kafka has refused the record that was sent alone. The refusal would make Connect fail
   * the task anyway, but without calling {@code poll} again. The end of the batch is therefore the
   * task's only chance to throw an error that names the refused event.
   */
  @Override
  public void batchEnds() {
    SourceRecord alone = gate.alone();
    if (alone == null || Double.isNaN(errorsBefore) || !awaitRefusal()) {
      return;
    }
    Refusal refusal = worker.link == null ? new Refusal(false) : worker.link.fatal();
    refusedAlone = new ProducerLink.Refused(inspector.topic(alone), refusal);
    throw new ConnectException(
        "Kafka refused %s: %s. %s"
            .formatted(
                inspector.describe(alone),
                refusal.cause(),
                refusal.isOutage() ? OUTAGE_HINT : source.remedyAfterRefusal()));
  }

  /**
   * Waits for the outcome of the record that was sent alone, and returns whether Kafka has refused
   * it without Connect reporting that through {@code commitRecord}.
   *
   * <p>Connect reports an outcome from the callback of the send, and the producer frees a record's
   * buffer only after that callback has run. So if the producer's buffer is empty and no outcome
   * has been reported, no report will follow. If the producer's error count has also risen since
   * the record was sent, Kafka has refused the record.
   */
  private boolean awaitRefusal() {
    long deadline = ticker.nanos() + OUTCOME_NANOS;
    try {
      while (!gate.awaitOutcome(ticker.blockFor(2)) && ticker.nanos() - deadline < 0) {
        if (worker.metrics.isIdle()) {
          return worker.metrics.errors() > errorsBefore && gate.alone() != null;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  ProducerLink.@Nullable Refused refusedAlone() {
    return refusedAlone;
  }

  /**
   * Notes that a record in flight has not reached Kafka. Connect reports that outcome by calling
   * {@code commitRecord} without metadata.
   *
   * <p>In two cases, this method does not note the outcome. The outcome of a skipped record is
   * noted later, in {@link #recordEnds}. A record that an SMT has dropped after a probe gets no
   * outcome at all, because the task stops with an error and the event is parked.
   */
  void unsent(SourceRecord record) {
    worker.recordIsUnsent();
    if (!worker.isSkipping() && !isDroppedAfterProbe(record)) {
      boolean isSmall = inspector.size(record) <= TopicLimits.SMALL;
      settle(record, null, source.resends() ? worker.takeRefusal(isSmall) : null);
    }
  }

  void settle(SourceRecord record, @Nullable RecordMetadata metadata, @Nullable Refusal refusal) {
    source.settled(record, metadata, refusal);
    gate.settle(record, metadata);
  }
}
