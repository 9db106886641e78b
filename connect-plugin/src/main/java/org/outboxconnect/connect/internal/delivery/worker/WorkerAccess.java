package org.outboxconnect.connect.internal.delivery.worker;

import java.util.Map;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a task's producer and metrics in a real Kafka Connect worker.
 *
 * <p>A task must create this object in its constructor. Connect gives a task no access to its
 * producer, but it constructs the task and then the producer on the same thread. This object
 * therefore leaves a {@link ProducerLink.Claim} in a thread-local variable. The next producer that
 * is created on that thread stores its {@link ProducerLink} in the claim, and the task observes the
 * producer through that link.
 */
public final class WorkerAccess {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerAccess.class);

  private final ProducerLink.Claim claim = ProducerLink.claimNext();

  /**
   * Finds the task's producer and metrics, and warns about what the task cannot observe. Call this
   * method when the task starts.
   *
   * @param index the task's index among the connector's tasks
   */
  public ConnectWorker observe(Map<String, String> settings, int index) {
    // Look up the producer's JMX metrics by the client ID that the producer is expected to have:
    // the connector's producer.override.client.id, or else Connect's default ID for this task. If
    // the worker gives all its producers the same ID instead, the lookup finds no metrics. Looking
    // up that shared ID would not help, because its metrics could belong to another task's
    // producer.
    String clientId = ProducerMetrics.clientId(settings, index);
    ProducerLink link = claim.link();
    ConnectWorker worker =
        new ConnectWorker(
            link,
            ProducerMetrics.ofClient(clientId),
            ProducerMetrics.ofBean(
                "kafka.connect:type=task-error-metrics,task=" + index + ",connector=",
                String.valueOf(settings.get("name"))));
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
  public static void probeKafka(SourceTaskContext context) {
    context.offsetStorageReader().offset(Map.of("outbox", "probe"));
  }
}
