package org.outboxconnect.storetests;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.Transaction;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.bson.Document;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.firestore.FirestoreInbox;
import org.outboxconnect.firestore.FirestoreOutbox;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

/** The Java code of the guides, so that it compiles. */
abstract class GuideSamples {

  abstract TransactWriteItem shipmentFor(ConsumerRecord<String, String> record);

  void relay(Map<String, String> kafka, CountDownLatch stopped) throws InterruptedException {
    // sample: relay
    String url = "mongodb://db:27017/shop?replicaSet=rs0";
    OutboxRelay relay = OutboxRelay.builder().url(url, null, null).kafka(kafka).start();
    // sample: end
    stopped.await();
    relay.close();
  }

  // sample: event-id
  static UUID eventId(ConsumerRecord<?, ?> record) {
    return UUID.fromString(new String(record.headers().lastHeader("eventId").value(), UTF_8));
  }

  // sample: end

  void writeMongo(MongoClient client, MongoCollection<Document> orders) {
    // sample: mongodb-write
    MongoOutbox outbox = MongoOutbox.of(client, "shop");
    OutboxEvent event = OutboxEvent.of("order", "o-42", "OrderPlaced", "{\"total\": 12.5}");
    try (ClientSession session = client.startSession()) {
      session.withTransaction(
          () -> {
            orders.insertOne(session, new Document("_id", "o-42"));
            outbox.append(session, event);
            return null;
          });
    }
    // sample: end
  }

  void consumeMongo(
      MongoClient client,
      MongoCollection<Document> shipments,
      KafkaConsumer<String, String> consumer,
      AtomicBoolean running) {
    // sample: mongodb-consume
    MongoInbox inbox = MongoInbox.of(client, "shop", "shipping", Duration.ofDays(14));
    while (running.get()) {
      for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
        try (ClientSession session = client.startSession()) {
          session.withTransaction(
              () -> {
                if (inbox.record(session, eventId(record)) == InboxOutcome.FIRST_TIME) {
                  shipments.insertOne(session, new Document("order", record.key()));
                }
                return null;
              });
        }
      }
      consumer.commitSync();
    }
    // sample: end
  }

  void writeDynamoDb(DynamoDbClient client, TransactWriteItem putOrder) {
    // sample: dynamodb-write
    DynamoDbOutbox outbox = DynamoDbOutbox.of(client, "shop.outbox");
    OutboxEvent event = OutboxEvent.of("order", "o-42", "OrderPlaced", "{\"total\": 12.5}");
    var request = TransactWriteItemsRequest.builder().transactItems(putOrder).build();
    outbox.write(request, List.of(event));
    // sample: end
  }

  void consumeDynamoDb(
      DynamoDbClient client, KafkaConsumer<String, String> consumer, AtomicBoolean running) {
    // sample: dynamodb-consume
    DynamoDbInbox inbox = DynamoDbInbox.of("shop.inbox", "shipping", Duration.ofDays(14));
    while (running.get()) {
      for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
        var request = TransactWriteItemsRequest.builder().transactItems(shipmentFor(record));
        inbox.apply(eventId(record), request.build(), client::transactWriteItems);
      }
      consumer.commitSync();
    }
    // sample: end
  }

  void writeFirestore(Firestore firestore) throws Exception {
    // sample: firestore-write
    FirestoreOutbox outbox = FirestoreOutbox.of(firestore);
    OutboxEvent event = OutboxEvent.of("order", "o-42", "OrderPlaced", "{\"total\": 12.5}");
    Transaction.Function<Void> placeOrder =
        transaction -> {
          outbox.append(transaction, event); // after your reads, and before your writes
          transaction.set(firestore.document("orders/o-42"), Map.of("total", 12.5));
          return null;
        };
    firestore.runTransaction(placeOrder).get();
    // sample: end
  }

  void consumeFirestore(
      Firestore firestore, KafkaConsumer<String, String> consumer, AtomicBoolean running)
      throws Exception {
    // sample: firestore-consume
    FirestoreInbox inbox = FirestoreInbox.of(firestore, "shipping", Duration.ofDays(14));
    while (running.get()) {
      for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
        DocumentReference shipment = firestore.collection("shipments").document();
        Map<String, Object> fields = Map.of("order", record.key());
        UUID id = eventId(record);
        firestore.runTransaction(tx -> inbox.apply(tx, id, () -> tx.set(shipment, fields))).get();
      }
      consumer.commitSync();
    }
    // sample: end
  }
}
