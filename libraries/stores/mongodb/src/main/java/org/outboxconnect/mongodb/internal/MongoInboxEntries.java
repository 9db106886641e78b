package org.outboxconnect.mongodb.internal;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable;
import org.outboxconnect.document.internal.StoredForm;

/** The documents of one consumer in the collection {@code inbox}. Thread-safe. */
public final class MongoInboxEntries {
  private static final String KEY_HASH = "key_hash";
  private static final String TYPE_HASH = "type_hash";

  private final MongoCollection<Document> inbox;
  private final MongoInboxCollection definition;
  private final String prefix;
  private final Duration retention;
  private final TransactionCheck check;

  /** Prepares the access, without connecting. */
  public MongoInboxEntries(
      MongoClient client, String database, String consumer, Duration retention) {
    this.definition = new MongoInboxCollection(MongoStore.plain(client, database));
    this.inbox = definition.database().getCollection(StoredForm.INBOX);
    this.prefix = StoredForm.inboxPrefix(consumer, retention);
    this.retention = retention;
    this.check =
        new TransactionCheck(
            client, "the inbox of [%s]".formatted(database), definition::isComplete);
  }

  /** Creates the collection and its index if they are missing. */
  public void install() {
    definition.requireOurs();
    definition.create();
  }

  /** Records the entries in the session's transaction. */
  public List<InboxTable.Recorded> record(ClientSession session, List<InboxEntry> entries) {
    check.require(session);
    return new InSession(session).record(entries);
  }

  /** Deletes the documents with these IDs in the session's transaction. */
  public void remove(ClientSession session, List<UUID> ids) {
    check.require(session);
    inbox.deleteMany(session, having(ids));
  }

  private Bson having(List<UUID> ids) {
    return ids.size() == 1
        ? eq(prefix + ids.get(0))
        : in("_id", ids.stream().map(id -> prefix + id).toList());
  }

  private final class InSession implements InboxTable<MongoException> {
    private final ClientSession session;

    InSession(ClientSession session) {
      this.session = session;
    }

    /** Uses upserts, because an insert would abort the transaction on a duplicate. */
    @Override
    public Set<UUID> insert(List<InboxEntry> entries) {
      Date expiry = Date.from(Instant.now().plus(retention));
      Set<UUID> refused = entries.stream().map(InboxEntry::id).collect(Collectors.toSet());
      inbox
          .bulkWrite(session, entries.stream().map(entry -> upsert(entry, expiry)).toList())
          .getUpserts()
          .forEach(inserted -> refused.remove(entries.get(inserted.getIndex()).id()));
      return refused;
    }

    private UpdateOneModel<Document> upsert(InboxEntry entry, Date expiry) {
      Document fields =
          new Document("_id", prefix + entry.id()).append(StoredForm.EXPIRES_AT, expiry);
      if (entry.ownId() != null) {
        fields.append(KEY_HASH, entry.hashes().key()).append(TYPE_HASH, entry.hashes().type());
      }
      return new UpdateOneModel<>(
          having(entry.rowIds()),
          new Document("$setOnInsert", fields),
          new UpdateOptions().upsert(true));
    }

    @Override
    public Map<UUID, InboxEntry.Hashes> read(List<UUID> ids) {
      Map<UUID, InboxEntry.Hashes> found = new HashMap<>();
      for (Document document : inbox.find(session, having(ids))) {
        found.put(
            UUID.fromString(document.getString("_id").substring(prefix.length())),
            new InboxEntry.Hashes(document.getLong(KEY_HASH), document.getLong(TYPE_HASH)));
      }
      return found;
    }

    @Override
    public MongoException conflict(String problem) {
      MongoException conflict = new MongoException(problem);
      conflict.addLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
      return conflict;
    }
  }
}
