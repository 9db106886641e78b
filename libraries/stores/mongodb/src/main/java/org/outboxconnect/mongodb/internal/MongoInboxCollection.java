package org.outboxconnect.mongodb.internal;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.StoredForm;

/** The collection {@code inbox}. Its index shows that it is installed. */
public record MongoInboxCollection(MongoCollection<Document> inbox) implements Definition {

  private static final String INDEX = "outbox_connect_expiry";

  @Override
  public boolean exists() {
    return MongoStore.indexesOf(inbox).contains(INDEX);
  }

  @Override
  public void create() {
    if (exists()) { // a consumer may lack the privilege createIndex
      return;
    }
    MongoStore.requireOurs(
        inbox,
        Filters.and(
            Filters.regex("_id", "^%s$".formatted(StoredForm.INBOX_KEY_FORM)),
            Filters.exists(StoredForm.EXPIRES_AT)));
    inbox.createIndex(
        Indexes.ascending(StoredForm.EXPIRES_AT),
        new IndexOptions().name(INDEX).expireAfter(0L, TimeUnit.SECONDS));
  }

  @Override
  public void drop() {
    inbox.drop();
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
