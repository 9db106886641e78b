package org.outboxconnect.connect.internal.delivery;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.Diagnosis.Scope;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Refusal.Consequence;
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

  private final ConnectorModel connector;
  private final EventInspector inspector;
  private final Suspects suspects;
  private final Feedback reports;
  private final TaskRestarts restarts;
  private final Map<String, Set<String>> skippedInARow = new ConcurrentHashMap<>();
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
    inARow.add(inspector.eventId(record));
    if (inARow.size() > MAX_IN_A_ROW) {
      inARow.clear();
      return Consequence.SUSPEND_TOPIC;
    }
    return switch (scope) {
      case OUTAGE -> Consequence.SUSPEND_TOPIC;
      case EVENT -> Consequence.PARK;
      case UNKNOWN -> othersPass ? Consequence.COUNT_ATTEMPT : Consequence.RETRY;
    };
  }

  /**
   * Parks the record that has failed the task if it is at fault, and asks for a successor.
   *
   * @param ofProducer what the producer has thrown, if the record got that far
   */
  void failedTask(
      SourceRecord record,
      boolean isAlone,
      @Nullable Exception ofProducer,
      BiConsumer<SourceRecord, String> park) {
    Diagnosis diagnosis =
        ofProducer == null
            ? diagnose(record)
            : new Diagnosis(Diagnosis.nameOf(ofProducer), Scope.UNKNOWN);
    Suspects.Verdict verdict = suspects.failed(record, isAlone, diagnosis.scope());
    if (verdict.parks()) {
      park.accept(record, diagnosis.cause());
    } else {
      String cause =
          diagnosis.describe(
                  suspects.isHeartbeat(record) ? "a heartbeat" : inspector.describe(record))
              + " The connector retries, and parks an event only if others pass. The worker's log has the exception.";
      LOG.warn("{} Restarting the task in {} seconds", cause, verdict.backoffSeconds());
      reports.error(cause);
    }
    restarts.requestAfter(verdict.backoffSeconds(), Reason.FAILED, verdict.note());
  }

  private Diagnosis diagnose(SourceRecord record) {
    return ChainCopy.diagnose(connector, inspector, record, suspects.lastDelivered());
  }
}
