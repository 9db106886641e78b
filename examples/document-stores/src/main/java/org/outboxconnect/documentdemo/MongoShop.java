package org.outboxconnect.documentdemo;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Projections;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.demo.DocumentStore;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.stack.document.MongoServer;

/** The shop in a replica set of one member. */
final class MongoShop implements DocumentStore {

  private final MongoServer server = MongoServer.start(1);
  private final MongoClient client = MongoClients.create(url());
  private final MongoDatabase database = client.getDatabase(DocumentStores.NAME);
  private final MongoOutbox outbox = MongoOutbox.of(client, DocumentStores.NAME);
  private final MongoInbox inbox =
      MongoInbox.of(client, DocumentStores.NAME, DocumentStores.CONSUMER, DocumentStores.RETENTION);

  MongoShop() {
    List.of(ORDERS, SHIPMENTS).forEach(database::createCollection);
  }

  @Override
  public String url() {
    return server.url(DocumentStores.NAME);
  }

  @Override
  public Map<String, String> environment() {
    return Map.of();
  }

  @Override
  public void write(Entry change, OutboxEvent event) {
    MongoCollection<Entry> orders = database.getCollection(ORDERS, Entry.class);
    try (ClientSession session = client.startSession()) {
      session.withTransaction(() -> {
        orders.insertOne(session, change);
        outbox.append(session, event);
        return true;
      });
    }
  }

  @Override
  public void apply(Entry effect) {
    MongoCollection<Entry> shipments = database.getCollection(SHIPMENTS, Entry.class);
    try (ClientSession session = client.startSession()) {
      session.withTransaction(() -> {
        if (inbox.record(session, UUID.fromString(effect.eventId())) == InboxOutcome.FIRST_TIME) {
          shipments.insertOne(session, effect);
        }
        return true;
      });
    }
  }

  @Override
  public List<Entry> entries(String collection) {
    return database
        .getCollection(collection, Entry.class)
        .find()
        .projection(Projections.excludeId())
        .into(new ArrayList<>());
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
