package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.springframework.kafka.listener.MessageListenerContainer;

/** What every document store does beyond the store contract. */
@SuppressWarnings("try")
abstract class DocumentStoreIT<S extends TestStore> {

  @AutoClose final S store;
  @AutoClose final Received received = new Received();

  DocumentStoreIT(S store) {
    this.store = store;
  }

  OutboxRelay.Builder relay() {
    return TestStore.relay(store.url());
  }

  List<String> rules(List<Finding> findings) {
    return findings.stream().map(Finding::rule).toList();
  }

  void awaitNoBacklog() {
    Wait.require("no backlog", TestStore.PATIENCE, () -> store.outbox().status().waiting() == 0);
  }

  @Test
  void should_number_events_in_order_and_once_when_transactions_conflict() throws Exception {
    store.install();
    List<List<OutboxEvent>> transactions =
        Stream.generate(
                () -> List.of(received.event("a"), received.event("a"), received.event("a")))
            .limit(3)
            .toList();
    ExecutorService writers = Executors.newCachedThreadPool();
    for (Future<Object> writer :
        writers.invokeAll(
            transactions.stream()
                .map(events -> Executors.callable(() -> store.write(events)))
                .toList())) {
      writer.get();
    }
    writers.shutdown();
    assertThat(store.outbox().status().waiting()).isEqualTo(9);
    OutboxEvent first = transactions.get(0).get(0);
    assertThat(store.fieldsOf(first)).doesNotContain("expires_at");

    try (OutboxRelay relay = relay().start()) {
      List<UUID> order = received.await(9).get("a");
      transactions.forEach(
          events -> assertThat(order).containsSequence(Received.idsOf(events).get("a")));
      awaitNoBacklog();
    }
    assertThat(store.fieldsOf(first))
        .contains("expires_at", "published_at")
        .doesNotContain("pending");
  }

  @Test
  void should_apply_an_event_once_for_each_consumer() {
    store.install();
    UUID id = UUID.randomUUID();

    assertThat(
            Stream.of("a/b", "a/b", "A/b")
                .map(consumer -> store.consume(consumer, id, received.event("a"))))
        .containsExactly(InboxOutcome.FIRST_TIME, InboxOutcome.DUPLICATE, InboxOutcome.FIRST_TIME);
    UUID copy = Inbox.forConsumer("new").idFor(id, Map.of("outboxReplayFor", "a/b"));
    assertThat(store.consume("new", copy, received.event("a"))).isEqualTo(InboxOutcome.DUPLICATE);
    assertThat(store.outbox().status().waiting()).isEqualTo(2);
  }

  /** The CRC-32 of "a" is 0xE8B7BE43, and that of "b" 0x71BEEFF9. */
  @Test
  @Tag("extended")
  void should_relay_foreign_items_park_invalid_ones_and_find_unindexed_ones() {
    store.install();
    List<String> ids = Stream.generate(() -> UUID.randomUUID().toString()).limit(6).toList();
    store.insert(ids.get(0), item("a", 1.0, 3, "{}"));
    store.insert(ids.get(1), item("a", 2, 3, Map.of()));
    store.insert(ids.get(2), item("a", 3, 3, "{}"));
    store.insert("no-uuid", item("b", 1, 57, "{}"));
    store.insert(ids.get(3), item("c", 1, 0, "{}"));
    store.insert(ids.get(4), item("d", 1, null, "{}"));
    ParkedEvents parked = store.outbox().parked();

    try (OutboxRelay relay = relay().start()) {
      Wait.require(
          "three parked events", TestStore.PATIENCE, () -> parked.list(null, 9).size() == 3);
      assertThat(parked.list(null, 9))
          .extracting(ParkedEvents.Parked::reason)
          .containsExactlyInAnyOrder("invalid-payload", "invalid-id", "invalid-pending");
      assertThat(parked.describe(ids.get(1)).orElseThrow().laterEventsWaiting()).isOne();
      assertThat(parked.list(null, 9))
          .extracting(event -> parked.stored(event.id()).orElseThrow().invalidField())
          .containsExactlyInAnyOrder("payload", "id", "pending");
      assertThat(store.admin().inspect())
          .singleElement()
          .asString()
          .contains("unindexed-events", "no valid pending");
      parked.discard(parked.list(null, 9).stream().map(ParkedEvents.Parked::id).toList());

      assertThat(received.await(2))
          .isEqualTo(
              Map.of("a", List.of(UUID.fromString(ids.get(0)), UUID.fromString(ids.get(2)))));
      awaitNoBacklog();
    }
  }

  Map<String, Object> item(String aggregateId, Number sequence, Integer bucket, Object payload) {
    Map<String, Object> fields =
        new HashMap<>(
            Map.of(
                "aggregate_type",
                received.type,
                "aggregate_id",
                aggregateId,
                "sequence",
                sequence,
                "event_type",
                "Changed",
                "payload",
                payload));
    fields.compute("pending", (name, none) -> bucket);
    return fields;
  }

  /** Seeded. Each event is of its own aggregate. */
  @Test
  @Tag("extended")
  void should_refuse_deliver_or_park_each_event_with_one_wrong_field() {
    store.install();
    Object absent = new Object();
    List<Object> values =
        Arrays.asList(
            null, "", "7", 7, -1, 1.5, 1e30, true, List.of(1), Map.of("a", 1), Instant.EPOCH);
    Random random = new Random(54_321);
    try (OutboxRelay relay = relay().start()) {
      store.write(List.of(received.event("healthy")));
      received.await(1);
      int stored = 0;
      for (String field :
          List.of(
              "id",
              "aggregate_type",
              "aggregate_id",
              "sequence",
              "event_type",
              "payload",
              "headers",
              "pending",
              "created_at",
              "size")) {
        List<Object> chosen = new ArrayList<>(values);
        chosen.removeIf(
            value -> field.equals("aggregate_type") && "7".equals(value)); // a valid one
        Collections.shuffle(chosen, random);
        chosen.set(0, absent);
        for (Object value : chosen.subList(0, 7)) {
          String aggregate = "wrong-" + stored;
          Map<String, Object> event = item(aggregate, 1, StoredForm.bucketOf(aggregate), "{}");
          event.putAll(Map.of("id", UUID.randomUUID().toString(), "created_at", Instant.now()));
          event.put(field, value);
          event.values().remove(absent);
          try {
            store.insert(event, true);
            stored++;
          } catch (RuntimeException refused) {
            // The writer knows.
          }
        }
      }
      OutboxEvent last = received.event("healthy");
      store.write(List.of(last));

      assertThat(stored).isGreaterThan(5);
      Wait.until(Duration.ofSeconds(80), () -> withoutVerdict().size() == foundOnlyByDoctor());
      assertThat(withoutVerdict()).as(relay.health().toString()).hasSize(foundOnlyByDoctor());
      assertThat(received.all()).contains(last.id());
    }
  }

  /** Events without an aggregate ID count as one aggregate, and can wait for a parked one. */
  private List<String> withoutVerdict() {
    List<String> parked =
        store.outbox().parked().list(null, 999).stream().map(ParkedEvents.Parked::id).toList();
    return store
        .events()
        .scan(new OutboxAdmin.Selection(null, null, null, null, null, null))
        .stream()
        .filter(item -> item.isUnpublished() && !parked.contains(item.event().id()))
        .filter(item -> item.event().aggregateId() != null || !item.isHeld())
        .map(item -> item.event().aggregate() + " " + item.invalidField())
        .toList();
  }

  /** How many of those events no relay can find. */
  int foundOnlyByDoctor() {
    return 0;
  }

  @Test
  @Tag("extended")
  void should_find_the_oldest_event_by_an_index() {
    store.install();
    List<String> aggregates = List.of("replayed", "parked", "oldest", "new");
    for (String aggregate : aggregates) {
      Map<String, Object> event =
          item(aggregate, 9 - aggregates.indexOf(aggregate), StoredForm.bucketOf(aggregate), "{}");
      event.put(
          "created_at", Instant.now().minusSeconds(900 - 100L * aggregates.indexOf(aggregate)));
      event.compute("replay", (name, none) -> aggregate.equals("replayed") ? "{}" : null);
      store.insert(UUID.randomUUID().toString(), event);
    }

    Wait.require("all events", TestStore.PATIENCE, () -> store.outbox().status().waiting() == 4);
    assertThat(
            store
                .events()
                .oldest(item -> !"parked".equals(item.event().aggregateId()))
                .orElseThrow()
                .event()
                .aggregateId())
        .isEqualTo("oldest");
  }

  @Test
  @Tag("extended")
  void should_consume_earlier_events_once_and_dead_letter_a_failure_with_the_guides_code()
      throws Exception {
    store.install();
    String topic = received.type + ".in";
    TestStore.broker().createTopic(topic, 1);
    TestStore.broker().createTopic(topic + "-dlt", 1);
    String servers = TestStore.broker().bootstrapServers();
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "without an ID", "{}")).get();
      for (int i = 0; i < 30; i++) {
        var record = new ProducerRecord<>(topic, "o-" + i % 25, "{}");
        record
            .headers()
            .add("eventId", new UUID(1, i % 25).toString().getBytes(StandardCharsets.UTF_8));
        producer.send(record).get();
      }
    }

    MessageListenerContainer container =
        GuideSamples.consume(servers, topic, store.guideListener());
    try (Admin kafka = Admin.create(Map.of("bootstrap.servers", servers))) {
      Wait.require(
          "all offsets",
          TestStore.PATIENCE,
          () -> {
            OffsetAndMetadata committed =
                kafka
                    .listConsumerGroupOffsets("shipping")
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .get(new TopicPartition(topic, 0));
            return committed != null && committed.offset() == 31;
          });
      TopicPartition deadLetters = new TopicPartition(topic + "-dlt", 0);
      assertThat(
              kafka
                  .listOffsets(Map.of(deadLetters, OffsetSpec.latest()))
                  .partitionResult(deadLetters)
                  .get()
                  .offset())
          .isOne();
    } finally {
      container.stop();
    }
    assertThat(store.shipments()).isEqualTo(25);
  }

  @Test
  @Tag("extended")
  void should_keep_order_in_a_backlog_of_several_pages_and_batches() {
    store.install();
    List<OutboxEvent> events =
        IntStream.range(0, 630)
            .mapToObj(number -> received.event(number % 10 == 0 ? "b" : "a"))
            .toList();
    Items.chunks(events, 90).forEach(store::write);

    try (OutboxRelay relay = relay().setting("batch.size", "200").start()) {
      assertThat(received.await(events.size())).isEqualTo(Received.idsOf(events));
    }
  }

  @Test
  @Tag("extended")
  void should_be_installed_watched_and_removed_by_the_tools_with_its_archive_in_lib(
      @TempDir Path folder) throws Exception {
    Tools tools = new Tools(store, folder);
    tools.outboxctl(0, "install --inbox --yes");
    assertThat(inThisJvm(0, "install --print-sql")).contains("pending", " need ");
    assertThat(store.outbox().installation()).isEmpty();
    store.write(List.of(received.event("a")));

    assertThat(inThisJvm(0, "config render")).doesNotContain("database.user", "database.password");
    assertThat(tools.monitor())
        .contains("outbox")
        .doesNotContain("Cannot", "Exception", "SLF4J", "INFO");
    assertThat(inThisJvm(1, "uninstall --yes")).contains("--discard-undelivered");
    inThisJvm(0, "uninstall --yes --discard-undelivered");
    assertThat(store.admin().outboxes()).isEmpty();
    tools.removeVendorJars();
    assertThat(tools.outboxctl(2, "status")).contains("all jars").doesNotContain("\tat ");
    assertThatIllegalStateException()
        .isThrownBy(() -> relay().start())
        .withMessageContaining("outboxctl install");
  }

  /** One command of each tool shows that it finds the archive's jars, and a JVM takes seconds. */
  private String inThisJvm(int exitCode, String command) {
    return AnyStoreOutboxctlIT.run(exitCode, command, store.url()).text();
  }
}
