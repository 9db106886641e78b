package org.outboxconnect.firestore.internal;

import com.google.cloud.Timestamp;
import com.google.cloud.firestore.FieldPath;
import com.google.cloud.firestore.Query;
import com.google.cloud.firestore.QuerySnapshot;
import com.google.cloud.firestore.TransactionOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Reads a query page by page. If {@code isSnapshot} is true, all pages show the database as it was
 * when the first page was read.
 *
 * <p>Reading all pages at that fixed time keeps the events of an aggregate in order. Suppose that
 * events A and B of one aggregate commit, in that order, between the reads of two pages. A sorts
 * into the page that has already been read, and B into the next page. Without the fixed time, the
 * relay would see only B, and would send it before A.
 */
final class Pages implements Cursor {
  private final FirestoreStore store;
  private final boolean isSnapshot;
  private final int size;
  private @Nullable Query next;
  private @Nullable Timestamp time;

  Pages(FirestoreStore store, Query query, boolean isSnapshot, int size) {
    this.store = store;
    this.size = size;
    this.next = firstPage(query, size);
    this.isSnapshot = isSnapshot;
  }

  /**
   * Returns the query of the first page. It also orders by the document's ID, because the later
   * pages continue in that order, and the Enterprise edition does not add it by itself.
   */
  static Query firstPage(Query query, int size) {
    return query
        .orderBy(FieldPath.documentId())
        .select(StoredForm.SUMMARY.toArray(String[]::new))
        .limit(size);
  }

  @Override
  public @Nullable List<Item> nextPage() {
    Query query = next;
    if (query == null) {
      return null;
    }
    QuerySnapshot page =
        store.await(
            time == null
                ? query.get()
                : store
                    .firestore()
                    .runAsyncTransaction(
                        at -> at.get(query),
                        TransactionOptions.createReadOnlyOptionsBuilder()
                            .setReadTime(time.toProto())
                            .build()));
    if (isSnapshot && time == null) {
      time = page.getReadTime();
    }
    next = page.size() < size ? null : query.startAfter(page.getDocuments().get(size - 1));
    return page.getDocuments().stream().map(FirestoreEvents::item).toList();
  }
}
