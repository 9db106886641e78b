package org.outboxconnect.dynamodb.internal;

import static org.outboxconnect.dynamodb.internal.DynamoDbEvents.SUMMARY;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ScanResponse;

/** Reads stored events for administration tools such as {@code outboxctl}. */
final class Selections {
  private Selections() {}

  /**
   * Reads the events of a selection. It queries by key if the selection names one aggregate, and
   * otherwise scans the table.
   */
  static Cursor read(DynamoDbClient client, String table, OutboxAdmin.Selection selection) {
    Map<String, String> names = Attributes.names(SUMMARY + " #last");
    String isEvent = "attribute_not_exists(#last)";
    Iterator<List<Map<String, AttributeValue>>> pages =
        selection.aggregateType() == null || selection.aggregateId() == null
            ? client
                .scanPaginator(scan ->
                    scan.tableName(table)
                        .consistentRead(true)
                        .projectionExpression(SUMMARY)
                        .filterExpression(isEvent)
                        .expressionAttributeNames(names))
                .stream()
                .map(ScanResponse::items)
                .iterator()
            : client
                .queryPaginator(query ->
                    query
                        .tableName(table)
                        .consistentRead(true)
                        .projectionExpression(SUMMARY)
                        .filterExpression(isEvent)
                        .expressionAttributeNames(names)
                        .keyConditionExpression("#aggregate = :aggregate")
                        .expressionAttributeValues(
                            Map.of(
                                ":aggregate",
                                fromS(selection.aggregateType() + " " + selection.aggregateId()))))
                .stream()
                .map(QueryResponse::items)
                .iterator();
    return () -> pages.hasNext() ? pages.next().stream().map(Attributes::item).toList() : null;
  }
}
