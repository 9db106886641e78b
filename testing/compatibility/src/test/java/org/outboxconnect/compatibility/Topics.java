package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Collects the records of all event topics, explicit topics and the quarantine topic. */
final class Topics implements AutoCloseable {

  /** How the name of an explicit topic ends. */
  static final String EXPLICIT = ".records";

  private static final String QUARANTINE = "outbox.quarantine";

  /** Headers of a quarantine record that differ per event, or whose wording may change. */
  private static final Set<String> VARIABLE_HEADERS = Set.of("outbox.lsn", "outbox.reason");

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<UUID, ConsumerRecord<byte[], byte[]>> firstDeliveries = new HashMap<>();
  private final Map<UUID, Set<String>> values = new HashMap<>();
  private final Set<UUID> repeated = new HashSet<>();

  Topics(String bootstrapServers) {
    consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrapServers,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                "50"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer());
  }

  void awaitDelivery(Collection<Event> events) {
    awaitNone(() -> undelivered(events));
  }

  /** Waits for these events, and returns {@link #bytes} of each. */
  List<String> awaitBytes(List<UUID> ids) {
    awaitNone(() -> undeliveredIds(ids));
    return ids.stream().map(this::bytes).toList();
  }

  private static void awaitNone(Supplier<List<?>> undelivered) {
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .pollInSameThread()
        .pollInterval((count, last) -> Duration.ofMillis(Math.min(250, 10L * count)))
        .untilAsserted(() ->
            assertThat(undelivered.get().stream().limit(10))
                .as("undelivered events (first 10)")
                .isEmpty());
  }

  List<Event> undelivered(Collection<Event> events) {
    poll();
    return events.stream().filter(event -> !firstDeliveries.containsKey(event.id())).toList();
  }

  List<UUID> undeliveredIds(List<UUID> ids) {
    poll();
    return ids.stream().filter(id -> !firstDeliveries.containsKey(id)).toList();
  }

  /** Waits until records with this many different values have arrived under the event's ID. */
  void awaitValues(Event event, int count) {
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .pollInSameThread()
        .untilAsserted(() -> {
          poll();
          assertThat(values.get(event.id())).as("values of %s", event).hasSize(count);
        });
  }

  /** Checks that each aggregate's events, which are given in commit order, first arrived so. */
  void assertInOrder(List<Event> events) {
    events.stream()
        .collect(Collectors.groupingBy(event -> event.topic() + " " + event.aggregateId()))
        .forEach((aggregate, own) ->
            assertThat(own.stream().map(this::offset).toList())
                .as("offsets of %s", aggregate)
                .hasSizeGreaterThan(1)
                .isSorted());
  }

  /** Returns those of the events that have arrived more than once. */
  List<Event> repeated(Collection<Event> events) {
    poll();
    return events.stream().filter(event -> repeated.contains(event.id())).toList();
  }

  long offset(Event event) {
    return firstDeliveries.get(event.id()).offset();
  }

  /** The offsets of these delivered records, in the order of the IDs. */
  Map<String, List<Long>> offsetsByKey(List<UUID> ids) {
    return ids.stream()
        .map(firstDeliveries::get)
        .collect(
            Collectors.groupingBy(
                record -> text(record.key()),
                Collectors.mapping(ConsumerRecord::offset, Collectors.toList())));
  }

  String bytes(Event event) {
    return bytes(event.id());
  }

  /** Topic, partition and the bytes of key, value and headers, with the event id masked. */
  private String bytes(UUID id) {
    ConsumerRecord<byte[], byte[]> record = firstDeliveries.get(id);
    List<String> parts =
        new ArrayList<>(
            List.of(
                record.topic() + "-" + record.partition(),
                text(record.key()),
                text(record.value()),
                record.timestamp() == Event.TIMESTAMP ? "the producer's time" : "another time"));
    for (Header header : record.headers()) {
      parts.add(
          header.key()
              + "="
              + (VARIABLE_HEADERS.contains(header.key()) ? "*" : text(header.value())));
    }
    return String.join("\n", parts).replace(id.toString(), "<id>");
  }

  @Override
  public void close() {
    consumer.close();
  }

  private void poll() {
    consumer.assign(
        consumer.listTopics().values().stream()
            .flatMap(List::stream)
            .filter(partition -> idHeader(partition.topic()) != null)
            .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
            .toList());
    if (!consumer.assignment().isEmpty()) {
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
        Header id = record.headers().lastHeader(idHeader(record.topic()));
        assertThat(id).as("id header of a record in %s", record.topic()).isNotNull();
        UUID eventId = UUID.fromString(text(id.value()));
        if (firstDeliveries.putIfAbsent(eventId, record) != null) {
          repeated.add(eventId);
        }
        values.computeIfAbsent(eventId, _ -> new HashSet<>()).add(text(record.value()));
      }
    }
  }

  /** Null for a topic without events. */
  private static String idHeader(String topic) {
    if (topic.endsWith(".events")) {
      return "id";
    } else if (topic.endsWith(EXPLICIT)) {
      return "eventId";
    }
    return topic.equals(QUARANTINE) ? "outbox.id" : null;
  }

  /** One character per byte. */
  private static String text(byte[] bytes) {
    return bytes == null ? "<null>" : new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
