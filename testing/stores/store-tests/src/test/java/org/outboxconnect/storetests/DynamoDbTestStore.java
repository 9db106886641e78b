package org.outboxconnect.storetests;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.documentdemo.DynamoDbShop;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.dynamodb.internal.DynamoDbStore;
import org.outboxconnect.stack.document.MotoServer;
import org.springframework.kafka.listener.MessageListener;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

final class DynamoDbTestStore extends TestStore {

  static final MotoServer SERVER = MotoServer.start();
  static final DynamoDbClient CLIENT = DynamoDbShop.connect(SERVER);
  static final TransactWriteItemsRequest NOTHING = TransactWriteItemsRequest.builder().build();

  final String table = name + ".outbox";
  final DynamoDbOutbox writer = DynamoDbOutbox.of(CLIENT, table);

  @Override
  String product() {
    return "dynamodb";
  }

  @Override
  int port() {
    return SERVER.port();
  }

  @Override
  String url(int port) {
    return MotoServer.url(name, port);
  }

  @Override
  Map<String, String> environment() {
    return MotoServer.ENVIRONMENT;
  }

  @Override
  Open begin(List<OutboxEvent> events) {
    TransactWriteItemsRequest request = writer.append(NOTHING, events);
    return commits -> {
      if (commits) {
        CLIENT.transactWriteItems(request);
      }
    };
  }

  @Override
  public void write(List<OutboxEvent> events) {
    writer.write(NOTHING, events);
  }

  @Override
  InboxOutcome consume(String consumer, UUID id, OutboxEvent effect) {
    return DynamoDbInbox.of(name + ".inbox", consumer, TestStore.INBOX_RETENTION)
        .apply(id, NOTHING, request -> writer.write(request, List.of(effect)));
  }

  @Override
  void insert(Map<String, Object> fields, boolean isValidated) {
    Map<String, AttributeValue> item = new HashMap<>();
    fields.forEach((field, value) -> item.put(field, attribute(value)));
    item.put(
        "aggregate",
        fromS(
            Stream.of("aggregate_type", "aggregate_id")
                .map(item::remove)
                .filter(part -> part != null && part.s() != null)
                .map(AttributeValue::s)
                .collect(Collectors.joining(" "))));
    if (Stream.of("sequence", "pending", "created_at")
        .map(item::get)
        .anyMatch(key -> key != null && key.n() == null)) {
      throw new IllegalArgumentException(
          "DynamoDB refuses a key of another type; the emulator would store it");
    }
    CLIENT.putItem(put -> put.tableName(table).item(item));
  }

  private static AttributeValue attribute(Object value) {
    return switch (value) {
      case Number number -> fromN(new BigDecimal(number.toString()).toPlainString());
      case Instant time -> fromN(Long.toString(time.toEpochMilli()));
      case String text -> fromS(text);
      case null -> AttributeValue.fromNul(true);
      default -> AttributeValue.fromM(Map.of());
    };
  }

  @Override
  EventCollection events() {
    return new DynamoDbStore(CLIENT, () -> null, name + ".").outbox("outbox");
  }

  @Override
  MessageListener<String, byte[]> guideListener() {
    DynamoDbShop.createTable(CLIENT, name);
    return GuideSamples.consumeDynamoDb(
        CLIENT,
        name + ".inbox",
        key ->
            TransactWriteItem.builder()
                .put(put ->
                    put.tableName(name).item(Map.of("entry", fromS(key + UUID.randomUUID()))))
                .build());
  }

  @Override
  long shipments() {
    return CLIENT.scan(scan -> scan.tableName(name)).count();
  }

  @Override
  Set<String> fieldsOf(OutboxEvent event) {
    return CLIENT.scan(scan -> scan.tableName(table)).items().stream()
        .filter(item -> fromS(event.id().toString()).equals(item.get("id")))
        .findFirst()
        .orElseThrow()
        .keySet();
  }

  @Override
  AutoCloseable blockMarking() {
    return SERVER.deny("UpdateItem", "published_at");
  }

  @Override
  void clearLeases() {
    Map<String, AttributeValue> empty =
        Map.of(
            "kind",
            fromS("state"),
            "name",
            fromS("state"),
            "text",
            fromS(""),
            "version",
            fromN(Long.toString(System.currentTimeMillis())));
    CLIENT.putItem(put -> put.tableName(table + "_state").item(empty));
  }
}
