package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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
}
