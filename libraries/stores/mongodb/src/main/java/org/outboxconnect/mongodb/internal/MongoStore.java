package org.outboxconnect.mongodb.internal;

import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.bson.Document;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.Finding;

/** Gives access to one MongoDB database. Closing this store closes the client. */
public final class MongoStore implements DocumentDatabase {

  /** The error codes for a missing privilege: 13 from a MongoDB server, and 8000 from Atlas. */
  public static final Set<Integer> DENIED = Set.of(13, 8000);

  private static final int NOT_SUPPORTED_ON_VIEW = 166;

  private final MongoClient client;
  private final MongoDatabase database;

  MongoStore(MongoClient client, String name) {
    this.client = client;
    this.database = plain(client, name);
  }

  /**
   * Returns a database that uses the default codecs and reads from the primary, whatever the
   * application has configured.
   */
  public static MongoDatabase plain(MongoClient client, String database) {
    return client
        .getDatabase(database)
        .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
        .withReadPreference(ReadPreference.primary());
  }

  /** Returns the names of a collection's indexes, or an empty set if the collection is a view. */
  static Set<String> indexesOf(MongoCollection<Document> collection) {
    try {
      return collection.listIndexes().map(index -> index.getString("name")).into(new HashSet<>());
    } catch (MongoCommandException e) {
      if (e.getErrorCode() != NOT_SUPPORTED_ON_VIEW) {
        throw e;
      }
      return new HashSet<>();
    }
  }

  @Override
  public List<String> outboxCandidates() {
    return StoredForm.outboxesAmong(
        database
            .listCollectionNames()
            .authorizedCollections(true)
            .into(new ArrayList<>())
            .stream());
  }

  @Override
  public EventCollection outbox(String name) {
    return new MongoEvents(client, database, name);
  }

  @Override
  public Definition inbox() {
    return new MongoInboxCollection(database);
  }

  @Override
  public boolean isMetered() {
    return false;
  }

  @Override
  public List<Finding> check() {
    Document hello = database.runCommand(new Document("hello", 1));
    return hello.containsKey("setName") || "isdbgrid".equals(hello.get("msg"))
        ? List.of()
        : List.of(
            new Finding(
                true,
                "no-replica-set",
                "server",
                "The MongoDB server is standalone",
                "It has no transactions and no change streams",
                "start it with --replSet, and run rs.initiate(); one member is enough"));
  }

  /**
   * Closes the client on another thread, so that the caller does not block. The driver ends its
   * server sessions before it closes, and would keep the caller waiting if the server hangs.
   */
  @Override
  public void close() {
    Daemons.named("outbox-mongodb-close").newThread(client::close).start();
  }
}
