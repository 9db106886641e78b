package org.outboxconnect.firestore;

import com.google.api.core.ApiFuture;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.Transaction;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.firestore.internal.Calls;

/**
 * Performs the reads that precede a write to an outbox or inbox, and checks that the outbox or
 * inbox is installed. Thread-safe.
 */
final class Reads {

  private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String what;
  private final DocumentReference marker;
  private volatile @Nullable DocumentSnapshot installed;
  private volatile long installedUntilNanos;

  Reads(String what, DocumentReference marker) {
    this.what = what;
    this.marker = marker;
  }

  /**
   * Reads the documents in the transaction, and returns them in the given order. Fails if the
   * outbox or inbox is not installed.
   */
  List<DocumentSnapshot> of(Transaction transaction, List<DocumentReference> documents) {
    requireMarker();
    ApiFuture<List<DocumentSnapshot>> read;
    try {
      read = transaction.getAll(documents.toArray(DocumentReference[]::new));
    } catch (IllegalStateException afterWrite) {
      throw new IllegalStateException(
          "Cannot write to %s: the transaction has already written, and Firestore allows no read after that. [Hint: read first, then append all events in one call, then write]"
              .formatted(what),
          afterWrite);
    }
    return Calls.await(read);
  }

  /**
   * Returns the marker document, which shows that the outbox or inbox is installed, and is cached
   * for a minute. It is read outside the transaction, because a read inside would lock it.
   */
  DocumentSnapshot requireMarker() {
    DocumentSnapshot known = installed;
    if (known == null || System.nanoTime() - installedUntilNanos >= 0) {
      known = Calls.await(marker.get());
      if (!known.exists()) {
        throw new IllegalStateException(
            "Cannot write to %s: it is not installed. [Hint: check the name, or run outboxctl install, with --inbox for an inbox]"
                .formatted(what));
      }
      installedUntilNanos = System.nanoTime() + VALID_NANOS;
      installed = known;
    }
    return known;
  }
}
