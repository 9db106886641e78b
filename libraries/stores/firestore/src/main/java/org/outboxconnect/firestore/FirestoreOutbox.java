package org.outboxconnect.firestore;

import static java.util.Objects.requireNonNullElse;

import com.google.cloud.firestore.CollectionReference;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.FieldValue;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.Transaction;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.firestore.internal.Calls;
import org.outboxconnect.firestore.internal.EventKeys;
import org.outboxconnect.firestore.internal.FirestoreCollections;

/**
 * Appends events inside the caller's {@code runTransaction}: they are published if, and only if, it
 * commits. Thread-safe.
 *
 * <p>Firestore allows no read after a write, and appending both reads and writes. So append all
 * events of a transaction in one call, <b>after your reads and before your writes</b>.
 */
public final class FirestoreOutbox {

  /**
   * The maximum size of a stored payload. It leaves room for the key and 64 KiB of headers in a
   * document of 1 MiB.
   */
  private static final int MAX_STORED_BYTES = 980_000;

  /** The maximum size of the events in one call. Firestore allows 10 MiB per request. */
  private static final long MAX_TRANSACTION_BYTES = 10_000_000;

  private final OutboxWriter rules;
  private final CollectionReference events;
  private final CollectionReference counters;
  private final Reads reads;
  private final DocumentReference keySwitch;
  private volatile @Nullable DocumentSnapshot keys;
  private volatile long keysValidUntilNanos;

  private FirestoreOutbox(Firestore firestore, String name, OutboxWriter rules) {
    this.rules = rules;
    this.keySwitch = EventKeys.switchOf(firestore, name);
    this.events = firestore.collection(name);
    this.counters = firestore.collection(name + StoredForm.COUNTERS_SUFFIX);
    this.reads =
        new Reads(
            "the outbox [%s]".formatted(name),
            FirestoreCollections.markerOfOutbox(firestore, name));
  }

  /** Creates a writer for the collection {@code outbox}, with the default settings. */
  public static FirestoreOutbox of(Firestore firestore) {
    return of(firestore, "outbox", OutboxWriter.builder().build());
  }

  /**
   * Creates a writer for an outbox of any name.
   *
   * @param rules an {@code OutboxWriter} that writes nothing here, and only supplies these
   *     settings: the payload limit, the storage for large payloads, the topic pattern and the
   *     trace context. Its settings for the table, the write mode and locking are ignored
   */
  public static FirestoreOutbox of(Firestore firestore, String name, OutboxWriter rules) {
    return new FirestoreOutbox(firestore, StoredForm.requireName(name), rules);
  }

  /** Appends one event; see {@link #appendAll}. */
  public void append(Transaction transaction, OutboxEvent event) {
    appendAll(transaction, List.of(event));
  }

  /**
   * Appends events in the order of the list. Each aggregate has a counter document, which holds the
   * sequence number of its latest event. This method blocks while it reads those documents. Let the
   * method's exceptions propagate, so that Firestore retries the transaction after a conflict.
   *
   * @throws IllegalStateException if the transaction has already written, or the outbox is not
   *     installed
   * @throws IllegalArgumentException if the events exceed the size of a transaction
   * @throws org.outboxconnect.client.InvalidEventException if an event cannot be delivered
   */
  public void appendAll(Transaction transaction, List<OutboxEvent> batch) {
    if (batch.isEmpty()) {
      return;
    }
    List<OutboxWriter.Row> all = rules.rows(batch, MAX_STORED_BYTES);
    long bytes =
        all.stream()
            .mapToLong(
                row -> (row.payload() + row.headers()).getBytes(StandardCharsets.UTF_8).length)
            .sum();
    if (bytes > MAX_TRANSACTION_BYTES) {
      throw new IllegalArgumentException(
          "The events have %d bytes, and a Firestore transaction allows 10 MiB. [Hint: write fewer events at once, or give the writer a payload store with a low threshold]"
              .formatted(bytes));
    }
    Map<String, List<OutboxWriter.Row>> aggregates = StoredForm.byAggregate(all);
    DocumentSnapshot setting = keySetting();
    List<DocumentReference> wanted =
        new ArrayList<>(aggregates.keySet().stream().map(this::counterOf).toList());
    if (Boolean.TRUE.equals(setting.get(EventKeys.HAS_PLAIN_KEYS))) {
      all.forEach(row -> wanted.add(events.document(row.id())));
    }
    List<DocumentSnapshot> found = reads.of(transaction, wanted);
    Set<String> taken =
        found.stream()
            .filter(DocumentSnapshot::exists)
            .map(DocumentSnapshot::getId)
            .collect(Collectors.toSet());
    Iterator<DocumentSnapshot> stored = found.iterator();
    for (List<OutboxWriter.Row> rows : aggregates.values()) {
      DocumentSnapshot counter = stored.next();
      long sequence = requireNonNullElse(counter.getLong(StoredForm.LAST), 0L);
      for (OutboxWriter.Row row : rows) {
        Map<String, Object> fields = StoredForm.fieldsOf(row, ++sequence);
        fields.put(StoredForm.CREATED_AT, FieldValue.serverTimestamp());
        // Choose the key, which is the ID of the event's document. If the outbox uses hashed keys
        // (see keySetting), the key is the event ID with a hash in front. But an event with the
        // same ID may have been stored without a hash, before the outbox switched to hashed keys.
        // A hashed key would not collide with that event's key, so the duplicate would go
        // unnoticed. If such an event exists, use the key without the hash, so that the commit
        // fails as it does for any duplicate ID.
        String key =
            setting.exists() && !taken.contains(row.id()) ? EventKeys.of(row.id()) : row.id();
        transaction.create(events.document(key), fields);
      }
      transaction.set(counter.getReference(), Map.<String, Object>of(StoredForm.LAST, sequence));
    }
  }

  /**
   * Reads the document that switches the outbox to hashed keys. If that document exists, writers
   * store each event under its ID with a hash in front. The hash spreads the writes over
   * Firestore's key ranges (see {@link EventKeys}).
   *
   * <p>The document is cached for a minute. It is read outside the transaction, because a read
   * inside the transaction would lock it.
   */
  private DocumentSnapshot keySetting() {
    DocumentSnapshot known = keys;
    if (known == null || System.nanoTime() - keysValidUntilNanos >= 0) {
      known = Calls.await(keySwitch.get());
      keysValidUntilNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
      keys = known;
    }
    return known;
  }

  /**
   * The counter document of an aggregate. Its ID is a hash, because a document's ID is limited in
   * length and cannot contain a slash.
   */
  private DocumentReference counterOf(String aggregate) {
    return counters.document(Hex.sha256(aggregate.getBytes(StandardCharsets.UTF_8)));
  }
}
