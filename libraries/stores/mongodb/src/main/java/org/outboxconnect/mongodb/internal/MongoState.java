package org.outboxconnect.mongodb.internal;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.ReplaceOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Reads and writes the state collection of an outbox. That collection holds an entry for each
 * parked event. It also holds the relays' leases, which record which relay owns which buckets.
 */
abstract class MongoState extends MongoOutboxCollections implements EventCollection {

  /**
   * The longest accepted time between the primary's last write and the last write that a majority
   * of the replica set has stored. An idle primary writes only every ten seconds, so even a healthy
   * replica set can briefly show a lag of that length.
   */
  private static final Duration MAX_MAJORITY_LAG = Duration.ofSeconds(25);

  final MongoClient client;

  MongoState(MongoClient client, MongoDatabase database, String name) {
    super(database, name);
    this.client = client;
  }

  @Override
  public List<String> entries() {
    return state
        .find(Filters.ne("_id", StoredForm.STATE_KEY))
        .map(entry -> entry.getString(TEXT))
        .into(new ArrayList<>());
  }

  @Override
  public boolean swap(Versioned next, Map<String, String> entries) {
    Bson unchanged = and(eq(StoredForm.STATE_KEY), eq(VERSION, next.version() - 1));
    Document replacement = new Document(VERSION, next.version()).append(TEXT, next.text());
    if (entries.isEmpty()) {
      return state.replaceOne(unchanged, replacement).getMatchedCount() > 0;
    }
    try (ClientSession session = client.startSession()) {
      return session.withTransaction(() -> {
        if (state.replaceOne(session, unchanged, replacement).getMatchedCount() == 0) {
          return false;
        }
        entries.forEach((name, text) -> {
          if (text.isEmpty()) {
            state.deleteOne(session, eq(name));
          } else {
            state.replaceOne(
                session, eq(name), new Document(TEXT, text), new ReplaceOptions().upsert(true));
          }
        });
        return true;
      });
    }
  }

  /**
   * Fails if writes no longer reach a majority of the replica set. The relay's reads return only
   * the events that a majority has stored, so without this check the outbox would merely look
   * empty.
   */
  @Override
  public void requireDurable() {
    Document written =
        client
            .getDatabase("admin")
            .runCommand(new Document("hello", 1))
            .get("lastWrite", new Document());
    if (written.get("lastWriteDate") instanceof Date last
        && written.get("majorityWriteDate") instanceof Date durable
        && last.toInstant().isAfter(durable.toInstant().plus(MAX_MAJORITY_LAG))) {
      throw new Failure.Known(
          Failure.NO_MAJORITY,
          "No write has reached a majority of the replica set since %s, so later events cannot be relayed"
              .formatted(durable.toInstant()));
    }
  }
}
