package org.outboxconnect.mongodb.internal;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Creates, checks and drops the collection {@code inbox}. The inbox counts as installed if the
 * collection has the TTL index that {@link #create} adds.
 */
public record MongoInboxCollection(MongoDatabase database) implements Definition {

  private static final String INDEX = "outbox_connect_expiry";
  private static final Bson IS_ENTRY =
      Filters.and(
          Filters.regex("_id", "^%s$".formatted(StoredForm.INBOX_KEY_FORM)),
          Filters.exists(StoredForm.EXPIRES_AT));

  @Override
  public boolean exists() {
    return MongoStore.indexesOf(inbox()).contains(INDEX);
  }

  @Override
  public void requireOurs() {
    if (!exists()) {
      new Ownership(database, StoredForm.INBOX, IS_ENTRY).requireAvailable();
    }
  }

  @Override
  public void create() {
    // Do not create an existing index again, because a consumer may lack the privilege createIndex.
    if (exists()) {
      return;
    }
    inbox()
        .createIndex(
            Indexes.ascending(StoredForm.EXPIRES_AT),
            new IndexOptions().name(INDEX).expireAfter(0L, TimeUnit.SECONDS));
  }

  @Override
  public void drop() {
    inbox().drop();
  }

  private MongoCollection<Document> inbox() {
    return database.getCollection(StoredForm.INBOX);
  }

  @Override
  public String summary() {
    return "the collection inbox with its TTL index";
  }

  @Override
  public String script() {
    return """
    // For mongosh. Consumers need find, insert, update and listIndexes on inbox.
    db.inbox.createIndex({expires_at: 1}, {name: "%s", expireAfterSeconds: 0});
    """
        .formatted(INDEX);
  }
}
