package org.outboxconnect.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;
import static java.util.Objects.requireNonNull;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.mongodb.internal.MongoInboxCollection;
import org.outboxconnect.mongodb.internal.MongoStore;

/**
 * Records which events a consumer has applied. Each event's ID is stored in the same MongoDB
 * transaction in which the consumer applies the event. Thread-safe.
 */
public final class MongoInbox {

  private final MongoCollection<Document> inbox;
  private final MongoInboxCollection definition;
  private final String prefix;
  private final Duration retention;
  private final TransactionCheck check;

  private MongoInbox(MongoClient client, String database, String consumer, Duration retention) {
    this.definition = new MongoInboxCollection(MongoStore.plain(client, database));
    this.inbox = definition.database().getCollection(StoredForm.INBOX);
    this.prefix = StoredForm.inboxPrefix(consumer, retention);
    this.retention = retention;
    this.check =
        new TransactionCheck(
            client, "the inbox of [%s]".formatted(database), definition::isComplete);
  }

  /**
   * Creates the inbox of one consumer, without connecting.
   *
   * @param retention how long an event's ID is kept; it must exceed the time for which Kafka can
   *     redeliver the event
   */
  public static MongoInbox of(
      MongoClient client, String database, String consumer, Duration retention) {
    return new MongoInbox(client, database, consumer, retention);
  }

  /**
   * Creates the collection and its index if they are missing, as {@code outboxctl install --inbox}
   * does.
   */
  public void install() {
    definition.requireOurs();
    definition.create();
  }

  /**
   * Records an event's ID, and returns whether the event is new or a duplicate. A duplicate does
   * not abort the transaction.
   *
   * @throws IllegalStateException if the session has no active transaction, its write concern would
   *     allow a failover to undo the commit, or the inbox is not installed
   */
  public InboxOutcome record(ClientSession session, UUID id) {
    return recordAll(session, List.of(requireNonNull(id, "id"))).get(0);
  }

  /**
   * Like {@link #record} for each ID, in one round trip. If an ID occurs more than once in the
   * list, its later occurrences count as duplicates.
   */
  public List<InboxOutcome> recordAll(ClientSession session, List<UUID> ids) {
    check.require(session);
    Bson expiry =
        Updates.setOnInsert(StoredForm.EXPIRES_AT, Date.from(Instant.now().plus(retention)));
    // Use upserts, because an insert would abort the transaction on a duplicate.
    List<UpdateOneModel<Document>> upserts =
        ids.stream()
            .map(id ->
                new UpdateOneModel<Document>(
                    eq(prefix + id), expiry, new UpdateOptions().upsert(true)))
            .toList();
    List<InboxOutcome> outcomes =
        new ArrayList<>(Collections.nCopies(ids.size(), InboxOutcome.DUPLICATE));
    if (!ids.isEmpty()) {
      inbox
          .bulkWrite(session, upserts)
          .getUpserts()
          .forEach(inserted -> outcomes.set(inserted.getIndex(), InboxOutcome.FIRST_TIME));
    }
    return outcomes;
  }

  /** Undoes {@link #record} in the session's transaction, so that a redelivery is applied. */
  public void remove(ClientSession session, List<UUID> ids) {
    check.require(session);
    inbox.deleteMany(session, in("_id", ids.stream().map(id -> prefix + id).toList()));
  }
}
