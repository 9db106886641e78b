package org.outboxconnect.storetests;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.documentdemo.DynamoDbShop;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.stack.document.MotoServer;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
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
  void insert(String id, Map<String, Object> fields) {
    Map<String, AttributeValue> item = new HashMap<>();
    fields.forEach(
        (field, value) ->
            item.put(
                field,
                value instanceof Number
                    ? fromN(value.toString())
                    : value instanceof Map
                        ? AttributeValue.fromM(Map.of())
                        : fromS(value.toString())));
    item.put(
        "aggregate",
        fromS(item.remove("aggregate_type").s() + " " + item.remove("aggregate_id").s()));
    item.putAll(
        Map.of("id", fromS(id), "created_at", fromN(Long.toString(System.currentTimeMillis()))));
    CLIENT.putItem(put -> put.tableName(table).item(item));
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
