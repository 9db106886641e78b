package org.outboxconnect.connect.internal.delivery;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a task's {@link Delivery}, which takes the task's records to Kafka, to a real Kafka
 * Connect worker.
 *
 * <p>A task must create this object in its constructor. Connect gives a task no access to its
 * producer, but it constructs the task and then the producer on the same thread. This object
 * therefore leaves a {@link ProducerLink.Claim} in a thread-local variable. The next producer that
 * is created on that thread stores its {@link ProducerLink} in the claim, and the task observes the
 * producer through that link.
 */
public final class WorkerSetup {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerSetup.class);

  private final ProducerLink.Claim claim = ProducerLink.claimNext();

  /**
   * What the worker has given the task: its settings, its index and its context.
   *
   * @param index the task's index among the connector's tasks
   */
  public record Task(Map<String, String> settings, int index, SourceTaskContext context) {}

  /**
   * Creates and starts the task's {@link Delivery}. Call this method on the task's thread, because
   * it also sets the thread-local state that the SMTs and the converter use on that thread.
   */
  public Delivery start(
      Task task, EventInspector inspector, EventSource source, Feedback feedback) {
    ConnectorModel connector = new ConnectorModel(task.settings);
    ProducerLink link = claim.link();
    Threads threads = new Threads(connector.setting("name", ""));
    Delivery delivery =
        new Delivery(
            connector,
            inspector,
            source,
            new Surroundings(
                observe(task),
                topics -> link == null ? Map.of() : link.topics().facts(topics),
                () -> CompletableFuture.runAsync(() -> probeKafka(task.context), threads.watchers),
                new ChainCopies(connector, threads.probes),
                feedback,
                Ticker.SYSTEM,
                threads));
    if (link == null) {
      ExistingTopics.setForThread(null);
    } else {
      boolean predicts = !connector.onViolation().equals("fail");
      ExistingTopics.setForThread(predicts ? delivery.topics().orElseThrow() : link.topics());
    }
    WriterTrace.start();
    return delivery;
  }

  private ConnectWorker observe(Task task) {
    // Look up the producer's JMX metrics by the client ID that the producer is expected to have:
    // the connector's producer.override.client.id, or else Connect's default ID for this task. If
    // the worker gives all its producers the same ID instead, the lookup finds no metrics. Looking
    // up that shared ID would not help, because its metrics could belong to another task's
    // producer.
    String clientId = ProducerMetrics.clientId(task.settings, task.index);
    ProducerLink link = claim.link();
    ConnectWorker worker =
        new ConnectWorker(
            link,
            ProducerMetrics.ofClient(clientId),
            ProducerMetrics.ofBean(
                "kafka.connect:type=task-error-metrics,task=" + task.index + ",connector=",
                String.valueOf(task.settings.get("name"))));
    if (!worker.hadMetrics) {
      LOG.warn(
          "Producer [{}] has no JMX metrics of its own, so the task detects stalls later, mistakes a quota's long pause for one, and may not count a refused event as a publish error. [Hint: add org.apache.kafka.common.metrics.JmxReporter to the worker's producer.metric.reporters, and do not set its producer.client.id]",
          link == null ? clientId : link.clientId());
    }
    if (!worker.countsSkipped) {
      LOG.warn(
          "The worker has no JMX metrics, so the task mistakes an event that Connect skips after an exception for a filtered one. [Hint: add org.apache.kafka.common.metrics.JmxReporter to the worker's metric.reporters]");
    }
    if (worker.producerLimits().expiresRecords()) {
      LOG.warn(
          "Producer [{}] has delivery.timeout.ms={}. A record that expires can be overtaken by later events of its aggregate, so the task restarts when a record has waited for half of that time, which delays all topics. [Hint: remove that setting from the connector, or override the worker's with producer.override.delivery.timeout.ms=2147483647]",
          clientId,
          worker.producerLimits().deliveryTimeoutMillis());
    }
    return worker;
  }

  /**
   * Tests whether Kafka is reachable, and returns once the brokers have answered. The test looks up
   * a dummy source offset. That lookup needs the brokers, because Connect reads its offsets topic
   * to the end before it answers.
   */
  private static void probeKafka(SourceTaskContext context) {
    context.offsetStorageReader().offset(Map.of("outbox", "probe"));
  }

  /** The background threads of a task. Each thread starts only when it is first needed. */
  private static final class Threads implements Surroundings.Timers {
    final ScheduledExecutorService watchers;
    final ExecutorService probes;

    Threads(String connector) {
      // Use four threads, because each of four jobs can block during an outage. One job is
      // probeKafka. Delivery schedules the other three, which watch for stuck records, ask Kafka
      // about the topics, and report errors.
      watchers =
          Executors.newScheduledThreadPool(4, Daemons.named("outbox-stall-watch-" + connector));
      probes = Executors.newSingleThreadExecutor(Daemons.named("outbox-probes-" + connector));
    }

    @Override
    public void repeat(long seconds, Runnable work) {
      var unused =
          watchers.scheduleWithFixedDelay(
              Daemons.repeatable(work), seconds, seconds, TimeUnit.SECONDS);
    }

    @Override
    public void once(long afterSeconds, Runnable work) {
      CompletableFuture.delayedExecutor(afterSeconds, TimeUnit.SECONDS).execute(work);
    }

    @Override
    public void close() {
      watchers.shutdownNow();
      probes.shutdownNow();
      ExistingTopics.setForThread(null);
      WriterTrace.stop();
    }
  }
}
