package org.outboxconnect.mongodb.internal;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.ReplaceOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;

/** The collection with the leases and parked entries of an outbox. */
abstract class MongoState extends MongoOutboxCollections implements EventCollection {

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
      return session.withTransaction(
          () -> {
            if (state.replaceOne(session, unchanged, replacement).getMatchedCount() == 0) {
              return false;
            }
            entries.forEach(
                (name, text) -> {
                  if (text.isEmpty()) {
                    state.deleteOne(session, eq(name));
                  } else {
                    state.replaceOne(
                        session,
                        eq(name),
                        new Document(TEXT, text),
                        new ReplaceOptions().upsert(true));
                  }
                });
            return true;
          });
    }
  }
}
