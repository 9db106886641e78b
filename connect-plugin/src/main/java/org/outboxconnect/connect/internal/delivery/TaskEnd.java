package org.outboxconnect.connect.internal.delivery;

import java.util.Optional;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.policy.Diagnosis;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Passed;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * Infers why a task is stopping, because Connect stops a failed task in the same way as a healthy
 * task, without giving a reason.
 */
record TaskEnd(
    ConnectorModel connector,
    SendGate gate,
    EventInspector inspector,
    TopicWatch topics,
    Surroundings outside) {

  /**
   * What has caused the task to fail.
   *
   * @param observation what the task has seen of the failure
   * @param record the record at which the task has failed; null if no particular record is known to
   *     be involved
   */
  record Cause(Observation observation, @Nullable SourceRecord record) {
    static final Cause NONE = new Cause(Observation.NOTHING, null);
  }

  /**
   * Finds the cause of the task's end. This method can block, because it asks Kafka about topics,
   * and passes the failed record through a second instance of the SMTs and converters to see how
   * the record fails.
   */
  Cause find(Sending sending, Passed passed, EventSource source) {
    ConnectWorker worker = outside.worker();
    ProducerLink link = worker.link;
    ProducerLink.Refused refused = link == null ? sending.refusedAlone() : link.refused();
    SourceRecord dropped = sending.droppedAfterProbe();
    SourceRecord unfinished = worker.unfinished();
    if (dropped != null) {
      return new Cause(new Observation.DroppedAfterProbe(inspector.nameOf(dropped)), dropped);
    } else if (refused != null) {
      return ofRefusal(refused);
    } else if (link == null) {
      return Cause.NONE;
    } else if (link.hasFailedInOutage() || hasFailedToCommit()) {
      return new Cause(new Observation.Outage(), null);
    }
    Exception ofProducer = link.ownFailure();
    if (unfinished == null
        || worker.hasClosedProducer()
        || (link.hasFailed() && ofProducer == null)) {
      return Cause.NONE;
    }
    Diagnosis diagnosis =
        ofProducer == null
            ? outside.chain().diagnose(unfinished)
            : Diagnosis.of(ofProducer, Diagnosis.Kind.NOT_REPEATED);
    return new Cause(atRecord(unfinished, diagnosis, passed, source), unfinished);
  }

  /**
   * Whether the task has failed to commit a Kafka transaction. An exactly-once worker commits all
   * sent records before it stops a healthy task. So if records are still in flight when the task
   * stops, the commit has failed.
   */
  private boolean hasFailedToCommit() {
    ConnectWorker worker = outside.worker();
    return worker.usesTransactions()
        && gate.oldest() != null
        && !gate.hasTransactionEnded()
        && worker.unfinished() == null
        && !worker.hasClosedProducer();
  }

  private Cause ofRefusal(ProducerLink.Refused refused) {
    if (refused.refusal().isOutage()) {
      boolean isRecognizable =
          gate.sent().stream()
              .anyMatch(sent -> inspector.topic(sent.record()).equals(refused.topic()));
      return new Cause(
          ofTopic(refused.topic(), isRecognizable).orElseGet(Observation.Outage::new), null);
    }
    SourceRecord alone = gate.aloneIn(refused.topic());
    return new Cause(
        new Observation.RecordRefused(refused.topic(), refused.refusal().cause(), alone != null),
        alone);
  }

  private Observation atRecord(
      SourceRecord record, Diagnosis diagnosis, Passed passed, EventSource source) {
    // The failure need not come from an SMT or a converter: Connect also fails at a record whose
    // topic it cannot describe or create. So if nothing points to the SMTs and converters, check
    // the topic.
    boolean isInChain = outside.worker().hasFatalChainError() || outside.worker().isSkipping();
    if (diagnosis.equals(Diagnosis.UNKNOWN) && !isInChain) {
      // If the topic is missing or the producer may not write to it, the restarted task can
      // postpone that topic's events and send the others. To do so, the task must know each event's
      // topic before the SMTs run, and isRecognizable says whether it does. An SMT could change the
      // topic, so a polling task (resends() is true) knows the topic only if there are no SMTs. A
      // CDC task knows the topic even with SMTs, because it relies on a rule: if the connector
      // parks events, no SMT may change an event's topic. The CDC task fails if an SMT breaks that
      // rule.
      boolean isRecognizable = !source.resends() || connector.transforms().isEmpty();
      Optional<Observation> ofTopic = ofTopic(inspector.topic(record), isRecognizable);
      if (ofTopic.isPresent()) {
        return ofTopic.get();
      }
    }
    if (!source.resends() && connector.heartbeatTopic().equals(record.topic())) {
      return new Observation.FailedAtHeartbeat(diagnosis);
    }
    return new Observation.FailedAtEvent(
        inspector.nameOf(record),
        diagnosis,
        gate.isFirstAmongRelated(record),
        passed,
        source.parkingOf(record));
  }

  private Optional<Observation> ofTopic(String topic, boolean isRecognizable) {
    Access access = topics.ask(topic).access();
    return access == Access.DENIED || access == Access.MISSING
        ? Optional.of(
            new Observation.TopicRefused(topic, access, topics.hasExisted(topic), isRecognizable))
        : Optional.empty();
  }

  /**
   * Returns the error message to report for a task that is stopping without having requested a
   * restart. The result is empty if there is no sign of a failure or of a slow record.
   *
   * @param isSlow whether a record is slow, which means that it has waited for Kafka for several
   *     seconds
   */
  @SuppressWarnings(
      "ReferenceEquality") // Compared by identity, because two distinct records can be equal.
  Optional<String> describeFailure(boolean isSlow) {
    ConnectWorker worker = outside.worker();
    SourceRecord oldest = gate.oldest();
    SourceRecord unfinished = worker.unfinished();
    boolean hasErrors = worker.metrics.errors() > outside.feedback().refusals();
    boolean isOutage = hasErrors && worker.link != null && worker.link.refused() == null;
    if (oldest != null && hasErrors && !isOutage) {
      return Optional.of(
          "Kafka rejected a record, which failed the task. The oldest unacknowledged record is %s%s. The task's status in Kafka Connect has the cause."
              .formatted(
                  inspector.describe(oldest),
                  gate.alone() != oldest ? ", which need not be the rejected one" : ""));
    } else if (oldest != null && (isOutage || isSlow)) {
      // Report even a short wait, because an outage of Kafka could otherwise go unreported. A
      // running task reports a publish error only after a record has waited a long time for Kafka's
      // acknowledgement. But in an outage, the worker loses its group coordinator, and stops the
      // task before that time has passed.
      return Optional.of(
          "The task stopped while Kafka was not acknowledging records. Check the brokers and the producer's credentials: a worker that cannot reach Kafka stops its tasks.");
    } else if (unfinished != null && !worker.hasClosedProducer()) {
      return Optional.of(
          "The task failed at event [%s], in OutboxGuard, another SMT, a converter or the producer. The task's status in Kafka Connect has the cause."
              .formatted(inspector.eventId(unfinished)));
    }
    return Optional.empty();
  }
}
