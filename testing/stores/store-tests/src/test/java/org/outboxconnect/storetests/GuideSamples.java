package org.outboxconnect.storetests;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.api.gax.rpc.ApiExceptions;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.Transaction;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.bson.Document;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.firestore.FirestoreInbox;
import org.outboxconnect.firestore.FirestoreOutbox;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.FixedBackOff;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

/** The Java code of the guides, so that it compiles. {@link DocumentStoreIT} runs the consumers. */
final class GuideSamples {

  void relay(Map<String, String> kafka, CountDownLatch stopped) throws InterruptedException {
    // sample: relay
    String url = "mongodb://db:27017/shop?replicaSet=rs0";
    OutboxRelay relay = OutboxRelay.builder().url(url, null, null).kafka(kafka).start();
    // sample: end
    stopped.await();
    relay.close();
  }

  // sample: event-id
  static UUID messageId(ConsumerRecord<String, ?> record) {
    Map<String, String> headers = new HashMap<>();
    for (Header header : record.headers()) {
      headers.put(header.key(), header.value() == null ? null : new String(header.value(), UTF_8));
    }
    byte[] key = record.key() == null ? null : record.key().getBytes(UTF_8);
    return Inbox.forConsumer("shipping")
        .idFor(UUID.fromString(headers.get("eventId")), key, headers);
  }

  // sample: end

  void writeMongo(MongoClient client, MongoCollection<Document> orders) {
    // sample: mongodb-write
    MongoOutbox outbox = MongoOutbox.of(client, "shop");
    OutboxEvent event = OutboxEvent.of("order", "o-42", "OrderPlaced", "{\"total\": 12.5}");
    try (ClientSession session = client.startSession()) {
      session.withTransaction(() -> {
        orders.insertOne(session, new Document("_id", "o-42"));
        outbox.append(session, event);
        return null;
      });
    }
    // sample: end
  }

  // sample: container
  static MessageListenerContainer consume(
      String servers, String topic, MessageListener<String, byte[]> listener) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", servers, "auto.offset.reset", "earliest");
    var properties = new ContainerProperties(topic);
    properties.setGroupId("shipping");
    properties.setMessageListener(listener);
    var consumers =
        new DefaultKafkaConsumerFactory<>(
            settings, new StringDeserializer(), new ByteArrayDeserializer());
    var producers =
        new DefaultKafkaProducerFactory<>(
            settings, new StringSerializer(), new ByteArraySerializer());
    var deadLetters = new DeadLetterPublishingRecoverer(new KafkaTemplate<>(producers));
    var container = new KafkaMessageListenerContainer<>(consumers, properties);
    container.setCommonErrorHandler(
        new DefaultErrorHandler(deadLetters, new FixedBackOff(1_000, 4)));
    container.start();
    return container;
  }

  // sample: end

  static MessageListener<String, byte[]> consumeMongo(
      MongoClient client, String database, MongoCollection<Document> shipments) {
    // sample: mongodb-consume
    MongoInbox inbox = MongoInbox.of(client, database, "shipping", Duration.ofDays(30));
    MessageListener<String, byte[]> listener =
        record -> {
          try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
              if (inbox.record(session, messageId(record)) == InboxOutcome.FIRST_TIME) {
                shipments.insertOne(session, new Document("order", record.key()));
              }
              return null;
            });
          }
        };
    // sample: end
    return listener;
  }

  void writeDynamoDb(DynamoDbClient client, TransactWriteItem putOrder) {
    // sample: dynamodb-write
    DynamoDbOutbox outbox = DynamoDbOutbox.of(client, "shop.outbox");
    OutboxEvent event = OutboxEvent.of("order", "o-42", "OrderPlaced", "{\"total\": 12.5}");
    var request = TransactWriteItemsRequest.builder().transactItems(putOrder).build();
    outbox.write(request, List.of(event));
    // sample: end
  }

  static MessageListener<String, byte[]> consumeDynamoDb(
      DynamoDbClient client, String inboxTable, Function<String, TransactWriteItem> shipment) {
    // sample: dynamodb-consume
    DynamoDbInbox inbox = DynamoDbInbox.of(inboxTable, "shipping", Duration.ofDays(30));
    MessageListener<String, byte[]> listener =
        record -> {
          var request =
              TransactWriteItemsRequest.builder().transactItems(shipment.apply(record.key()));
          inbox.apply(messageId(record), request.build(), client::transactWriteItems);
        };
    // sample: end
    return listener;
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

  static MessageListener<String, byte[]> consumeFirestore(Firestore firestore) {
    // sample: firestore-consume
    FirestoreInbox inbox = FirestoreInbox.of(firestore, "shipping", Duration.ofDays(30));
    MessageListener<String, byte[]> listener =
        record -> {
          DocumentReference shipment = firestore.collection("shipments").document();
          Map<String, Object> fields = Map.of("order", record.key());
          UUID id = messageId(record);
          ApiExceptions.callAndTranslateApiException(
              firestore.runTransaction(tx -> inbox.apply(tx, id, () -> tx.set(shipment, fields))));
        };
    // sample: end
    return listener;
  }
}
