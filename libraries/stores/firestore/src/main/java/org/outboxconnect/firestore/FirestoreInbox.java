package org.outboxconnect.firestore;

import static java.util.Objects.requireNonNull;

import com.google.cloud.firestore.CollectionReference;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.firestore.internal.Calls;
import org.outboxconnect.firestore.internal.EventKeys;
import org.outboxconnect.firestore.internal.FirestoreCollections;

/**
 * Records which events a consumer has applied. Each event's ID is stored in the same transaction as
 * the changes of the {@link Handler}, which applies the event. Thread-safe.
 */
public final class FirestoreInbox {

  /**
   * The consumer's code that applies an event. It reads and writes in the transaction that the
   * consumer has passed to {@link FirestoreInbox#apply}.
   */
  public interface Handler<X extends Exception> {
    /**
     * Applies the event. After a conflict, Firestore retries the transaction, so this method can
     * run again.
     */
    void run() throws X;
  }

  private final CollectionReference inbox;
  private final String prefix;
  private final Duration retention;
  private final Reads reads;

  private FirestoreInbox(Firestore firestore, String consumer, Duration retention) {
    this.inbox = firestore.collection(StoredForm.INBOX);
    this.prefix = StoredForm.inboxPrefix(consumer, retention);
    this.retention = retention;
    this.reads = new Reads("the inbox", FirestoreCollections.markerOfInbox(firestore));
  }

  /**
   * Creates the inbox of one consumer.
   *
   * @param retention how long an event's ID is kept; it must exceed the time for which Kafka can
   *     redeliver the event
   */
  public static FirestoreInbox of(Firestore firestore, String consumer, Duration retention) {
    return new FirestoreInbox(firestore, consumer, retention);
  }

  /**
   * Runs the handler unless the event has been applied before.
   *
   * <p>Firestore allows no read after a write in a transaction. This method therefore reads the
   * inbox before the handler runs, and records the event's ID only afterwards. When the handler
   * starts, the transaction has written nothing, so the handler can read, append events and write.
   *
   * @throws IllegalStateException if the transaction has already written, or the inbox is not
   *     installed
   */
  public <X extends Exception> InboxOutcome apply(
      Transaction transaction, UUID id, Handler<X> handler) throws X {
    if (requireNonNull(id, "id").equals(InboxEntry.FOR_ANOTHER)) {
      return InboxOutcome.DUPLICATE;
    }
    List<DocumentReference> entries = entriesOf(id);
    if (reads.of(transaction, entries).stream().anyMatch(DocumentSnapshot::exists)) {
      return InboxOutcome.DUPLICATE;
    }
    handler.run();
    transaction.set(
        entries.get(0),
        Map.<String, Object>of(
            StoredForm.EXPIRES_AT, Calls.timestamp(Instant.now().plus(retention))));
    return InboxOutcome.FIRST_TIME;
  }

  /**
   * Returns the documents that can record an event, beginning with the one to write. An inbox of an
   * earlier release gets {@linkplain EventKeys hashed keys} only when an operator adds the field to
   * its marker, because a consumer of that release would not find them.
   */
  private List<DocumentReference> entriesOf(UUID id) {
    DocumentReference plain = inbox.document(prefix + id);
    DocumentReference hashed = inbox.document(prefix + EventKeys.of(id.toString()));
    Boolean hasPlainKeys = reads.requireMarker().getBoolean(EventKeys.HAS_PLAIN_KEYS);
    if (hasPlainKeys == null) {
      return List.of(plain, hashed);
    }
    return hasPlainKeys ? List.of(hashed, plain) : List.of(hashed);
  }
}
