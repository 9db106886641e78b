package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;

/**
 * Reports the end offsets of partitions to the worker. Not thread-safe.
 *
 * <p>The worker needs these offsets during an outage of a service that the handler calls. During
 * such an outage, a failed record can wait for the service without using up its attempts. The
 * setting {@code maxWait} limits that wait. Suppose that record A has waited for the whole {@code
 * maxWait}, while record B was behind A in the partition. B has then been delayed too, so B must
 * not wait again if it fails later. The partition's end offset during the outage tells the worker
 * which records were delayed like B.
 */
final class LogEnds {

  private static final Logger LOG = System.getLogger(LogEnds.class.getName());
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Settings settings;
  private final Consumer<byte[], byte[]> consumer;
  private final Worker worker;
  private long dueAt = System.nanoTime();

  LogEnds(Settings settings, Consumer<byte[], byte[]> consumer, Worker worker) {
    this.settings = settings;
    this.consumer = consumer;
    this.worker = worker;
  }

  /**
   * Reports the end offsets of the polled partitions, whose positions are given.
   *
   * <p>With the setting {@code parallelKeys}, a partition can stay paused for the whole outage, so
   * no poll reveals its end offset. This method therefore also asks the brokers for the end offsets
   * from time to time.
   */
  void report(Map<TopicPartition, Long> positions) {
    positions.forEach((each, position) ->
        Assignment.ifAssigned(
            each,
            () -> worker.noteLogEnd(each, () -> position + consumer.currentLag(each).orElse(0))));
    Set<TopicPartition> waiting = worker.partitionsWithOutage();
    if (settings.parallelKeys() > 0 && !waiting.isEmpty() && System.nanoTime() - dueAt >= 0) {
      dueAt = System.nanoTime() + INTERVAL.toNanos();
      try {
        consumer
            .endOffsets(waiting, TIMEOUT)
            .forEach((partition, end) -> worker.noteLogEnd(partition, () -> end));
      } catch (RetriableException e) {
        LOG.log(Level.DEBUG, "Cannot read the end offsets: {0}", Failures.describe(e));
      }
    }
  }
}
