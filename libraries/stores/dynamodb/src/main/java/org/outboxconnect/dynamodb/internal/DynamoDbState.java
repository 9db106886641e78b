package org.outboxconnect.dynamodb.internal;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Reads and writes the state table of an outbox. That table holds one item for each <i>parked</i>
 * event, which is an event that a relay could not send. The table also holds one item for the
 * <i>shared state</i>, which records which relay owns which buckets (groups of aggregates).
 */
abstract class DynamoDbState extends Tables implements EventCollection {

  private static final String VERSION = "version";
  private static final String TEXT = "text";
  private static final String ENTRY = "parked";

  private final String stateTable;

  DynamoDbState(DynamoDbClient client, String table) {
    super(client, outbox(table));
    this.stateTable = table + StoredForm.STATE_SUFFIX;
  }

  private static Map<String, AttributeValue> recordKey(String kind, String name) {
    return Map.of(KIND, fromS(kind), NAME, fromS(name));
  }

  private static Map<String, AttributeValue> record(
      String kind, String name, long version, String text) {
    return Map.of(
        KIND, fromS(kind), NAME, fromS(name), VERSION, number(version), TEXT, fromS(text));
  }

  static boolean isRecord(Map<String, AttributeValue> item) {
    AttributeValue kind = item.get(KIND);
    return item.containsKey(TEXT)
        && (fromS(StoredForm.STATE_KEY).equals(kind) || fromS(ENTRY).equals(kind));
  }

  /**
   * Reads the shared state. If the table has no item for the state, this method returns the initial
   * state, and the first {@link #swap} creates the item. You can therefore create an empty state
   * table with a tool of your own, and do not have to add the item.
   */
  @Override
  public Optional<Versioned> state() {
    try {
      Map<String, AttributeValue> item =
          client
              .getItem(request ->
                  request
                      .tableName(stateTable)
                      .key(recordKey(StoredForm.STATE_KEY, StoredForm.STATE_KEY))
                      .consistentRead(true))
              .item();
      return Optional.of(
          item.isEmpty()
              ? new Versioned(0, "")
              : new Versioned(Attributes.whole(item, VERSION), requireNonNull(item.get(TEXT)).s()));
    } catch (DynamoDbException e) {
      // The outbox is not installed. Either the table is missing, or the application has a table of
      // this name with a different key schema, which causes a ValidationException.
      if (e instanceof ResourceNotFoundException
          || "ValidationException".equals(e.awsErrorDetails().errorCode())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  public List<String> entries() {
    return client
        .queryPaginator(request ->
            request
                .tableName(stateTable)
                .consistentRead(true)
                .keyConditionExpression("#kind = :kind")
                .expressionAttributeNames(Attributes.names("#kind"))
                .expressionAttributeValues(Map.of(":kind", fromS(ENTRY))))
        .items()
        .stream()
        .map(item -> requireNonNull(item.get(TEXT)).s())
        .toList();
  }

  @Override
  public boolean swap(Versioned next, Map<String, String> entries) {
    Put put =
        Put.builder()
            .tableName(stateTable)
            .item(record(StoredForm.STATE_KEY, StoredForm.STATE_KEY, next.version(), next.text()))
            .conditionExpression(
                next.version() == 1
                    ? "attribute_not_exists(#version) OR #version = :former"
                    : "#version = :former")
            .expressionAttributeNames(Attributes.names("#version"))
            .expressionAttributeValues(Map.of(":former", number(next.version() - 1)))
            .build();
    List<TransactWriteItem> actions = new ArrayList<>(List.of(Attributes.action(put)));
    entries.forEach((name, text) -> actions.add(change(name, next.version(), text)));
    try {
      // Use a transaction even for a single item, because a transaction has an idempotency token.
      // The SDK can retry a write that has in fact succeeded. Without the token, that retry would
      // find the new version, and report a conflict.
      client.transactWriteItems(request -> request.transactItems(actions));
      return true;
    } catch (TransactionCanceledException e) {
      if (e.cancellationReasons().stream()
          .filter(Attributes::hasFailed)
          .allMatch(reason ->
              Attributes.isTemporary(reason)
                  || reason.code().equals(Attributes.CONDITION_FAILED))) {
        return false;
      }
      throw e;
    }
  }

  private TransactWriteItem change(String entry, long version, String text) {
    TransactWriteItem.Builder action = TransactWriteItem.builder();
    return text.isEmpty()
        ? action.delete(delete -> delete.tableName(stateTable).key(recordKey(ENTRY, entry))).build()
        : action
            .put(put -> put.tableName(stateTable).item(record(ENTRY, entry, version, text)))
            .build();
  }
}
