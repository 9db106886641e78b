package org.outboxconnect.firestore.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.FirestoreOptions;
import com.google.cloud.firestore.Query;
import org.junit.jupiter.api.Test;

class PagesTest {

  /** The emulator adds that order by itself, so only the request can show it. */
  @Test
  @SuppressWarnings("try") // Firestore's close() declares Exception.
  void should_order_the_first_page_by_the_document_id_too() throws Exception {
    try (Firestore firestore =
        FirestoreOptions.newBuilder()
            .setProjectId("shop")
            .setEmulatorHost("127.0.0.1:1")
            .setCredentials(new FirestoreOptions.EmulatorCredentials())
            .build()
            .getService()) {
      Query first = Pages.firstPage(firestore.collection("outbox").orderBy("sequence"), 500);

      assertThat(first.toProto().getStructuredQuery().getOrderByList())
          .map(order -> order.getField().getFieldPath())
          .containsExactly("sequence", "__name__");
    }
  }
}
