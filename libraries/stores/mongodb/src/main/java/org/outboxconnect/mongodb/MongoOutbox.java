package org.outboxconnect.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static java.util.Objects.requireNonNull;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.Updates;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.document.internal.Metadata;
import org.outboxconnect.document.internal.Retention;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.mongodb.internal.MongoEvents;
import org.outboxconnect.mongodb.internal.MongoStore;
import org.outboxconnect.mongodb.internal.TransactionCheck;

/**
 * Appends events inside the caller's MongoDB transaction. The events are published if, and only if,
 * that transaction commits. This class is thread-safe.
 *
 * <p>Each aggregate has a counter document, which supplies the sequence numbers of the aggregate's
 * events. Two concurrent transactions that append to the same aggregate conflict on that document,
 * and {@link ClientSession#withTransaction} runs one of them again.
 */
public final class MongoOutbox {

  /** The maximum size of a stored payload. MongoDB limits a document to 16 MiB. */
  private static final int MAX_STORED_BYTES = 16_000_000;

  private static final FindOneAndUpdateOptions NEXT =
      new FindOneAndUpdateOptions().upsert(true).returnDocument(ReturnDocument.AFTER);

  private final OutboxWriter rules;
  private final MongoCollection<Document> events;
  private final MongoCollection<Document> counters;
  private final MongoEvents outbox;
  private final TransactionCheck check;

  private MongoOutbox(MongoClient client, String database, String name, OutboxWriter rules) {
    MongoDatabase plain = MongoStore.plain(client, database);
    this.rules = rules;
    this.events = plain.getCollection(name);
    this.counters = plain.getCollection(name + StoredForm.COUNTERS_SUFFIX);
    this.outbox = new MongoEvents(client, plain, name);
    this.check =
        new TransactionCheck(
            client,
            "the outbox [%s.%s]".formatted(database, name),
            () -> outbox.state().isPresent());
  }

  /**
   * Creates a writer for the collection {@code outbox} of a database, with the default settings. It
   * does not connect.
   */
  public static MongoOutbox of(MongoClient client, String database) {
    return of(client, database, "outbox", OutboxWriter.builder().build());
  }

  /**
   * Creates a writer for an outbox of any name.
   *
   * @param rules a writer that is used only for its settings: the payload limit, the storage for
   *     large payloads, the topic pattern and the trace context. Its settings for the table, the
   *     write mode and locking are ignored
   */
  public static MongoOutbox of(
      MongoClient client, String database, String name, OutboxWriter rules) {
    return new MongoOutbox(client, database, StoredForm.requireName(name), rules);
  }

  /** Creates the collections and indexes that are missing, as {@code outboxctl install} does. */
  public void install() {
    if (!Metadata.isCurrent(outbox)) {
      Metadata.install(outbox);
    }
  }

  /**
   * Stores how long published events are kept. Within a minute, each relay begins to use this
   * retention for the events that it publishes. If {@code retentionDays} in a relay's URL gives a
   * longer retention, that relay uses the longer one.
   *
   * <p>The value is stored in the outbox's state collection, such as {@code outbox_state}. To
   * change the value, the caller needs the privileges that a relay needs on that collection.
   *
   * @param retention how long to keep published events; null leaves the choice to the relays, whose
   *     default is seven days
   */
  public void keepPublishedEvents(@Nullable Duration retention) {
    if (retention != null && (retention.isNegative() || retention.toDays() > 9_999)) {
      throw new InvalidInputException("The retention is " + retention, "use 0 to 9999 days");
    }
    Retention.store(outbox, retention);
  }

  /** Appends one event; see {@link #appendAll}. */
  public void append(ClientSession session, OutboxEvent event) {
    appendAll(session, List.of(event));
  }

  /**
   * Appends events in the order of the list. Let every {@link MongoException} from this method
   * propagate, and do not continue with the transaction. Such an exception means that the server
   * has aborted the transaction, or that the outcome is unknown.
   *
   * @throws IllegalStateException if the session has no active transaction, its write concern would
   *     allow a failover to undo the commit, or the outbox is not installed; nothing has been
   *     written
   * @throws org.outboxconnect.client.InvalidEventException if an event cannot be delivered; nothing
   *     has been written
   */
  public void appendAll(ClientSession session, List<OutboxEvent> batch) {
    check.require(session);
    if (FollowUps.drop(batch.size())) {
      return;
    }
    List<Document> documents = new ArrayList<>();
    Date now = Date.from(Instant.now());
    StoredForm.byAggregate(rules.rows(batch, MAX_STORED_BYTES))
        .forEach((aggregate, rows) -> {
          Document counter =
              counters.findOneAndUpdate(
                  session, eq(aggregate), Updates.inc(StoredForm.LAST, (long) rows.size()), NEXT);
          long sequence =
              requireNonNull(counter).get(StoredForm.LAST, Number.class).longValue() - rows.size();
          for (OutboxWriter.Row row : rows) {
            Document document = new Document("_id", row.id()).append(StoredForm.CREATED_AT, now);
            document.putAll(StoredForm.fieldsOf(row, ++sequence));
            documents.add(document);
          }
        });
    if (!documents.isEmpty()) {
      events.insertMany(session, documents);
    }
  }
}
