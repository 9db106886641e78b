package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.outboxconnect.connect.OutboxInterceptor;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;

/** Runs the task as a worker does, on the test's thread, with the offset in a field. */
public final class DrivenCdcTask implements AutoCloseable, SourceTaskContext, OffsetStorageReader {

  static final Duration TIMEOUT = Duration.ofSeconds(60);

  public final List<SourceRecord> events = new ArrayList<>();
  final List<Integer> payloads = new ArrayList<>();
  int heartbeats;
  private volatile boolean isClosing;
  volatile Map<String, Object> storedOffset;

  /** Whether the worker reports the offsets that it has stored. */
  boolean confirms = true;

  /** The topic that acknowledges a record, or null while the record stays in {@link #held}. */
  Function<SourceRecord, String> topics = SourceRecord::topic;

  final List<SourceRecord> held = new ArrayList<>();

  /** Thrown by the next read of the stored offset. */
  final AtomicReference<RuntimeException> offsetFailure = new AtomicReference<>();

  private final Metrics metrics = new Metrics();
  private final Map<String, String> settings;
  private final CdcTask task = new CdcTask();
  private final boolean isTransactional;

  public DrivenCdcTask(Map<String, String> settings) {
    this(settings, null);
  }

  DrivenCdcTask(Map<String, String> settings, Map<String, ?> offset) {
    this(settings, offset, "required".equals(settings.get("exactly.once.support")));
  }

  /**
   * @param isTransactional whether the worker has exactly-once turned on
   */
  DrivenCdcTask(Map<String, String> settings, Map<String, ?> offset, boolean isTransactional) {
    this.settings = settings;
    this.storedOffset = offset == null ? null : new HashMap<>(offset);
    this.isTransactional = isTransactional;
    if (settings.containsKey("producer.override.interceptor.classes")) {
      new OutboxInterceptor() // as the task's producer would
          .configure(isTransactional ? Map.of("transactional.id", "task") : Map.of());
    }
    task.initialize(this);
    task.start(settings);
  }

  static List<Integer> range(int first, int last) {
    return IntStream.rangeClosed(first, last).boxed().toList();
  }

  /** Returns all payloads so far, once there are this many and a later heartbeat has arrived. */
  public List<Integer> await(int count) throws Exception {
    pollUntil(() -> payloads.size() >= count);
    int before = heartbeats;
    pollUntil(() -> heartbeats > before);
    return payloads;
  }

  void pollUntil(Callable<Boolean> condition) throws Exception {
    pollUntil(TIMEOUT, condition);
  }

  void pollUntil(Duration timeout, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.call()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("Timed out with the payloads " + payloads);
      }
      poll();
    }
  }

  private void poll() throws InterruptedException {
    List<SourceRecord> records = task.poll();
    for (SourceRecord record : records) {
      collect(record);
      acknowledge(record);
      storedOffset = new HashMap<>(record.sourceOffset());
    }
    if (confirms && (isTransactional || !records.isEmpty())) {
      commit();
    }
  }

  /** Only an exactly-once worker does this on the task's thread. */
  private void commit() {
    CompletableFuture.runAsync(
            task::commit, isTransactional ? Runnable::run : ForkJoinPool.commonPool())
        .join();
  }

  /**
   * Ends the task like a killed worker. Kafka has the given number of further events and their
   * offset, but the task never learns of the last poll's outcome, and cannot settle any more rows.
   */
  void killAfter(int count, CdcDatabase database) throws Exception {
    int total = events.size() + count;
    long deadline = System.nanoTime() + TIMEOUT.toNanos();

    while (events.size() < total) {
      assertThat(deadline - System.nanoTime()).as("the time left after %s", payloads).isPositive();
      List<SourceRecord> records = List.copyOf(task.poll());
      for (SourceRecord record : records) {
        if (events.size() < total) {
          collect(record);
          storedOffset = new HashMap<>(record.sourceOffset());
        }
      }
      if (events.size() < total) {
        records.forEach(this::acknowledge);
        commit();
      }
    }
    database.disconnectRelay();
    close();
  }

  /** Whether an event is Debezium's own record, and not one that was built from its row. */
  static boolean isStreamed(SourceRecord event) {
    return ChangeInspector.field(ChangeInspector.field(event.value(), "source"), "lsn") != null;
  }

  long eventsFromTable() {
    return events.stream().filter(event -> !isStreamed(event)).count();
  }

  void acknowledge(SourceRecord record) {
    String topic = topics.apply(record);
    if (topic == null) {
      held.add(record);
    } else {
      task.commitRecord(record, new RecordMetadata(new TopicPartition(topic, 0), 0, 0, 0, 0, 0));
    }
  }

  private void collect(SourceRecord record) {
    if (record.topic().startsWith("__debezium-heartbeat.")) {
      heartbeats++;
      return;
    }
    events.add(record);
    String payload =
        String.valueOf(
            ChangeInspector.field(ChangeInspector.field(record.value(), "after"), "payload"));
    payloads.add(payload.matches("\\d+") ? Integer.parseInt(payload) : payload.length());
  }

  long count(String name) {
    return metrics.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals(name))
        .mapToLong(metric -> (Long) metric.metricValue())
        .findFirst()
        .orElseThrow();
  }

  @Override
  public Map<String, String> configs() {
    return settings;
  }

  @Override
  public OffsetStorageReader offsetStorageReader() {
    return this;
  }

  @Override
  public PluginMetrics pluginMetrics() {
    return new PluginMetricsImpl(metrics, Map.of("task", "0"));
  }

  @Override
  public <T> Map<String, Object> offset(Map<String, T> partition) {
    RuntimeException failure = offsetFailure.getAndSet(null);
    if (failure != null) {
      throw failure;
    }
    return isClosing && !confirms ? null : storedOffset;
  }

  @Override
  public <T> Map<Map<String, T>, Map<String, Object>> offsets(
      Collection<Map<String, T>> partitions) {
    throw new UnsupportedOperationException("The task has one partition");
  }

  @Override
  public void close() {
    if (!isClosing) {
      isClosing = true;
      task.stop();
      metrics.close();
    }
  }
}
