package org.outboxconnect.firestore.internal;

import static java.util.Objects.requireNonNull;

import com.google.cloud.Timestamp;
import com.google.cloud.firestore.CollectionReference;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.FieldMask;
import com.google.cloud.firestore.FieldValue;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.ListenerRegistration;
import com.google.cloud.firestore.Precondition;
import com.google.cloud.firestore.Query;
import com.google.cloud.firestore.Transaction;
import com.google.cloud.firestore.WriteBatch;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;

/**
 * An outbox in Firestore. One query can name only a limited number of buckets, so this class reads
 * the buckets in groups. The cursor of {@link #pending} reads all events of a group as of one point
 * in time, in the order of their sequence numbers.
 *
 * <p>An event that has to wait can be <i>held</i>, which makes normal polls skip it. The field
 * {@code pending} holds an event's bucket, or its bucket plus 64 if the event is held. These two
 * values are called the bucket's <i>lanes</i>. Marking held events with a separate field would not
 * work, because a poll would have to select the documents without that field, and Firestore has no
 * such query.
 */
final class FirestoreEvents extends FirestoreState {

  /** The maximum number of values in an {@code in} filter. */
  private static final int MAX_BUCKETS = 30;

  private static final int PAGE = 500;
  private static final int SMALL_PAGE = 20;
  private static final int HELD = 64;
  private static final String[] SUMMARY = StoredForm.SUMMARY.toArray(String[]::new);

  private final Firestore firestore;
  private final CollectionReference events;

  FirestoreEvents(FirestoreStore store, String name) {
    super(store, name);
    this.firestore = store.firestore();
    this.events = firestore.collection(name);
  }

  /**
   * Divides the buckets into groups, and returns one query for each group. The lanes of a bucket
   * are never split between queries, so that the bucket's events are returned in order.
   *
   * @param lanes the lanes to read in each bucket: 0 for the normal lane, and {@link #HELD} for the
   *     lane of held events
   */
  private Stream<Query> inGroups(Set<Integer> buckets, List<Integer> lanes) {
    return Items.chunks(buckets.stream().sorted().toList(), MAX_BUCKETS / lanes.size()).stream()
        .map(group ->
            group.stream().flatMap(bucket -> lanes.stream().map(lane -> bucket + lane)).toList())
        .map(values -> events.whereIn(StoredForm.PENDING, values));
  }

  @Override
  public Cursor pending(Set<Integer> buckets, boolean includesHeld, Predicate<Item> wanted) {
    return inTurns(inGroups(buckets, includesHeld ? List.of(0, HELD) : List.of(0)), PAGE);
  }

  @Override
  public Optional<Item> oldest(Predicate<Item> matches) {
    return inGroups(StoredForm.ALL_BUCKETS, List.of(0, HELD))
        .flatMap(group ->
            new Pages(store, group.orderBy(StoredForm.CREATED_AT), false, SMALL_PAGE)
                .stream()
                    .filter(item -> item.createdAt() != null && item.replay() == null)
                    .filter(matches)
                    .findFirst()
                    .stream())
        .min(Comparator.comparing(item -> requireNonNull(item.createdAt())));
  }

  /**
   * Looks for malformed events that polls miss. A poll misses an event if the field {@code pending}
   * does not hold the number of a lane, or if the event has no sequence number. This method uses
   * the index on {@code pending} and the creation time, which {@link #watch} also uses. That index
   * contains both kinds of malformed event.
   *
   * <p>The method skips the lanes of held events, 64 to 127, and reads the rest of the index with
   * two queries. The first query reads the events whose {@code pending} is below that range, and
   * the second reads those above it. A value that is not a number sorts before or after all
   * numbers, so one of the queries finds it too. The first query includes the normal lanes, so the
   * result can also contain well-formed events, which the caller filters out.
   */
  @Override
  public List<Item> suspects(Set<Integer> buckets) {
    Query indexed =
        events
            .orderBy(StoredForm.PENDING)
            .orderBy(StoredForm.CREATED_AT, Query.Direction.DESCENDING)
            .select(SUMMARY)
            .limit(PAGE);
    return buckets.isEmpty()
        ? List.of()
        : Stream.of(indexed.endBefore(HELD), indexed.startAt(2 * HELD))
            .flatMap(query -> store.await(query.get()).getDocuments().stream())
            .map(FirestoreEvents::item)
            .toList();
  }

  /**
   * Marks unpublished events as held, by moving each to its bucket's lane for held events. Each
   * update succeeds only if the document is unchanged since this method read it. Without that
   * condition, the update could set {@code pending} on an event that has just been published, and
   * so make the event unpublished again.
   */
  @Override
  public void hold(List<Item> items) {
    Calls.inParts(
        items,
        chunk -> {
          WriteBatch batch = firestore.batch();
          for (DocumentSnapshot document :
              store.await(firestore.getAll(references(chunk), FieldMask.of(SUMMARY)))) {
            Item item = document.exists() ? item(document) : null;
            if (item != null && item.isPending() && !item.isHeld()) {
              batch.update(
                  document.getReference(),
                  Map.<String, Object>of(StoredForm.PENDING, item.bucket() + HELD),
                  Precondition.updatedAt(requireNonNull(document.getUpdateTime())));
            }
          }
          commitUnlessChanged(batch);
        });
  }

  private DocumentReference[] references(List<Item> items) {
    return items.stream()
        .map(item -> events.document(item.key()))
        .toArray(DocumentReference[]::new);
  }

  /**
   * Reads one page from each query in turn, so that a backlog in one group of buckets does not hold
   * up the others.
   */
  private Cursor inTurns(Stream<Query> queries, int pageSize) {
    Deque<Cursor> groups =
        queries
            .map(query -> new Pages(store, query.orderBy(StoredForm.SEQUENCE), true, pageSize))
            .collect(Collectors.toCollection(ArrayDeque::new));
    return () -> {
      Cursor group = groups.poll();
      List<Item> page = group == null ? null : group.nextPage();
      if (page != null) {
        groups.add(group);
      }
      return group != null && page == null ? List.of() : page;
    };
  }

  @Override
  public Cursor scan(OutboxAdmin.Selection selection) {
    return new Pages(store, events, false, PAGE);
  }

  static Item item(DocumentSnapshot document) {
    long lane = document.get(StoredForm.PENDING) instanceof Long number ? number : 0;
    boolean isHeld = lane >= HELD;
    return Item.of(
        document.getId(),
        name -> {
          if (name.equals(StoredForm.HELD)) {
            return isHeld;
          } else if (isHeld && name.equals(StoredForm.PENDING)) {
            return lane - HELD;
          }
          Object value =
              name.equals(StoredForm.ID)
                  ? EventKeys.withoutHash(document.getId())
                  : document.get(name);
          return value instanceof Timestamp time
              ? Instant.ofEpochSecond(time.getSeconds(), time.getNanos())
              : value;
        });
  }

  @Override
  public List<Item> fetch(List<String> keys, boolean withContent) {
    DocumentReference[] documents =
        keys.stream().map(events::document).toArray(DocumentReference[]::new);
    return existing(
        store.await(firestore.getAll(documents, withContent ? null : FieldMask.of(SUMMARY))));
  }

  private static List<Item> existing(List<DocumentSnapshot> documents) {
    return documents.stream().filter(DocumentSnapshot::exists).map(FirestoreEvents::item).toList();
  }

  @Override
  public void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded) {
    Map<String, Object> fields =
        new HashMap<>(
            Map.of(
                StoredForm.PENDING,
                FieldValue.delete(),
                StoredForm.PUBLISHED_AT,
                Calls.timestamp(now),
                StoredForm.EXPIRES_AT,
                Calls.timestamp(expiresAt)));
    if (isDiscarded) {
      fields.put(StoredForm.REPLAY, ReplayHeaders.DISCARDED);
    }
    store.write(items, (batch, item) -> batch.update(events.document(item.key()), fields));
  }

  @Override
  public int replay(List<Item> items, String replayHeaders) {
    return changePublished(
        items,
        item -> !replayHeaders.equals(item.replay()),
        (transaction, item) ->
            transaction.update(
                events.document(item.key()),
                Map.<String, Object>of(
                    StoredForm.PENDING,
                    item.homeBucket(),
                    StoredForm.REPLAY,
                    replayHeaders,
                    StoredForm.PUBLISHED_AT,
                    FieldValue.delete(),
                    StoredForm.EXPIRES_AT,
                    FieldValue.delete())));
  }

  @Override
  public int delete(List<Item> items) {
    return changePublished(
        items,
        item -> true,
        (transaction, item) -> transaction.delete(events.document(item.key())));
  }

  private int changePublished(
      List<Item> items, Predicate<Item> wanted, BiConsumer<Transaction, Item> change) {
    AtomicInteger changed = new AtomicInteger();
    Calls.inParts(
        items,
        chunk -> {
          DocumentReference[] documents = references(chunk);
          changed.addAndGet(
              store.await(
                  firestore.runTransaction(transaction -> {
                    List<Item> published =
                        existing(transaction.getAll(documents, FieldMask.of(SUMMARY)).get())
                            .stream()
                            .filter(item -> !item.isPending() && wanted.test(item))
                            .toList();
                    published.forEach(item -> change.accept(transaction, item));
                    return published.size();
                  })));
        });
    return changed.get();
  }

  /**
   * Signals new events through snapshot listeners. There is one listener for each group of buckets.
   * It listens only to the group's newest pending event, because a listener keeps its whole result
   * in memory.
   */
  @Override
  public void watch(Runnable signal) throws InterruptedException {
    BlockingQueue<RuntimeException> failures = new LinkedBlockingQueue<>();
    List<ListenerRegistration> listeners =
        inGroups(StoredForm.ALL_BUCKETS, List.of(0))
            .map(group ->
                group
                    .orderBy(StoredForm.CREATED_AT, Query.Direction.DESCENDING)
                    .limit(1)
                    .addSnapshotListener((snapshot, failure) -> {
                      if (failure == null) {
                        signal.run();
                      } else {
                        failures.add(failure);
                      }
                    }))
            .toList();
    try {
      throw failures.take();
    } finally {
      listeners.forEach(ListenerRegistration::remove);
    }
  }
}
