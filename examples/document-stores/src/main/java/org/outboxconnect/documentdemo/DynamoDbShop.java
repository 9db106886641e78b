package org.outboxconnect.documentdemo;

import static java.util.Objects.requireNonNull;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.demo.DocumentStore;
import org.outboxconnect.dynamodb.DynamoDbInbox;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import org.outboxconnect.stack.document.MotoServer;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;

/** The shop in the emulator moto. */
public final class DynamoDbShop implements DocumentStore {

  private final MotoServer server = MotoServer.start();
  private final DynamoDbClient client = connect(server);
  private final DynamoDbOutbox outbox = DynamoDbOutbox.of(client, DocumentStores.NAME + ".outbox");
  private final DynamoDbInbox inbox =
      DynamoDbInbox.of(
          DocumentStores.NAME + ".inbox", DocumentStores.CONSUMER, DocumentStores.RETENTION);

  DynamoDbShop() {
    List.of(ORDERS, SHIPMENTS).forEach(table -> createTable(client, table));
  }

  /** A client of the emulator. */
  public static DynamoDbClient connect(MotoServer server) {
    return DynamoDbClient.builder()
        .region(Region.of(MotoServer.REGION))
        .endpointOverride(MotoServer.endpoint(server.port()))
        .build();
  }

  /** With the key {@code entry}. */
  public static void createTable(DynamoDbClient client, String name) {
    client.createTable(table ->
        table
            .tableName(name)
            .billingMode(BillingMode.PAY_PER_REQUEST)
            .attributeDefinitions(
                AttributeDefinition.builder()
                    .attributeName("entry")
                    .attributeType(ScalarAttributeType.S)
                    .build())
            .keySchema(
                KeySchemaElement.builder().attributeName("entry").keyType(KeyType.HASH).build()));
  }

  @Override
  public String url() {
    return MotoServer.url(DocumentStores.NAME, server.port());
  }

  @Override
  public Map<String, String> environment() {
    return MotoServer.ENVIRONMENT;
  }

  private static TransactWriteItemsRequest put(String table, Entry entry) {
    String text =
        entry.eventId() + " " + entry.orderId() + " " + entry.version() + " " + entry.position();
    return TransactWriteItemsRequest.builder()
        .transactItems(
            TransactWriteItem.builder()
                .put(put -> put.tableName(table).item(Map.of("entry", fromS(text))))
                .build())
        .build();
  }

  @Override
  public void write(Entry change, OutboxEvent event) {
    outbox.write(put(ORDERS, change), List.of(event));
  }

  @Override
  public void apply(Entry effect) {
    inbox.apply(
        UUID.fromString(effect.eventId()), put(SHIPMENTS, effect), client::transactWriteItems);
  }

  @Override
  public List<Entry> entries(String collection) {
    return client
        .scanPaginator(scan -> scan.tableName(collection).consistentRead(true))
        .items()
        .stream()
        .map(item -> requireNonNull(item.get("entry")).s().split(" ", -1))
        .map(parts ->
            new Entry(parts[0], parts[1], Long.parseLong(parts[2]), Long.parseLong(parts[3])))
        .toList();
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
