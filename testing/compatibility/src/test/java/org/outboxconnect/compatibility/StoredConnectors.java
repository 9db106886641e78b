package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * What a worker reads from its config topic after a restart: the connectors, their target states,
 * and the task configurations that the former plugin generated. Copying them to the worker of
 * another plugin replaces the plugin without starting a JVM.
 */
record StoredConnectors(Map<String, String> records) {

  /** Of the connectors whose names begin with {@code prefix}. */
  static StoredConnectors read(Worker worker, String prefix) {
    TopicPartition partition = new TopicPartition(worker.configTopic(), 0);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", Servers.kafka(), "auto.offset.reset", "earliest");
    Map<String, String> records = new LinkedHashMap<>(); // the latest value of each key
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      await("the end of " + partition)
          .atMost(UpgradeIT.TIMEOUT)
          .pollInSameThread()
          .until(() -> {
            consumer
                .poll(Duration.ofMillis(100))
                .forEach(each -> records.put(each.key(), each.value()));
            return consumer.position(partition) >= end;
          });
    }
    records.keySet().removeIf(key -> !key.contains("-" + prefix));
    assertThat(records.keySet()).anyMatch(key -> key.startsWith("task-"));
    return new StoredConnectors(records);
  }

  /** Takes the upgrade step for the SMT OutboxMessage, whose alias in the presets is "message". */
  StoredConnectors withoutOutboxMessage() {
    Map<String, String> edited = new LinkedHashMap<>(records);
    edited.replaceAll((key, json) ->
        json == null
            ? null
            : json.replace("\"transforms\":\"message,", "\"transforms\":\"")
                .replaceAll(",\"transforms\\.message\\.type\":\"[\\w.]+\"", ""));
    return new StoredConnectors(edited);
  }

  /** In one batch, and target states first, or the worker would start a stopped connector. */
  void writeTo(Worker worker) throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", Servers.kafka(), "linger.ms", 60_000, "batch.size", 1_000_000);
    List<String> keys = new ArrayList<>(records.keySet());
    keys.sort(Comparator.comparing(key -> !key.startsWith("target-state-")));
    List<Future<?>> sent = new ArrayList<>();
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (String key : keys) {
        sent.add(producer.send(new ProducerRecord<>(worker.configTopic(), key, records.get(key))));
      }
    }
    for (Future<?> each : sent) {
      each.get();
    }
  }
}
