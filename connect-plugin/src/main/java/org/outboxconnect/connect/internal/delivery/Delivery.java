package org.outboxconnect.connect.internal.delivery;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task's {@link SendGate}, {@link StallWatch} and {@link Feedback}, and the errors that name
 * event and topic.
 */
public final class Delivery implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);

  /** Connect waits 5 seconds for a task to stop. */
  private static final long OUTCOME_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** A restart takes up to 10 seconds. A later one is the operator's. */
  private static final long FAILURE_MILLIS = 20_000;

  private static final long REPORT_SECONDS = 2;

  private static final String OUTAGE_HINT =
      "The event is not the cause. [Hint: check the producer's ACLs and credentials, and the brokers; then restart the task if it is still failed]";

  private final EventInspector inspector;
  private final Feedback reports;
  private final Set<String> quarantineTopics;
  private final ConnectWorker worker;
  private final boolean hasInterceptor;
  private final RestartRequest previous;
  private final ProducerMetrics producer;
  private final @Nullable ProducerLink link;
  private final TaskRestarts restarts;
  private final SendGate gate;
  private final ChainFailures chain;
  private final @Nullable TopicWatch topics;
  private final @Nullable Culprits culprits;
  private final ScheduledExecutorService threads;
  private volatile @Nullable StallWatch stallWatch;

  /**
   * Starts watching for stalls. Call it on the task's thread.
   *
   * @throws ConnectException if the previous task found that a topic is missing
   */
  public Delivery(
      Map<String, String> settings,
      int task,
      SourceTaskContext context,
      ProducerLink.Claim claim,
      EventInspector inspector,
      Feedback reports) {
    this.inspector = inspector;
    this.reports = reports;
    this.quarantineTopics = quarantineTopics(settings);
    this.previous = RestartRequest.parse(settings.get(RestartRequest.KEY));
    ConnectorModel connector = new ConnectorModel(settings);
    if (previous.isRecent(Reason.MISSING_TOPIC, System.currentTimeMillis(), FAILURE_MILLIS)
        && (!connector.parks() || previous.topicList().contains(connector.heartbeatTopic()))) {
      throw new ConnectException(
          "Cannot send to %s [%s]: it does not exist, and neither Connect nor the broker creates it. [Hint: create the topic, then POST /connectors/%s/restart?includeTasks=true]"
              .formatted(
                  previous.topics().contains(",") ? "one of the topics" : "topic",
                  previous.topics(),
                  settings.get("name")));
    }
    this.worker = new ConnectWorker(claim.link(), settings, task);
    this.link = worker.link;
    this.producer = worker.metrics;
    this.restarts = new TaskRestarts(previous, reports, link);
    this.hasInterceptor = connector.hasOutboxInterceptor();
    if (!worker.hadMetrics) {
      LOG.warn(
          "Producer [{}] has no JMX metrics of its own, so the task detects stalls later, mistakes a quota's long pause for one, and may not count a refused event as a publish error. [Hint: add org.apache.kafka.common.metrics.JmxReporter to the worker's producer.metric.reporters, and do not set its producer.client.id]",
          worker.clientId);
    }
    if (!worker.countsSkipped) {
      LOG.warn(
          "The worker has no JMX metrics, so the task mistakes an event that Connect skips after an exception for a filtered one. [Hint: add org.apache.kafka.common.metrics.JmxReporter to the worker's metric.reporters]");
    }
    // With this boundary, Connect reports outcomes only once per interval.
    boolean enabled =
        !settings.getOrDefault("transaction.boundary", "").strip().equalsIgnoreCase("interval");
    this.gate = new SendGate(inspector, previous.windows(), quarantineTopics, enabled);
    this.chain = new ChainFailures(connector, inspector, previous, reports, restarts);
    gate.isolate(chain.suspects());
    this.topics =
        link == null || connector.onViolation().equals("fail")
            ? null
            : new TopicWatch(
                link,
                link.topics()::facts,
                Ticker.SYSTEM,
                connector.isPredictable(),
                gate::forgetAcceptedSize);
    this.culprits =
        link != null && topics != null && connector.parks()
            ? new Culprits(gate, inspector, link, topics, connector.heartbeatTopic())
                .after(previous, System.currentTimeMillis())
            : null;
    ExistingTopics.setForThread(topics != null ? topics : link == null ? null : link.topics());
    this.threads =
        Executors.newScheduledThreadPool(
            5, // all but the stall watch block during an outage
            Daemons.named("outbox-stall-watch-" + settings.get("name")));
    WriterTrace.start();
    watch(context);
  }

  private static Set<String> quarantineTopics(Map<String, String> settings) {
    Set<String> topics = new HashSet<>(Set.of("outbox.quarantine"));
    settings.forEach(
        (key, value) -> {
          if (key.endsWith(".quarantine.topic") && value != null) {
            topics.add(value.strip());
          }
        });
    return topics;
  }

  private void watch(SourceTaskContext context) {
    StallWatch watch =
        new StallWatch(
            gate,
            inspector,
            producer,
            previous,
            () -> CompletableFuture.runAsync(() -> ConnectWorker.probeKafka(context), threads),
            worker::isWaitingForTopic,
            restarts::request,
            reports::error);
    stallWatch = watch;
    repeat(1, () -> watch.check(System.currentTimeMillis()));
    repeat(REPORT_SECONDS, reports::write);
    if (topics != null) {
      repeat(TopicWatch.REFRESH_SECONDS, topics::refresh);
    }
    Culprits search = culprits;
    if (search != null) {
      repeat(1, () -> search.ofBlockedTask(worker::isWaitingForTopic).ifPresent(this::restart));
    }
  }

  private void repeat(long seconds, Runnable task) {
    var unused =
        threads.scheduleWithFixedDelay(
            Daemons.repeatable(task), seconds, seconds, TimeUnit.SECONDS);
  }

  /** The queue that the task's records go through. */
  public SendGate gate() {
    return gate;
  }

  /** Null under the policy {@code fail}, and unless the producer has the interceptor. */
  public @Nullable TopicWatch topics() {
    return topics;
  }

  public ChainFailures chain() {
    return chain;
  }

  /** Where the task counts the publish errors that only it can see. */
  public Feedback reports() {
    return reports;
  }

  /**
   * Call it at the start of each poll. If an SMT drops all records of a transaction, Connect
   * reports them only with the next one that contains a record, which may never come.
   *
   * @param commitRecord gets those records now, and has to ignore Connect's late report
   */
  public void reportDropped(Consumer<SourceRecord> commitRecord) {
    WriterTrace.leave(); // an interrupted batch has not
    worker.beginPoll();
    List<SourceRecord> unreported = gate.beginPoll();
    // A task that is paused in a split batch commits before it has sent the rest.
    if (!worker.hasSplitBatch()) {
      unreported.forEach(commitRecord);
    }
  }

  /** Whether to ignore a record without metadata, because it is reported in another way. */
  public boolean isReportedElsewhere(SourceRecord record) {
    return !gate.isInFlight(record) || worker.isSkipping();
  }

  /** Call it from {@code commitRecord} for a record without metadata. */
  public Refusal refusal(SourceRecord record) {
    return worker.refusal(inspector.size(record) <= TopicLimits.SMALL);
  }

  /** Call it from {@code commit}. */
  public void committed() {
    worker.committed(gate);
  }

  /** Call it from {@code commitRecord}. */
  public void settle(SourceRecord record, @Nullable RecordMetadata metadata) {
    if (metadata != null && quarantineTopics.contains(metadata.topic())) {
      reports.quarantined(inspector.table(record));
    }
    if (metadata != null) {
      chain.delivered(record);
    }
    gate.settle(record, metadata);
  }

  /**
   * Returns what {@code poll} is to return for records that the gate has just released.
   *
   * @param onRefusal called on the task's thread if Kafka has refused a record that was sent alone,
   *     for a reason in the record, and Connect is about to fail the task; returns the end of the
   *     error message
   * @param onSkip gets a record that Connect has skipped after an exception, which ends the batch;
   *     it has to settle that record or throw
   */
  public List<SourceRecord> handOver(
      List<SourceRecord> released,
      Function<SourceRecord, String> onRefusal,
      Consumer<SourceRecord> onSkip) {
    if (released.isEmpty()) {
      return released;
    }
    SourceRecord first = released.get(0);
    double errors = gate.alone() == null ? Double.NaN : producer.errors();
    Runnable afterSend =
        () -> {
          if (!Double.isNaN(errors) && wasRefused(errors)) {
            Refusal refusal = link == null ? new Refusal(false) : link.fatal();
            throw new ConnectException(
                "Kafka refused %s: %s. %s"
                    .formatted(
                        inspector.describe(first),
                        refusal.cause(),
                        refusal.isOutage() ? OUTAGE_HINT : onRefusal.apply(first)));
          }
        };
    Predicate<SourceRecord> endsAfter =
        record -> {
          boolean isSkipped = worker.takeSkipped();
          if (isSkipped) {
            onSkip.accept(record);
          }
          return isSkipped;
        };
    Batch next = new Batch(released, endsAfter, afterSend, gate::takeBack);
    worker.follow(next);
    return next;
  }

  /**
   * The producer frees a record's buffer after its callback, so a reported outcome is in by then.
   */
  private boolean wasRefused(double errorsBefore) {
    long deadline = System.nanoTime() + OUTCOME_NANOS;
    try {
      while (!gate.awaitOutcome(2) && System.nanoTime() - deadline < 0) {
        if (producer.isIdle()) {
          return producer.errors() > errorsBefore && gate.alone() != null;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /**
   * Whether to send outboxctl's test event. A topic that the producer cannot write to would hold up
   * every other event, so without proof of that privilege the event is skipped and reported.
   */
  public boolean admitsTestEvent(SourceRecord record) throws InterruptedException {
    // Without the interceptor, outboxctl has checked the broker itself.
    if (link == null ? !hasInterceptor : link.topics().canWrite(inspector.topic(record))) {
      return true;
    }
    String cause =
        "Test event [%s] was skipped, because nothing shows that the worker may write to topic [%s]. Other events are not affected."
            .formatted(inspector.eventId(record), inspector.topic(record));
    LOG.warn(cause);
    reports.error(cause);
    reports.write(); // outboxctl must see this before it sees the next heartbeat
    return false;
  }

  /** How the task asks for a successor. */
  public TaskRestarts restarts() {
    return restarts;
  }

  /**
   * Call it when a task that parks stops, before {@link #close}.
   *
   * @param park gets a record that has failed the task, and the cause
   */
  public void restartIfRecordFailedTask(BiConsumer<SourceRecord, String> park) {
    if (!restarts.isRequested()) {
      chain.checkStoppedTask(worker, gate.alone() != null, park);
    }
    if (!restarts.isRequested() && culprits != null) {
      culprits.ofFailedTask(worker.unfinished(), park).ifPresent(this::restart);
    }

    restarts.requestLaterIfOutageFailedTask();
  }

  private void restart(Culprits.Found found) {
    LOG.warn(
        "Kafka does not accept a record for topic [{}]. Restarting the task, which then holds such events",
        found.topic());
    restarts.request(found.reason(), found.topic());
  }

  @Override
  public void close() {
    threads.shutdownNow();
    ExistingTopics.setForThread(null);
    WriterTrace.stop();
    SourceRecord oldest = gate.oldest();
    if (oldest != null && !restarts.isRequested()) {
      LOG.warn(
          "The task is stopping, and Kafka has not acknowledged {}", inspector.describe(oldest));
    }
    if (!restarts.isRequested()) {
      reportFailure(oldest);
    }
    reports.writeLast();
  }

  /** Connect stops a failed task like any other, so the failure has to be inferred. */
  private void reportFailure(@Nullable SourceRecord oldest) {
    double errors = producer.errors();
    SourceRecord unfinished = worker.unfinished();
    boolean hasErrors = errors > reports.refusals();
    boolean isOutage = hasErrors && link != null && link.refused() == null;
    if (oldest != null && hasErrors && !isOutage) {
      reports.error(
          "Kafka rejected a record, which failed the task. The oldest unacknowledged record is %s%s. The task's status in Kafka Connect has the cause."
              .formatted(
                  inspector.describe(oldest),
                  gate.alone() == null ? ", which need not be the rejected one" : ""));
    } else if (oldest != null && (isOutage || (stallWatch != null && stallWatch.isSlow()))) {
      // A worker that loses its group coordinator stops its tasks before a stall would count.
      reports.error(
          "The task stopped while Kafka was not acknowledging records. Check the brokers and the producer's credentials: a worker that cannot reach Kafka stops its tasks.");
    } else if (unfinished != null && !worker.hasClosedProducer()) {
      reports.error(
          "The task failed at event [%s], in OutboxGuard, another SMT, a converter or the producer. The task's status in Kafka Connect has the cause."
              .formatted(inspector.eventId(unfinished)));
    }
  }
}
