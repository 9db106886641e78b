package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Updates;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.Document;
import org.bson.UuidRepresentation;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.mongodb.internal.MongoInboxEntries;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import org.outboxconnect.testing.RequiredTool;

@Tag("ci")
@SuppressWarnings("try")
@RequiredTool("mongod")
class MongoDbIT extends DocumentStoreIT<MongoTestStore> {

  MongoDbIT() {
    super(new MongoTestStore());
  }

  @Test
  @Tag("extended")
  void should_refuse_to_write_without_a_durable_transaction_or_an_installation() {
    try (ClientSession session = MongoTestStore.CLIENT.startSession()) {
      Function<WriteConcern, String> refusal =
          concern -> {
            session.startTransaction(TransactionOptions.builder().writeConcern(concern).build());
            try {
              return Assertions.assertThrows(
                      IllegalStateException.class,
                      () -> store.writer.append(session, received.event("a")))
                  .getMessage();
            } finally {
              session.abortTransaction();
            }
          };
      assertThatIllegalStateException()
          .isThrownBy(() -> store.writer.append(session, received.event("a")))
          .withMessageContaining("no active transaction");
      assertThat(refusal.apply(WriteConcern.W1)).contains("w=majority");
      assertThat(refusal.apply(WriteConcern.MAJORITY)).contains("not installed");
      setDefault(1);
      try {
        assertThat(refusal.apply(null)).contains("w=majority");
      } finally {
        setDefault("majority");
      }
    }
    assertThat(store.database.listCollectionNames()).isEmpty();
  }

  private static void setDefault(Object acknowledgements) {
    MongoTestStore.CLIENT
        .getDatabase("admin")
        .runCommand(
            new Document("setDefaultRWConcern", 1)
                .append("defaultWriteConcern", new Document("w", acknowledgements)));
  }

  @Test
  @Tag("extended")
  void should_name_the_cause_when_no_server_answers() {
    try (StoreAdmin admin =
        StoreAdmin.of(
            new StoreUrl(store.url(FreePorts.next()), null, null), Duration.ofSeconds(1))) {
      assertThatThrownBy(admin::outboxes)
          .hasMessageContaining("in time (Connection refused). [Hint");
    }
  }

  @Test
  @Tag("extended")
  void should_not_put_an_expiry_on_a_collection_of_the_application() {
    store.database.getCollection("inbox").insertOne(new Document("expires_at", Instant.EPOCH));

    assertThatThrownBy(store::install).hasMessageContaining("[inbox] exists");
    assertThat(store.admin().inbox().removal()).isEmpty();
  }

  @Test
  @Tag("extended")
  void should_be_woken_by_the_stream_and_report_when_that_is_invalidated() {
    store.install();
    try (OutboxRelay relay =
        relay()
            .setting("poll.interval.ms", "60000")
            .setting("session.timeout.ms", "5000")
            .start()) {
      store.write(List.of(received.event("a")));
      received.await(1);
      store.write(List.of(received.event("a")));
      Assertions.assertTimeout(Duration.ofSeconds(40), () -> received.await(2));

      store.database.getCollection("outbox").drop();
      store.writer.install();
      Wait.require(
          "the report",
          TestStore.PATIENCE,
          () -> rules(store.admin().check()).contains("change-feed"));
      store.write(List.of(received.event("a")));

      assertThat(received.await(3).get("a")).hasSize(3);
      Wait.require("the recovery", TestStore.PATIENCE, () -> store.admin().check().isEmpty());
    }
  }

  @Test
  @Tag("extended")
  void should_record_its_version_and_keep_events_as_long_as_the_application_says() {
    store.install();
    assertThat(store.database.getCollection("outbox_state").find().map(Document::toJson))
        .anyMatch(each -> each.contains("VERSION"));
    store.writer.keepPublishedEvents(Duration.ofDays(30));
    store.write(List.of(received.event("a")));
    try (OutboxRelay relay = relay().start()) {
      awaitNoBacklog();
    }
    Document event = store.database.getCollection("outbox").find().first();
    assertThat(
            Duration.between(
                event.getDate("published_at").toInstant(), event.getDate("expires_at").toInstant()))
        .isCloseTo(Duration.ofDays(30), Duration.ofMinutes(1));
    assertThat(store.outbox().parked().list(null, 9)).isEmpty();
  }

  @Test
  @Tag("extended")
  @SuppressWarnings("try")
  void should_relay_without_the_index_for_held_events_and_park_by_the_measured_size() {
    store.install();
    store.database.getCollection("outbox").dropIndex("outbox_connect_poll");
    store.write(List.of(received.event("a")));
    store
        .database
        .getCollection("outbox")
        .updateMany(new Document(), Updates.set("padding", "x".repeat(4_000_000)));

    try (OutboxRelay relay = relay().start()) {
      Wait.require(
          "a parked event",
          TestStore.PATIENCE,
          () -> store.outbox().status().parked().count() == 1);
      store.write(List.of(received.event("a"), received.event("b")));
      assertThat(received.await(1)).containsOnlyKeys("b");
    }
    assertThat(store.outbox().parked().list(null, 1).get(0).reason()).isEqualTo("record-size");
    assertThat(rules(store.admin().inspect())).containsExactly("index-missing");
    store.writer.install();
    assertThat(store.admin().inspect()).isEmpty();
  }

  @Test
  @Tag("extended")
  @SuppressWarnings("try")
  void should_use_a_renamed_index_and_send_a_replay_of_an_event_that_kept_its_flag() {
    store.install();
    MongoCollection<Document> events = store.database.getCollection("outbox");
    events.dropIndex("outbox_connect_pending");
    assertThatThrownBy(() -> store.outbox().status())
        .hasMessageContaining("lacks its index outbox_connect_pending");
    events.createIndex(
        Indexes.ascending("sequence", "pending"),
        new IndexOptions().name("renamed").partialFilterExpression(Filters.gte("pending", 0)));
    assertThat(store.outbox().installation()).isEmpty();
    store.write(List.of(received.event("a"), received.event("b")));
    events.updateOne(
        Filters.eq("aggregate_id", "a"),
        Updates.combine(
            Updates.set("relay_held", true),
            Updates.unset("pending"),
            Updates.currentDate("published_at")));

    try (OutboxRelay relay = relay().start()) {
      awaitNoBacklog();
      events.updateOne(Filters.eq("aggregate_id", "a"), Updates.set("pending", 3));

      assertThat(received.await(2)).containsOnlyKeys("a", "b");
    }
  }

  @Test
  @Tag("extended")
  void should_deliver_a_binary_uuid_and_park_other_ids_without_stopping() {
    store.install();
    UUID binary = UUID.randomUUID();
    Map<String, Object> event = item("a", 1, 3, "{}");
    event.putAll(Map.of("id", new BsonBinary(binary), "created_at", Instant.now()));
    store.insert(event, true);
    assertThatThrownBy(() -> store.insert(Map.of("id", UUID.randomUUID().toString()), true))
        .hasMessageContaining("failed validation");
    List<Object> ids =
        List.of(
            new BsonBinary(binary, UuidRepresentation.JAVA_LEGACY),
            new ObjectId(),
            7L,
            "{",
            new Document("a", 1));
    ids.forEach(id -> store.insert(id, item("b", 1, 57, "{}")));

    try (OutboxRelay relay = relay().start()) {
      assertThat(received.await(1)).isEqualTo(Map.of("a", List.of(binary)));
      Wait.require(
          "parked events",
          TestStore.PATIENCE,
          () -> store.outbox().status().parked().count() == ids.size());
      ParkedEvents parked = store.outbox().parked();
      parked.discard(parked.list(null, 9).stream().map(ParkedEvents.Parked::id).toList());
      awaitNoBacklog();
    }
  }

  @Test
  @Tag("extended")
  void should_report_and_list_an_old_event_behind_many_new_aggregates() {
    store.install();
    store
        .database
        .getCollection("outbox")
        .insertMany(
            IntStream.range(0, 12_000)
                .mapToObj(number ->
                    new Document(item("new-" + number, 1, 0, "{}"))
                        .append("_id", UUID.randomUUID().toString())
                        .append("created_at", Instant.now()))
                .toList());
    Map<String, Object> old = item("a", 500, 3, "{}");
    old.put("created_at", Instant.now().minusSeconds(3_600));
    store.insert(UUID.randomUUID().toString(), old);

    assertThat(store.outbox().status().relayDelay()).isGreaterThanOrEqualTo(Duration.ofHours(1));
    try (Stream<Item> oldest =
        store.events().pendingOfOldest(StoredForm.ALL_BUCKETS, false).stream()) {
      assertThat(oldest.map(item -> item.event().aggregateId())).hasSize(10_000).contains("a");
    }
  }

  @Test
  @Tag("extended")
  void should_recognize_its_documents_and_restore_the_indexes() {
    store.insert(UUID.randomUUID().toString(), item("a", 1, 3, "{}"));
    store.insert(UUID.randomUUID().toString(), item("c", 1, null, "{}"));
    store.install();
    ParkedEvents parked = store.outbox().parked();
    assertThat(parked.list(null, 9))
        .extracting(ParkedEvents.Parked::reason)
        .containsExactly("invalid-pending");
    parked.discard(List.of(parked.list(null, 1).get(0).id()));
    UUID applied = UUID.randomUUID();
    store.consume("shipping", applied, received.event("b"));
    Stream.of("outbox", "inbox").forEach(name -> store.database.getCollection(name).dropIndexes());

    store.install();

    assertThat(store.admin().check()).isEmpty();
    assertThat(store.admin().inspect()).isEmpty();
    assertThat(store.outbox().status().waiting()).isEqualTo(2);
    assertThat(store.consume("shipping", applied, received.event("b")))
        .isEqualTo(InboxOutcome.DUPLICATE);
  }

  @Test
  void should_tell_records_apart_that_share_an_event_id() {
    store.install();
    UUID id = UUID.randomUUID();
    assertThat(areNew(id, "a", "b", "a")).containsExactly(true, true, false);
    assertThat(areNew(id, "c", "b", "a")).containsExactly(true, false, false);

    store.database.getCollection("inbox").deleteOne(new Document("_id", "shipping:" + id));

    assertThat(areNew(id, "b", "d", "c")).containsExactly(false, true, false);
  }

  private List<Boolean> areNew(UUID id, String... keys) {
    var inbox =
        new MongoInboxEntries(
            MongoTestStore.CLIENT, store.name, "shipping", TestStore.INBOX_RETENTION);
    var entries = Stream.of(keys).map(key -> InboxEntry.ofKeyText(id, key, "Placed")).toList();
    try (var session = MongoTestStore.CLIENT.startSession()) {
      return session.withTransaction(
          () -> inbox.record(session, entries).stream().map(each -> each.isNew()).toList());
    }
  }

  /** The bucket of "a" is 3, and that of "b" 57. */
  @Test
  @Tag("extended")
  void should_hold_an_aggregate_whose_parked_event_is_in_the_bucket_of_another_relay() {
    store.install();
    for (int bucket : List.of(3, 58)) {
      store.insert(UUID.randomUUID().toString(), item(bucket == 3 ? "b" : "a", 1, bucket, "{}"));
    }
    try (OutboxRelay relay = relay().start()) {
      Wait.require(
          "parked events", TestStore.PATIENCE, () -> store.outbox().status().parked().count() == 2);
    }

    try (OutboxRelay first = relay().start();
        OutboxRelay second = relay().start()) {
      Wait.require(
          "two owners",
          TestStore.PATIENCE,
          () -> first.health().buckets() == 32 && second.health().buckets() == 32);
      store.insert(UUID.randomUUID().toString(), item("a", 2, 3, "{}"));
      store.insert(UUID.randomUUID().toString(), item("b", 2, 57, "{}"));
      Map<String, Object> withDefault = item("c", 1, StoredForm.bucketOf("c"), "{}");
      withDefault.put("relay_held", false);
      store.insert(UUID.randomUUID().toString(), withDefault);

      Wait.require(
          "four held events",
          TestStore.PATIENCE,
          () ->
              store.database.getCollection("outbox").countDocuments(Filters.eq("relay_held", true))
                  == 4);
      assertThat(received.await(1)).containsOnlyKeys("c");
    }
  }
}
