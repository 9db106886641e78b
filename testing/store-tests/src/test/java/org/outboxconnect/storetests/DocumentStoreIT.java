package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.ParkedEvents;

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
    assertThat(store.outbox().status().waiting()).isEqualTo(2);
  }

  /** The CRC-32 of "a" is 0xE8B7BE43, and that of "b" 0x71BEEFF9. */
  @Test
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

  private Map<String, Object> item(
      String aggregateId, Number sequence, Integer bucket, Object payload) {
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

  @Test
  @Tag("ci")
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
  @Tag("ci")
  void should_be_installed_watched_and_removed_by_the_tools_with_its_archive_in_lib(
      @TempDir Path folder) throws Exception {
    Tools tools = new Tools(store, folder);
    tools.outboxctl(0, "install --inbox --yes");
    assertThat(tools.outboxctl(0, "install --print-sql")).contains("pending", " need ");
    assertThat(store.outbox().installation()).isEmpty();
    store.write(List.of(received.event("a")));

    assertThat(tools.outboxctl(0, "config render"))
        .doesNotContain("database.user", "database.password");
    assertThat(tools.monitor())
        .contains("outbox")
        .doesNotContain("Cannot", "Exception", "SLF4J", "INFO");
    assertThat(tools.outboxctl(1, "uninstall --yes")).contains("--discard-undelivered");
    tools.outboxctl(0, "uninstall --yes --discard-undelivered");
    assertThat(store.admin().outboxes()).isEmpty();
    tools.removeVendorJars();
    assertThat(tools.outboxctl(2, "status")).contains("all jars").doesNotContain("\tat ");
    assertThatIllegalStateException()
        .isThrownBy(() -> relay().start())
        .withMessageContaining("outboxctl install");
  }
}
