package org.outboxconnect.mongodb.internal;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;
import static org.outboxconnect.mongodb.internal.Documents.cursor;
import static org.outboxconnect.mongodb.internal.Documents.withKeys;

import com.mongodb.MongoServerException;
import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.FindIterable;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.document.internal.Parallel;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;

/**
 * Reads and updates the events of an outbox in MongoDB. Each event has a sequence number, which
 * orders it within its aggregate. A <i>pass</i> is one run through the cursor of {@link #pending}.
 * Each pass reads one majority-committed snapshot in the order of the sequence numbers. A
 * <i>held</i> event has to wait, for example behind a parked event. A relay sets the boolean field
 * {@code relay_held} of a held event, so that normal polls skip the event. To <i>replay</i> an
 * event means to publish it again at an operator's request.
 */
public final class MongoEvents extends MongoState {

  private static final Bson IS_NOT_HELD = in(StoredForm.HELD, null, false);
  private static final int OLDEST_AT_ONCE = 10_000;

  /**
   * The minimum number of events for which {@link #mark} uses transactions, which are faster for a
   * backlog. Transactions also carry a risk: if the relay's process hangs while a transaction is
   * open, MongoDB keeps the transaction's locks for a minute. A smaller batch is therefore marked
   * as published without a transaction.
   */
  private static final int BACKLOG = 500;

  private static final Document SIZE = new Document("$bsonSize", "$$ROOT");
  private static final Bson SUMMARY =
      Projections.fields(
          Projections.include(StoredForm.SUMMARY),
          Projections.computed(StoredForm.MEASURED_SIZE, SIZE));

  /**
   * A projection that returns the fields of {@link #SUMMARY}, and also the payload and headers of
   * each small event that is not held. The relay then needs no second query for those events. A
   * small event has at most 2 KiB, so one page of the cursor has at most 4 MiB.
   */
  private static final Bson WITH_SHORT_CONTENT =
      Projections.fields(SUMMARY, ifShort(StoredForm.PAYLOAD), ifShort(StoredForm.HEADERS));

  /** The error code that MongoDB returns if a query's hint names an index that does not exist. */
  private static final int BAD_VALUE = 2;

  private static final long INDEX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final UpdateOptions BY_ID = new UpdateOptions().hintString("_id_");
  private volatile long nextIndexAttemptNanos = System.nanoTime();

  /** Creates an instance for the outbox with this name. The caller still owns the client. */
  public MongoEvents(MongoClient client, MongoDatabase database, String name) {
    super(client, database, name);
  }

  /**
   * Lists the unpublished events of these buckets. Skipping the held events needs the indexes
   * {@code POLL} and {@code HELD}. Until {@code outboxctl install} has added those indexes, every
   * pass includes the held events, even if {@code includesHeld} is false.
   */
  @Override
  public Cursor pending(Set<Integer> buckets, boolean includesHeld, Predicate<Item> wanted) {
    Bson inBuckets = and(IS_PENDING, in(StoredForm.PENDING, buckets));
    if (System.nanoTime() - nextIndexAttemptNanos >= 0) {
      try {
        if (!includesHeld) {
          return inOrder(and(IS_NOT_HELD, inBuckets), POLL, WITH_SHORT_CONTENT);
        }
        // Remove the field relay_held from published events. A relay of an earlier release leaves
        // that field set when it publishes a held event. If an operator later replayed the event,
        // normal polls would skip it because of that field.
        events.updateMany(
            and(IS_HELD, eq(StoredForm.PENDING, null)),
            Updates.unset(StoredForm.HELD),
            new UpdateOptions().hint(HELD.keys()));
      } catch (MongoServerException e) {
        if (e.getCode() != BAD_VALUE) {
          throw e;
        }
        nextIndexAttemptNanos = System.nanoTime() + INDEX_RETRY_NANOS;
      }
    }
    return byPendingIndex(inBuckets, WITH_SHORT_CONTENT);
  }

  /**
   * Limits a pass to 45 seconds, so that its snapshot stays available. The server keeps a snapshot
   * for five minutes by default. The limit is well below that, because the server can be configured
   * to keep snapshots for a shorter time.
   */
  @Override
  public Duration maxPass() {
    return Duration.ofSeconds(45);
  }

  @Override
  public Cursor pendingOfOldest(Set<Integer> buckets, boolean includesHeld) {
    Bson inBuckets = and(IS_PENDING, in(StoredForm.PENDING, buckets));
    Bson isPolled = and(inBuckets, IS_NOT_HELD);
    try (Stream<Item> oldest = cursor(byAge(isPolled).limit(OLDEST_AT_ONCE)).stream()) {
      List<String> aggregates =
          oldest.flatMap(item -> Stream.ofNullable(item.event().aggregateId())).distinct().toList();
      return byPendingIndex(
          and(includesHeld ? inBuckets : isPolled, in(StoredForm.AGGREGATE_ID, aggregates)),
          WITH_SHORT_CONTENT);
    }
  }

  @Override
  public Optional<Item> oldest(Predicate<Item> matches) {
    try (Stream<Item> all = cursor(byAge(IS_PENDING)).stream()) {
      return all.filter(matches).findFirst();
    }
  }

  /**
   * Finds the events that match the filter, oldest first. It omits the events that are being
   * replayed. The query has no index hint, so that it also works before {@code outboxctl install}
   * has added the index {@link #AGE}.
   */
  private FindIterable<BsonDocument> byAge(Bson filter) {
    return events
        .find(
            and(
                filter,
                eq(StoredForm.REPLAY, null),
                Filters.type(StoredForm.CREATED_AT, BsonType.DATE_TIME)),
            BsonDocument.class)
        .sort(AGE.keys())
        .projection(Projections.include(StoredForm.SUMMARY));
  }

  private Cursor byPendingIndex(Bson filter, Bson projection) {
    try {
      return inOrder(filter, PENDING, projection);
    } catch (MongoServerException e) {
      if (e.getCode() != BAD_VALUE) {
        throw e;
      }
      throw new Failure.Known(Failure.MISSING, "The outbox lacks its index " + PENDING.name());
    }
  }

  private Cursor inOrder(Bson filter, Index index, Bson projection) {
    return cursor(
        events
            .withReadConcern(ReadConcern.SNAPSHOT)
            .find(filter, BsonDocument.class)
            .hint(index.keys())
            .sort(Sorts.ascending(StoredForm.SEQUENCE))
            .projection(projection));
  }

  private static Bson ifShort(String field) {
    Document isShort =
        new Document(
            "$and",
            List.of(
                new Document("$lte", List.of(SIZE, 2_048)),
                new Document("$not", "$" + StoredForm.HELD)));
    return Projections.computed(
        field, new Document("$cond", List.of(isShort, "$" + field, "$$REMOVE")));
  }

  @Override
  public Cursor backlog() {
    return byPendingIndex(IS_PENDING, Projections.include(StoredForm.SUMMARY));
  }

  @Override
  public void hold(List<Item> items) {
    events.updateMany(
        and(withKeys(items.stream().map(Item::key)), IS_PENDING),
        Updates.set(StoredForm.HELD, true),
        BY_ID);
  }

  @Override
  public void rehearse() {
    hold(List.of());
  }

  @Override
  public Cursor scan(OutboxAdmin.Selection selection) {
    Document filter = new Document();
    Optional.ofNullable(selection.aggregateType())
        .ifPresent(type -> filter.put(StoredForm.AGGREGATE_TYPE, type));
    Optional.ofNullable(selection.aggregateId())
        .ifPresent(id -> filter.put(StoredForm.AGGREGATE_ID, id));
    return cursor(events.find(filter, BsonDocument.class).projection(SUMMARY));
  }

  @Override
  public List<Item> fetch(List<String> keys, boolean withContent) {
    return events
        .find(withKeys(keys.stream()), BsonDocument.class)
        .projection(withContent ? null : SUMMARY)
        .batchSize(keys.size() + 1)
        .map(Documents::item)
        .into(new ArrayList<>());
  }

  @Override
  public void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded) {
    Document values =
        new Document(StoredForm.PUBLISHED_AT, Date.from(now))
            .append(StoredForm.EXPIRES_AT, Date.from(expiresAt));
    if (isDiscarded) {
      values.append(StoredForm.REPLAY, ReplayHeaders.DISCARDED);
    }
    Bson update =
        Updates.combine(
            new Document("$set", values),
            Updates.unset(StoredForm.PENDING),
            Updates.unset(StoredForm.HELD));
    if (items.size() < BACKLOG) {
      events.updateMany(withKeys(items.stream().map(Item::key)), update);
      return;
    }
    // Marking events as published takes MongoDB longer than all of the relay's other work. Parallel
    // transactions speed the marking up in two ways. A transaction writes one oplog entry instead
    // of one for each event, and two transactions can use two of the server's cores.
    Parallel.map(
        Items.chunks(items, Math.min(Documents.PAGE, (items.size() + 1) / 2)),
        chunk -> {
          try (ClientSession session = client.startSession()) {
            return session.withTransaction(
                () -> events.updateMany(session, withKeys(chunk.stream().map(Item::key)), update));
          }
        });
  }

  @Override
  public int replay(List<Item> items, String replayHeaders) {
    return events
        .bulkWrite(
            items.stream()
                .map(item ->
                    new UpdateOneModel<Document>(
                        and(
                            withKeys(Stream.of(item.key())),
                            Filters.ne(StoredForm.REPLAY, replayHeaders)),
                        Updates.combine(
                            Updates.set(StoredForm.PENDING, item.homeBucket()),
                            Updates.set(StoredForm.REPLAY, replayHeaders),
                            Updates.unset(StoredForm.HELD),
                            Updates.unset(StoredForm.PUBLISHED_AT),
                            Updates.unset(StoredForm.EXPIRES_AT))))
                .toList())
        .getMatchedCount();
  }

  @Override
  public int delete(List<Item> items) {
    return (int)
        events
            .deleteMany(and(withKeys(items.stream().map(Item::key)), Filters.not(IS_PENDING)))
            .getDeletedCount();
  }

  /**
   * Follows the collection's change stream, and runs {@code signal} for each new event to wake the
   * relay. This method also runs {@code signal} as soon as the stream is open. The relay then polls
   * the collection, and finds any events that were written while no stream was open. A new stream
   * therefore does not have to continue where the last one ended, and needs no resume token.
   */
  @Override
  public void watch(Runnable signal) throws InterruptedException {
    List<Bson> pipeline =
        List.of(
            Aggregates.match(in("operationType", "insert", "invalidate")),
            Aggregates.project(Projections.include("operationType")));
    try (MongoCursor<Document> changes =
        events.watch(pipeline).withDocumentClass(Document.class).cursor()) {
      signal.run();
      while (!Thread.interrupted()) {
        Document change = changes.tryNext();
        if (change != null && "invalidate".equals(change.get("operationType"))) {
          throw new IllegalStateException("The collection was dropped or renamed");
        } else if (change != null) {
          signal.run();
        }
      }
      throw new InterruptedException();
    }
  }
}
