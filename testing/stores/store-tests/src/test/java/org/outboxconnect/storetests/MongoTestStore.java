package org.outboxconnect.storetests;

import com.mongodb.ReadConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.InsertOneOptions;
import com.mongodb.client.model.Updates;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.bson.Document;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.mongodb.internal.MongoEvents;
import org.outboxconnect.stack.document.MongoServer;
import org.springframework.kafka.listener.MessageListener;

final class MongoTestStore extends TestStore {

  private static final MongoServer SERVER = MongoServer.start(1, "--wiredTigerCacheSizeGB", "0.25");
  static final MongoClient CLIENT = MongoClients.create(SERVER.url("admin"));

  final MongoDatabase database = CLIENT.getDatabase(name);
  final MongoOutbox writer = MongoOutbox.of(CLIENT, name);

  @Override
  String product() {
    return "mongodb";
  }

  @Override
  int port() {
    return SERVER.port();
  }

  @Override
  String url(int port) {
    return MongoServer.url(name, port);
  }

  @Override
  Open begin(List<OutboxEvent> events) {
    ClientSession session = CLIENT.startSession();
    session.startTransaction();
    writer.appendAll(session, events);
    return commits -> {
      try (session) {
        if (commits) {
          session.commitTransaction();
        }
      }
    };
  }

  static void write(MongoClient client, MongoOutbox writer, List<OutboxEvent> events) {
    try (ClientSession session = client.startSession()) {
      session.withTransaction(() -> {
        writer.appendAll(session, events);
        return true;
      });
    }
  }

  @Override
  public void write(List<OutboxEvent> events) {
    write(CLIENT, writer, events);
  }

  @Override
  InboxOutcome consume(String consumer, UUID id, OutboxEvent effect) {
    try (ClientSession session = CLIENT.startSession()) {
      return session.withTransaction(() -> {
        InboxOutcome outcome =
            MongoInbox.of(CLIENT, name, consumer, TestStore.INBOX_RETENTION).record(session, id);
        if (outcome == InboxOutcome.FIRST_TIME) {
          writer.append(session, effect);
        }
        database.getCollection("outbox").find(session).first(); // the transaction is still usable
        return outcome;
      });
    }
  }

  @Override
  void insert(Map<String, Object> fields, boolean isValidated) {
    Document document = new Document(fields);
    if (document.containsKey("id")) {
      document.put("_id", document.remove("id"));
    }
    database
        .getCollection("outbox")
        .insertOne(document, new InsertOneOptions().bypassDocumentValidation(!isValidated));
  }

  @Override
  EventCollection events() {
    return new MongoEvents(CLIENT, database.withReadConcern(ReadConcern.MAJORITY), "outbox");
  }

  @Override
  MessageListener<String, byte[]> guideListener() {
    return GuideSamples.consumeMongo(CLIENT, name, database.getCollection("shipments"));
  }

  @Override
  long shipments() {
    return database.getCollection("shipments").countDocuments();
  }

  @Override
  Set<String> fieldsOf(OutboxEvent event) {
    return database
        .getCollection("outbox")
        .find(Filters.eq(event.id().toString()))
        .first()
        .keySet();
  }

  @Override
  AutoCloseable blockMarking() {
    database.runCommand(
        new Document("collMod", "outbox").append("validator", Filters.exists("pending")));
    return () ->
        database.runCommand(new Document("collMod", "outbox").append("validator", new Document()));
  }

  @Override
  OptionalLong examined() {
    Document counts =
        database
            .runCommand(new Document("serverStatus", 1))
            .getEmbedded(List.of("metrics", "queryExecutor"), Document.class);
    return OptionalLong.of(counts.getLong("scanned") + counts.getLong("scannedObjects"));
  }

  @Override
  void clearLeases() {
    database
        .getCollection("outbox_state")
        .updateOne(
            Filters.eq("state"),
            Updates.combine(Updates.set("text", ""), Updates.inc("version", 1)));
  }
}
