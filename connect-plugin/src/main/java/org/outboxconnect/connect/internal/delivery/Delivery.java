package org.outboxconnect.connect.internal.delivery;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.gate.Neighbours;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Policy;
import org.outboxconnect.connect.internal.delivery.policy.Verdict;
import org.outboxconnect.connect.internal.delivery.trial.ChainInput;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.connect.internal.delivery.trial.ProbedEvents;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.WriterTrace;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.tracing.JavaAgent;
import org.outboxconnect.contract.internal.tracing.Scope;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers a relay's records to Kafka through Connect. The task forwards four of Connect's calls to
 * this class: {@link #poll}, {@link #commitRecord}, {@link #commit} and {@link #stop}. This class
 * calls the {@link EventSource} to get records and to report their outcomes. The records wait in
 * the <i>gate</i>, the {@link SendGate}, until Connect may send them.
 *
 * <p>If a task fails or gets stuck, it can ask its connector for a restart, and pass its findings
 * on to the new task in a {@link History}. The comments below use these terms:
 *
 * <ul>
 *   <li>A <i>suspect</i> is an event at which an earlier task has failed. The new task may let
 *       events of other aggregates go first. Once it has sent the suspect, it sends nothing else
 *       until the suspect's outcome is known. If the suspect fails again, the task can therefore
 *       park it before a later event of the same aggregate has reached Kafka.
 *   <li>A topic is <i>held</i> while all its events have to wait, for example because the topic
 *       does not exist.
 *   <li>To <i>probe</i> an event is to pass it through separate instances of the SMTs and
 *       converters as a trial, without sending it; see {@link ChainProbe}.
 * </ul>
 */
public final class Delivery {

  private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);
  private static final long REPORT_SECONDS = 2;

  /**
   * How long a new task relies on an earlier task's finding that a topic is missing, or that the
   * topic has refused a record. If the finding is older, the new task sends to that topic as usual.
   */
  private static final long RECENT_MILLIS = 120_000;

  private final ConnectorModel connector;
  private final EventInspector inspector;
  private final EventSource source;
  private final Surroundings outside;
  private final ConnectWorker worker;
  private final @Nullable String heartbeatTopic;
  private final Set<String> quarantineTopics;

  /**
   * Whether the task recovers from a failure by parking the event or holding its topic. It is false
   * if the connector is configured to let the task fail instead.
   */
  private final boolean resumes;

  private final Deliveries deliveries = new Deliveries();
  private final Linger linger = new Linger(Duration.ofMillis(10));
  private final Supervisor supervisor;
  private final SendGate gate;
  private final TopicWatch topics;
  private final StallMeter stalls;
  private final ChainInput input;
  private final ProbedEvents probed;
  private final Sending sending;

  /**
   * Creates the delivery, and starts watching for records that Kafka does not acknowledge for a
   * long time.
   *
   * @throws ConnectException if the previous task was blocked by a missing topic, and this task is
   *     unable to hold that topic. The missing topic would block this task too
   */
  Delivery(
      ConnectorModel connector,
      EventInspector inspector,
      EventSource source,
      Surroundings outside) {
    this.connector = connector;
    this.inspector = inspector;
    this.source = source;
    this.outside = outside;
    this.worker = outside.worker();
    this.heartbeatTopic = source.resends() ? null : connector.heartbeatTopic();
    this.quarantineTopics = quarantineTopics(connector);
    this.resumes = source.resends() ? has("errors.tolerance", "all") : connector.parks();
    this.supervisor =
        new Supervisor(
            connector, new Policy(resumes && worker.link != null, heartbeatTopic), outside);
    // With transaction.boundary=interval, Connect reports the outcomes of records only once per
    // interval, so the gate cannot wait for individual outcomes.
    boolean tracksOutcomes = !has("transaction.boundary", "interval");
    History history = supervisor.history();
    this.gate =
        new SendGate(
            inspector,
            new Neighbours(heartbeatTopic, knowsTopics()),
            history.windows(),
            quarantineTopics,
            tracksOutcomes,
            outside.ticker());
    this.topics = new TopicWatch(connector, outside, history, deliveries, gate::forgetAcceptedSize);
    this.stalls = new StallMeter(gate, inspector, topics, outside);
    this.input = new ChainInput(!connector.hasOnlyKnownSmts());
    this.probed = new ProbedEvents(resumes ? history : History.NONE, inspector);
    this.sending =
        new Sending(gate, inspector, source, supervisor, deliveries, input, probed, outside);
    apply(history);
    outside.timers().repeat(1, () -> supervisor.watch(stalls.measure()));
    outside.timers().repeat(TopicWatch.REFRESH_SECONDS, topics::refresh);
    outside.timers().repeat(REPORT_SECONDS, outside.feedback()::write);
  }

  /**
   * Whether the task can predict each record's final topic before the SMTs have run. For a CDC task
   * with {@code on.violation=park}, the result is always true, whichever SMTs the connector has.
   * Such a task does not tolerate a wrong prediction: it fails if an SMT chooses another topic.
   */
  boolean knowsTopics() {
    return source.resends()
        ? connector.transforms().isEmpty()
        : connector.parks() || connector.hasOnlyKnownSmts();
  }

  private boolean has(String key, String value) {
    return connector.setting(key, "").strip().equalsIgnoreCase(value);
  }

  private static Set<String> quarantineTopics(ConnectorModel connector) {
    Set<String> topics = new HashSet<>(Set.of("outbox.quarantine"));
    connector
        .settings()
        .forEach((key, value) -> {
          if (key.endsWith(".quarantine.topic") && value != null) {
            topics.add(value.strip());
          }
        });
    return topics;
  }

  private void apply(History history) {
    long recently = outside.ticker().epochMillis() - RECENT_MILLIS;
    // Send each suspect and each probed event alone: no later event follows until its outcome is
    // known. If the event then has to be parked, no later event has reached Kafka before it.
    gate.isolate(
        record -> isSuspect(record) || probed.contains(record),
        history.topicsWith(History.Fault.REFUSING, recently));
    topics.notCreated(history.topicsWith(History.Fault.MISSING, recently));
    if (resumes && !source.resends()) {
      gate.assumeNothing(topics);
    }
  }

  private boolean isSuspect(SourceRecord record) {
    var suspects = supervisor.history().suspects();
    return !suspects.isEmpty() && suspects.contains(inspector.nameOf(record));
  }

  /** The queue that the task's records go through. */
  public SendGate gate() {
    return gate;
  }

  /**
   * Returns the {@link TopicWatch}, which asks Kafka about the state of the task's topics. The
   * result is empty unless the producer has {@code OutboxInterceptor}.
   */
  public Optional<TopicWatch> topics() {
    return worker.link == null ? Optional.empty() : Optional.of(topics);
  }

  /**
   * Returns the {@link Feedback} through which the task tells operators about errors in publishing.
   * Only the task can see those errors.
   */
  public Feedback reports() {
    return outside.feedback();
  }

  /**
   * Whether it is too early to send this event, because it is a suspect and this task has not
   * delivered any event yet. If the suspect failed again at this point, the task could not tell
   * whether the suspect is at fault, or whether every event would fail. The caller should therefore
   * send another event first.
   */
  public boolean isPremature(SourceRecord record) {
    return isSuspect(record)
        && Policy.isPremature(inspector.nameOf(record), supervisor.history(), deliveries.passed());
  }

  /**
   * Probes a parked event in the background. The future completes with false if the event would
   * certainly fail in an SMT or a converter again.
   */
  public CompletableFuture<Boolean> probe(SourceRecord record) {
    if (!source.resends()) {
      probed.add(record);
    }
    return outside.chain().mayPass(record);
  }

  /**
   * Whether the connector has an SMT other than those of Outbox Connect and Debezium's {@code
   * EventRouter}. Such an SMT may change or drop an event.
   */
  public boolean hasForeignSmts() {
    return !connector.hasOnlyKnownSmts();
  }

  /**
   * Treats this event as if it had been probed. Call this method for an event that the SMTs may
   * have seen in an earlier task.
   *
   * <p>An event that an SMT drops is normally meant to be filtered out. But an SMT that removes
   * duplicates may drop an undelivered event only because it has seen that event before, in a probe
   * or in an earlier task. So if an SMT drops a probed event, the CDC task parks the event; see
   * {@link ProbedEvents}.
   */
  public void noteProbed(SourceRecord record) {
    probed.add(record);
  }

  /**
   * Tells the polling relay whether it can send to a topic, and which of the topic's partitions are
   * unavailable.
   */
  public TopicAccess accessTo(String topic) {
    return resumes && mayBeHeld(topic) ? topics.access(topic) : TopicAccess.UNKNOWN;
  }

  /**
   * Whether this topic may have to be held. If so, the task asks Kafka about the topic's state
   * before it sends to the topic. The task always asks about a topic that an earlier task has
   * decided to hold (see {@link History.Note#holdsTopic}).
   *
   * <p>If the connector has SMTs, the task asks only about those topics. An SMT may change a
   * record's topic, so any other topic that a record names before the SMTs may never be written to.
   *
   * <p>If the connector has no SMTs, the task asks about all topics in two cases:
   *
   * <ul>
   *   <li>An earlier task has decided to hold some topic. The {@link History} has room for only a
   *       limited number of topics, so other topics with the same fault may be missing from it.
   *   <li>The task uses Kafka transactions. A record that gets stuck cannot be taken out of its
   *       transaction again, not even by a restart, so the task has to find the fault before it
   *       sends.
   * </ul>
   */
  private boolean mayBeHeld(String topic) {
    Map<String, History.Note> notes = supervisor.history().topics();
    History.Note note = notes.get(topic);
    boolean asksAboutAll =
        worker.usesTransactions() || notes.values().stream().anyMatch(History.Note::holdsTopic);
    return (note != null && note.holdsTopic())
        || (asksAboutAll && connector.transforms().isEmpty());
  }

  /**
   * Whether to send a test event, which {@code outboxctl} writes to check that events reach Kafka.
   * A test event for a topic that the producer cannot write to would block every other event. So
   * unless the task knows that the producer may write to that topic, the test event is skipped and
   * reported as an error.
   */
  public boolean admitsTestEvent(SourceRecord record) throws InterruptedException {
    // The task can check the topic only through the producer's OutboxInterceptor. If the
    // connector's settings do not list that interceptor, outboxctl has made its own check with the
    // broker, so the task admits the event unchecked.
    if (worker.link == null
        ? !connector.hasOutboxInterceptor()
        : worker.link.topics().canWrite(inspector.topic(record))) {
      return true;
    }
    String cause =
        "Test event [%s] was skipped, because nothing shows that the worker may write to topic [%s]. Other events are not affected."
            .formatted(inspector.eventId(record), inspector.topic(record));
    LOG.warn(cause);
    reports().error(cause);
    // Write the error at once, because outboxctl must see it before it sees the next heartbeat.
    reports().write();
    return false;
  }

  /** The records that Connect is to send next, which may be none. */
  @SuppressWarnings("try") // The resource is never referenced, because it only has to be closed.
  public List<SourceRecord> poll() throws InterruptedException {
    // Connect can interrupt its work on a batch after a retriable error. The trace context of the
    // event that Connect handled last is then still current on this thread, so end that context.
    WriterTrace.leave();
    try (Scope untraced = JavaAgent.untraced()) {
      List<SourceRecord> records = nextRecords();
      linger.polled(records.size());
      return records;
    }
  }

  private List<SourceRecord> nextRecords() throws InterruptedException {
    worker.pollBegins();
    // Connect normally reports a record that an SMT has dropped by calling commitRecord. But if an
    // SMT drops all records of a Kafka transaction, Connect reports them only with the next
    // transaction that contains a record, which may never come. So this method calls commitRecord
    // itself, for the records that are still in flight although their transaction has ended.
    List<SourceRecord> dropped = gate.beginPoll();
    // The list "dropped" can be wrong. Suppose that Connect interrupts a batch after a retriable
    // error, and that the task is then paused. Connect commits the transaction before it has sent
    // the rest of the batch. The unsent records are then in the list, although no SMT has dropped
    // them. So do not call commitRecord after an interrupted batch.
    if (!worker.hasSplitBatch()) {
      dropped.forEach(record -> commitRecord(record, null));
    }
    worker.forgetBatch();
    return source.fillGate() ? sending.handOver(gate.release()) : List.of();
  }

  /**
   * Records the outcome of a record that Connect is done with. A record that has reached the
   * producer counts as in flight until this method is called for it.
   *
   * @param metadata null if Kafka has refused the record, or an SMT has dropped it
   */
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    if (metadata != null) {
      acknowledged(record, metadata);
      sending.settle(record, metadata, null);
    } else if (gate.isInFlight(record)) {
      // Only a record that is still in flight is handled here. If a record is not in flight, an SMT
      // has dropped it, and nextRecords has already reported that.
      sending.unsent(record);
    } else {
      return;
    }
    linger.reported();
  }

  private void acknowledged(SourceRecord record, RecordMetadata metadata) {
    if (quarantineTopics.contains(metadata.topic())) {
      reports().quarantined(inspector.table(record));
    }
    if (heartbeatTopic != null && heartbeatTopic.equals(record.topic())) {
      deliveries.heartbeatAcknowledged();
      return;
    }
    deliveries.eventAcknowledged(metadata.topic(), metadata.partition());
    topics.watch(metadata.topic());
    probed.remove(record);
    if (deliveries.hasSkipped()) {
      deliveries.forgetSkipped(inspector.topic(record));
    }
    if (supervisor.history().awaitsDelivery()) {
      supervisor.delivered(inspector.nameOf(record));
    }
  }

  /** Notes that Connect has stored offsets, or committed a transaction. */
  public void commit() {
    if (worker.isTaskThread()) {
      gate.endTransaction();
    }
  }

  /**
   * Finds out whether the task is stopping because it has failed. If so, this method can park the
   * failed event, request a restart or report the error. It also stops the background checks. Call
   * it before closing the {@link EventSource}, which may still have to park an event.
   */
  public void stop() {
    TaskEnd end = new TaskEnd(connector, gate, inspector, topics, outside);
    try {
      if (resumes && !supervisor.hasGivenUp()) {
        input.restore();
        resumeAfter(end.find(sending, deliveries.passed(), source));
      }
    } finally {
      outside.chain().close();
      outside.timers().close();
    }
    if (!supervisor.hasGivenUp()) {
      SourceRecord oldest = gate.oldest();
      if (oldest != null) {
        LOG.warn(
            "The task is stopping, and Kafka has not acknowledged {}", inspector.describe(oldest));
      }
      end.describeFailure(stalls.isSlow()).ifPresent(reports()::error);
    }
    reports().writeLast();
  }

  private void resumeAfter(TaskEnd.Cause cause) {
    Verdict verdict = supervisor.decide(cause.observation());
    SourceRecord record = cause.record();
    try {
      if (verdict.action() == Verdict.Action.PARK && record != null) {
        park(record, cause.observation());
      }
    } finally {
      supervisor.restartIfDue(verdict);
    }
  }

  private void park(SourceRecord record, Observation observation) {
    if (observation instanceof Observation.FailedAtEvent failed) {
      source.park(record, failed.diagnosis().cause(), true);
    } else if (observation instanceof Observation.RecordRefused refused) {
      source.park(record, refused.cause(), false);
    } else if (observation instanceof Observation.DroppedAfterProbe) {
      source.parkDropped(record);
    }
  }

  /**
   * Whether the task has asked its connector to restart it, and expects no further acknowledgments
   * from its producer.
   */
  public boolean hasGivenUp() {
    return supervisor.hasGivenUp();
  }

  /** Whether the task's producer is known to use Kafka transactions. */
  public boolean usesTransactions() {
    return worker.usesTransactions();
  }

  /** Whether the task has asked its connector for a restart, or will after a delay. */
  public boolean hasRequestedRestart() {
    return supervisor.hasRequestedRestart();
  }
}
