package org.outboxconnect.documentdemo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.cloud.firestore.DocumentReference;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.outboxconnect.firestore.internal.Calls;

@NeedsFirestore
class FirestoreIT extends DocumentStoreIT<FirestoreTestStore> {

  FirestoreIT() {
    super(new FirestoreTestStore());
  }

  @Test
  void should_fail_the_transaction_that_appends_after_a_write() {
    store.install();
    DocumentReference order = store.firestore.document("orders/1");

    assertThatThrownBy(
            () ->
                store
                    .firestore
                    .runTransaction(
                        transaction -> {
                          transaction.set(order, Map.<String, Object>of("total", 1));
                          store.writer.append(transaction, received.event("a"));
                          return true;
                        })
                    .get())
        .hasMessageContaining("read first, then append");
    assertThat(Calls.await(order.get()).exists()).isFalse();
  }
}
