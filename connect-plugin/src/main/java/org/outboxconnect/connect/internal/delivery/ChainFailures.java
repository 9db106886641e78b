package org.outboxconnect.connect.internal.delivery;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.Diagnosis.Scope;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Refusal.Consequence;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Acts on a failure in a task's SMTs, converters or producer. Connect either fails the task, or
 * skips the record if {@code errors.tolerance} is {@code all}, as it is under polling.
 */
public final class ChainFailures {

  private static final Logger LOG = LoggerFactory.getLogger(ChainFailures.class);

  /** So many skipped events in a row suspend a topic, which could otherwise fill the engine. */
  private static final int MAX_IN_A_ROW = 100;

  /** So few can be a brief fault of a service, so they get all their attempts. */
  private static final int FEW_IN_A_ROW = 10;

  private static final int PROBES_PER_EVENT = 3;
  private static final int MAX_REMEMBERED = 10_000;
  private static final int SUSPECT_EVENT_SECONDS = 5;
  private static final int SUSPECT_TOPIC_SECONDS = 60;

  private final ConnectorModel connector;
  private final EventInspector inspector;
  private final Suspects suspects;
  private final Feedback reports;
  private final TaskRestarts restarts;
  private final Map<String, Set<String>> skippedInARow = new ConcurrentHashMap<>();
  private final Map<String, Integer> outageProbes = new HashMap<>();
  private final long startNanos = System.nanoTime();
  private @Nullable SourceRecord deliveredBeforeLastSkip;

  ChainFailures(
      ConnectorModel connector,
      EventInspector inspector,
      RestartRequest previous,
      Feedback reports,
      TaskRestarts restarts) {
    String heartbeats = connector.isPolling() ? null : connector.heartbeatTopic();
    this.connector = connector;
    this.inspector = inspector;
    this.suspects = new Suspects(inspector, heartbeats, previous, System.currentTimeMillis());
    this.reports = reports;
    this.restarts = restarts;
  }

  public Suspects suspects() {
    return suspects;
  }

  /** Any thread may call it. */
  void delivered(SourceRecord record) {
    suspects.delivered(record);
    if (!skippedInARow.isEmpty()) {
      skippedInARow.remove(inspector.topic(record));
    }
  }

  /** What the polling engine is to do with a record that Connect has skipped. */
  public Refusal skipped(SourceRecord record) {
    Diagnosis diagnosis = diagnose(record);
    return Refusal.inChain(diagnosis.cause(), consequenceOf(record, diagnosis.scope()));
  }

  @SuppressWarnings("ReferenceEquality") // two records can be equal
  private Consequence consequenceOf(SourceRecord record, Scope scope) {
    boolean othersPass = suspects.lastDelivered() != deliveredBeforeLastSkip;
    deliveredBeforeLastSkip = suspects.lastDelivered();
    Set<String> inARow =
        skippedInARow.computeIfAbsent(inspector.topic(record), topic -> new HashSet<>());
    boolean isFirstInRow = inARow.add(inspector.eventId(record));
    if (inARow.size() > MAX_IN_A_ROW) {
      inARow.clear();
      return Consequence.SUSPEND_TOPIC;
    }
    return switch (scope) {
      case OUTAGE -> duringOutage(inspector.eventId(record), isFirstInRow);
      case EVENT -> inARow.size() > FEW_IN_A_ROW ? Consequence.PARK : Consequence.COUNT_ATTEMPT;
      case UNKNOWN -> othersPass ? Consequence.COUNT_ATTEMPT : Consequence.RETRY;
    };
  }

  /** One event can look like an outage, so the others of its topic have to get a turn. */
  private Consequence duringOutage(String eventId, boolean hasTopicDelivered) {
    if (outageProbes.size() > MAX_REMEMBERED) {
      outageProbes.clear();
    }
    if (outageProbes.merge(eventId, 1, Integer::sum) <= PROBES_PER_EVENT) {
      return Consequence.SUSPEND_TOPIC;
    }
    return hasTopicDelivered ? Consequence.COUNT_ATTEMPT : Consequence.RETRY;
  }

  /**
   * What the polling engine is to do with a record, instead of letting it fail this task too soon.
   */
  public Optional<Refusal> postponed(SourceRecord record) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
    if (seconds < SUSPECT_TOPIC_SECONDS && suspects.containsTopicOf(record)) {
      return Optional.of(Refusal.inChain(Diagnosis.UNKNOWN.cause(), Consequence.SUSPEND_TOPIC));
    } else if (seconds < SUSPECT_EVENT_SECONDS && suspects.isPremature(record)) {
      return Optional.of(Refusal.inChain(Diagnosis.UNKNOWN.cause(), Consequence.RETRY));
    }
    return Optional.empty();
  }

  /** If a record has failed the task, parks it if it is at fault, and asks for a successor. */
  void checkStoppedTask(
      ConnectWorker worker, boolean isAlone, BiConsumer<SourceRecord, String> park) {
    SourceRecord record = worker.failedInChain();
    ProducerLink link = worker.link;
    if (record == null || link == null) {
      return;
    }
    Exception ofProducer = link.ownFailure();
    Diagnosis diagnosis =
        ofProducer == null
            ? diagnose(record)
            : new Diagnosis(Diagnosis.nameOf(ofProducer), Scope.UNKNOWN);
    // Connect also fails at a record whose topic it cannot describe or create.
    boolean isUnexplained = diagnosis.equals(Diagnosis.UNKNOWN) && !worker.hasFatalChainError();
    if (isUnexplained
        && Set.of(Access.DENIED, Access.MISSING).contains(link.ask(inspector.topic(record)))) {
      return;
    }
    Suspects.Verdict verdict = suspects.failed(record, isAlone, diagnosis.scope());
    if (verdict.parks()) {
      park.accept(record, diagnosis.cause());
    } else {
      String cause =
          diagnosis.describe(
                  suspects.isHeartbeat(record) ? "a heartbeat" : inspector.describe(record))
              + "  An event is retried, and parked only if others pass. The worker's log has the exception.";
      LOG.warn("{} Restarting the task in {} seconds", cause, verdict.backoffSeconds());
      reports.error(cause);
    }
    restarts.requestAfter(verdict.backoffSeconds(), Reason.FAILED, verdict.note());
  }

  private Diagnosis diagnose(SourceRecord record) {
    return ChainCopy.diagnose(connector, inspector, record, suspects.lastDelivered());
  }
}
