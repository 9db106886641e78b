package org.outboxconnect.compatibility;

import com.google.cloud.firestore.Firestore;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.firestore.FirestoreInbox;
import org.outboxconnect.firestore.FirestoreOutbox;
import org.outboxconnect.mongodb.MongoInbox;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.storeadmin.internal.Installable;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

/** Loaded once per version of the stores, so it may only use what all of them have. */
public final class StoreAdapter implements Store {

  private static final String CONSUMER = "billing/eu";
  private static final Duration RETENTION = Duration.ofDays(14);
  private static final TransactWriteItemsRequest NOTHING =
      TransactWriteItemsRequest.builder().build();

  /** Runs a relay. The arguments are the store's URL, Kafka, and settings as {@code key=value}. */
  public static void main(String[] arguments) throws InterruptedException {
    Map<String, String> settings = new HashMap<>();
    Stream.of(arguments)
        .skip(2)
        .map(each -> each.split("=", 2))
        .forEach(pair -> settings.put(pair[0], pair[1]));
    new StoreAdapter().relay(arguments[0], arguments[1], "released", settings);
    Thread.currentThread().join(); // until it is killed
  }

  @Override
  public AutoCloseable relay(
      String url, String bootstrapServers, String name, Map<String, String> settings) {
    // No StoreUrl here: main() runs without ReleasedClassLoader, which maps that class's package.
    boolean isSql = url.startsWith("jdbc:");
    OutboxRelay.Builder relay =
        OutboxRelay.builder()
            .url(
                url,
                isSql ? SqlDatabaseServer.USER : null,
                isSql ? SqlDatabaseServer.PASSWORD : null)
            .kafka(Map.of("bootstrap.servers", bootstrapServers))
            .instanceName(name);
    settings.forEach(relay::setting);
    return relay.start();
  }

  static StoreAdmin admin(String url) {
    return StoreAdmin.of(withLogin(url), Duration.ofMinutes(1));
  }

  private static StoreUrl withLogin(String url) {
    return url.startsWith("jdbc:")
        ? new StoreUrl(url, SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD)
        : new StoreUrl(url, null, null);
  }

  @Override
  public Class<?> productClass() {
    return StoreAdmin.class;
  }

  @Override
  public List<String> definitions(String url) {
    try (StoreAdmin admin = admin(url)) {
      return parts(admin)
          .flatMap(part -> Stream.of(part.script().split(";", -1)))
          .map(String::strip)
          .filter(statement -> statement.startsWith("CREATE ") || statement.startsWith("ALTER "))
          .toList();
    }
  }

  @Override
  public void install(String url) {
    try (StoreAdmin admin = admin(url)) {
      parts(admin).forEach(part -> part.installation().ifPresent(change -> change.action().run()));
    }
  }

  private static Stream<Installable> parts(StoreAdmin admin) {
    return Stream.of(admin.outbox("outbox"), admin.inbox());
  }

  @Override
  public void write(Location store, List<Event> events) throws Exception {
    for (Event event : events) {
      write(
          store,
          OutboxEvent.builder()
              .id(event.id())
              .aggregateType(event.aggregateType())
              .aggregateId(event.aggregateId())
              .eventType("Changed")
              .header("tenant", "Müller & Co")
              .payloadJson(event.payload())
              .build());
    }
  }

  @Override
  public List<UUID> produce(Location store, String topic) throws Exception {
    List<OutboxEvent> events = ProducerAdapter.events(topic);
    for (OutboxEvent event : events) {
      write(store, event);
    }
    return events.stream().map(OutboxEvent::id).toList();
  }

  private static void write(Location store, OutboxEvent event) throws Exception {
    Object client = store.client();
    switch (client) {
      case MongoClient mongo -> {
        try (ClientSession session = mongo.startSession()) {
          session.withTransaction(() -> {
            MongoOutbox.of(mongo, store.name()).append(session, event);
            return true;
          });
        }
      }
      case DynamoDbClient dynamo ->
          DynamoDbOutbox.of(dynamo, store.name() + ".outbox").write(NOTHING, List.of(event));
      case Firestore firestore -> {
        firestore
            .runTransaction(transaction -> {
              FirestoreOutbox.of(firestore).append(transaction, event);
              return true;
            })
            .get();
      }
      default -> {
        try (Connection connection = ((DataSource) client).getConnection()) {
          connection.setAutoCommit(false);
          OutboxWriter.builder().mode(OutboxMode.RETAINED).build().append(connection, event);
          connection.commit();
        }
      }
    }
  }

  @Override
  public String receive(Location store, UUID id) throws Exception {
    return record(store, id).name();
  }

  private static InboxOutcome record(Location store, UUID id) throws Exception {
    Object client = store.client();
    return switch (client) {
      case MongoClient mongo -> {
        try (ClientSession session = mongo.startSession()) {
          yield session.withTransaction(
              () -> MongoInbox.of(mongo, store.name(), CONSUMER, RETENTION).record(session, id));
        }
      }
      case DynamoDbClient dynamo ->
          DynamoDbInbox.of(store.name() + ".inbox", CONSUMER, RETENTION)
              .apply(id, NOTHING, dynamo::transactWriteItems);
      case Firestore firestore -> {
        FirestoreInbox inbox = FirestoreInbox.of(firestore, CONSUMER, RETENTION);
        yield firestore.runTransaction(transaction -> inbox.apply(transaction, id, () -> {})).get();
      }
      default -> {
        try (Connection connection = ((DataSource) client).getConnection()) {
          connection.setAutoCommit(false);
          InboxOutcome outcome = Inbox.forConsumer(CONSUMER).record(connection, id);
          connection.commit();
          yield outcome;
        }
      }
    };
  }
}
