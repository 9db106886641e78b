package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;

import com.google.cloud.Timestamp;
import com.google.cloud.firestore.CollectionReference;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.firestore.internal.Calls;
import org.outboxconnect.firestore.internal.FirestoreStore;

@Tag("extended")
@NeedsFirestore
class FirestoreIT extends DocumentStoreIT<FirestoreTestStore> {

  FirestoreIT() {
    super(new FirestoreTestStore());
  }

  /** The emulator checks no privileges, but rejects a listener on a reserved name. */
  @Test
  void should_end_the_feed_when_its_listener_fails() {
    assertThatThrownBy(() ->
            new FirestoreStore(store.firestore, TestStore.PATIENCE)
                .outbox("__reserved__")
                .watch(() -> {}))
        .hasMessageContaining("Listen stream");
  }

  @Test
  void should_fail_the_transaction_that_appends_after_a_write() {
    store.install();
    DocumentReference order = store.firestore.document("orders/1");

    assertThatThrownBy(() ->
            store
                .firestore
                .runTransaction(transaction -> {
                  transaction.set(order, Map.<String, Object>of("total", 1));
                  store.writer.append(transaction, received.event("a"));
                  return true;
                })
                .get())
        .hasMessageContaining("read first, then append");
    assertThat(Calls.await(order.get()).exists()).isFalse();
  }

  /** The one without {@code pending} is in no index. */
  @Override
  int foundOnlyByDoctor() {
    return 1;
  }

  @Test
  void should_spread_new_keys_and_refuse_an_id_that_is_stored_in_either_form() {
    OutboxEvent plain = received.event("a");
    OutboxEvent spread = received.event("b");
    store.insert(plain.id().toString(), item("a", 1, 3, "{}"));
    store.install();

    store.write(List.of(spread));

    assertThat(Calls.await(store.firestore.collection("outbox").get()).getDocuments())
        .extracting(DocumentSnapshot::getId)
        .hasSize(2)
        .anyMatch(key -> key.matches("[0-9a-f]{4}_" + spread.id()));
    for (OutboxEvent duplicate : List.of(plain, spread)) {
      assertThatThrownBy(() -> store.write(List.of(duplicate)))
          .hasStackTraceContaining("ALREADY_EXISTS");
    }
  }

  @Test
  void should_spread_the_keys_of_a_new_inbox_and_find_those_of_earlier_releases() {
    UUID earlier = received.event("a").id();
    UUID later = received.event("a").id();
    Calls.await(
        inbox().document("shipping:" + earlier).set(Map.of("expires_at", Timestamp.MAX_VALUE)));
    store.install();

    assertThat(consume(earlier, later, later)).containsExactly(DUPLICATE, FIRST_TIME, DUPLICATE);

    assertThat(inboxKeys())
        .hasSize(2)
        .anyMatch(key -> key.matches("shipping:[0-9a-f]{4}_" + later));
    new FirestoreStore(store.firestore, TestStore.PATIENCE).inbox().requireOurs();
  }

  /** Consumers of 0.10.0 may still use such an inbox, and find only plain keys. */
  @Test
  void should_spread_the_keys_of_an_earlier_inbox_only_after_its_switch() {
    DocumentReference marker = inbox().document("outbox-connect");
    Map<String, Object> released = Map.of("version", 0, "text", "");
    store.install();
    Calls.await(marker.set(released));
    UUID before = received.event("a").id();
    UUID after = received.event("a").id();

    assertThat(consume(before)).containsExactly(FIRST_TIME);
    Calls.await(marker.update("has_plain_keys", true));
    assertThat(consume(before, after)).containsExactly(DUPLICATE, FIRST_TIME);
    Calls.await(marker.set(released));
    assertThat(consume(after)).as("before a consumer sees the switch").containsExactly(DUPLICATE);
    Calls.await(marker.update("has_plain_keys", false));
    assertThat(consume(after)).as("once plain keys have expired").containsExactly(DUPLICATE);

    assertThat(inboxKeys())
        .hasSize(2)
        .contains("shipping:" + before)
        .anyMatch(key -> key.matches("shipping:[0-9a-f]{4}_" + after));
  }

  private List<InboxOutcome> consume(UUID... ids) {
    return Stream.of(ids).map(id -> store.consume("shipping", id, received.event("a"))).toList();
  }

  /** The keys of the entries that the TTL policy will delete. */
  private List<String> inboxKeys() {
    return Calls.await(inbox().orderBy("expires_at").get()).getDocuments().stream()
        .map(DocumentSnapshot::getId)
        .toList();
  }

  private CollectionReference inbox() {
    return store.firestore.collection("inbox");
  }
}
