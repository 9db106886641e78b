package org.outboxconnect.connect;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/** A task in the hands of a test, which decides what becomes of each record. */
final class DrivenTask implements AutoCloseable {

  private static final Duration GENEROUS = Duration.ofSeconds(30);

  private final Metrics worker = new Metrics();
  private final PollingOutboxTask task;
  private final Set<SourceRecord> onTheirWay = Collections.newSetFromMap(new IdentityHashMap<>());

  DrivenTask(Map<String, String> settings) {
    this(settings, 0, 1);
  }

  DrivenTask(Map<String, String> settings, int index, int count) {
    this(new PollingOutboxTask(), settings, index, count);
  }

  DrivenTask(PollingOutboxTask task, Map<String, String> settings, int index, int count) {
    this.task = task;
    PollingOutboxSource connector = new PollingOutboxSource();
    connector.start(settings);
    Map<String, String> own = connector.taskConfigs(count).get(index);
    task.initialize(new Context(own, new PluginMetricsImpl(worker, Map.of("task", "0"))));
    task.start(own);
  }

  /** What a worker gives to a task, with Kafka's own metrics. */
  private record Context(Map<String, String> configs, PluginMetrics pluginMetrics)
      implements SourceTaskContext {
    @Override
    public OffsetStorageReader offsetStorageReader() {
      throw new UnsupportedOperationException("The table knows what is published");
    }
  }

  /** What the worker's metrics say now. */
  long count(String name) {
    return worker.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals(name))
        .mapToLong(metric -> (Long) metric.metricValue())
        .findFirst()
        .orElseThrow();
  }

  /** What one call gives. */
  List<SourceRecord> poll() throws InterruptedException {
    List<SourceRecord> records = task.poll();
    if (records == null) {
      return List.of();
    }
    onTheirWay.addAll(records);
    return records;
  }

  /** Polls until so many have come. */
  List<SourceRecord> await(int count) throws InterruptedException {
    List<SourceRecord> records = new ArrayList<>();
    long end = System.nanoTime() + GENEROUS.toNanos();
    while (records.size() < count) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError(
            "Expected %d records, found %s".formatted(count, payloads(records)));
      }
      records.addAll(poll());
    }
    return records;
  }

  /** Polls until nothing has come in as many calls. */
  List<SourceRecord> rest(int calls) throws InterruptedException {
    List<SourceRecord> records = new ArrayList<>();
    for (int quiet = 0; quiet < calls; ) {
      List<SourceRecord> more = poll();
      records.addAll(more);
      quiet = more.isEmpty() ? quiet + 1 : 0;
    }
    return records;
  }

  void acknowledge(List<SourceRecord> records) {
    RecordMetadata metadata = new RecordMetadata(new TopicPartition("any", 0), 0, 0, 0, 0, 0);
    records.forEach(record -> settle(record, metadata));
  }

  void refuse(List<SourceRecord> records) {
    records.forEach(record -> settle(record, null));
  }

  private void settle(SourceRecord record, @Nullable RecordMetadata metadata) {
    onTheirWay.remove(record);
    task.commitRecord(record, metadata);
  }

  static List<String> payloads(List<SourceRecord> records) {
    return records.stream().map(record -> String.valueOf(record.value())).toList();
  }

  /** What has not been sent fails when Connect closes the producer. */
  @Override
  public void close() {
    refuse(List.copyOf(onTheirWay));
    task.stop();
    worker.close();
  }
}
