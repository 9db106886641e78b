package org.outboxconnect.mongodb;

import static java.util.Objects.requireNonNull;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.mongodb.internal.MongoInboxEntries;

/**
 * Records which events a consumer has applied. Each event's ID is stored in the same MongoDB
 * transaction in which the consumer applies the event. Thread-safe.
 */
public final class MongoInbox {

  private final MongoInboxEntries entries;

  private MongoInbox(MongoInboxEntries entries) {
    this.entries = entries;
  }

  /**
   * Creates the inbox of one consumer, without connecting.
   *
   * @param retention how long an event's ID is kept; it must exceed the time for which Kafka can
   *     redeliver the event
   */
  public static MongoInbox of(
      MongoClient client, String database, String consumer, Duration retention) {
    return new MongoInbox(new MongoInboxEntries(client, database, consumer, retention));
  }

  /**
   * Creates the collection and its index if they are missing, as {@code outboxctl install --inbox}
   * does.
   */
  public void install() {
    entries.install();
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
    return entries.record(session, ids.stream().map(InboxEntry::unique).toList()).stream()
        .map(each -> each.isNew() ? InboxOutcome.FIRST_TIME : InboxOutcome.DUPLICATE)
        .toList();
  }

  /** Undoes {@link #record} in the session's transaction, so that a redelivery is applied. */
  public void remove(ClientSession session, List<UUID> ids) {
    entries.remove(session, ids);
  }
}
