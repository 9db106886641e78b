package org.outboxconnect.dynamodb;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.dynamodb.internal.Attributes.action;
import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.dynamodb.internal.Attributes;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.GetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Adds events to the caller's {@code TransactWriteItems} request. The events are published if, and
 * only if, that transaction succeeds. Thread-safe.
 *
 * <p>The events of an aggregate have consecutive sequence numbers. Each aggregate has a
 * <i>counter</i>, which is an item that holds the aggregate's highest sequence number. This class
 * adds one action to the request for each event, and one for the counter of each aggregate. The
 * counter's action succeeds only if the counter has not changed since it was read. So if two
 * concurrent transactions append to the same aggregate, one of them is cancelled.
 */
public final class DynamoDbOutbox {

  /**
   * The maximum size of a stored payload. It leaves room for the key and 64 KiB of headers in an
   * item of 400 KiB.
   */
  private static final int MAX_STORED_BYTES = 340_000;

  private static final int MAX_KEY_BYTES = 2_048;
  private static final int MAX_ATTEMPTS = 12;

  private final DynamoDbClient client;
  private final String table;
  private final OutboxWriter rules;

  /**
   * The aggregates whose counter is lower than the sequence number of one of their stored events,
   * as can happen after a restore. Each aggregate is mapped to the highest sequence number that a
   * failed write found to be taken.
   */
  private final Map<String, Long> behind = new ConcurrentHashMap<>();

  private DynamoDbOutbox(DynamoDbClient client, String table, OutboxWriter rules) {
    this.client = client;
    this.table = table;
    this.rules = rules;
  }

  /** Creates a writer for a table such as {@code shop.outbox}, with the default settings. */
  public static DynamoDbOutbox of(DynamoDbClient client, String table) {
    return of(client, table, OutboxWriter.builder().build());
  }

  /**
   * Creates a writer for a table such as {@code shop.outbox}, with the given settings.
   *
   * @param rules an {@link OutboxWriter} that only supplies settings: the payload limit, the
   *     storage for large payloads, the topic pattern and the trace context. Its settings for the
   *     table, the write mode and locking are ignored
   */
  public static DynamoDbOutbox of(DynamoDbClient client, String table, OutboxWriter rules) {
    return new DynamoDbOutbox(client, table, rules);
  }

  /**
   * Runs the caller's transaction with these events. If a concurrent writer has appended to one of
   * the same aggregates first, or if DynamoDB has throttled the transaction, this method retries up
   * to 11 times.
   *
   * @param request the caller's transaction. It must not have a client request token, because each
   *     attempt writes different items.
   * @throws TransactionCanceledException if the transaction is cancelled for any other cause, or
   *     the last attempt fails. The exception lists the cancellation reasons of the caller's
   *     actions first.
   */
  public TransactWriteItemsResponse write(
      TransactWriteItemsRequest request, List<OutboxEvent> events) {
    if (request.clientRequestToken() != null) {
      throw new IllegalArgumentException(
          "Cannot write events with a client request token, because a retry changes the items. [Hint: omit it, or call append and keep the request that it returns]");
    }
    List<OutboxWriter.Row> rows = rules.rows(events, MAX_STORED_BYTES);
    for (int attempt = 1; ; attempt++) {
      TransactWriteItemsRequest whole = withRows(request, rows);
      try {
        return client.transactWriteItems(whole);
      } catch (TransactionCanceledException e) {
        if (attempt == MAX_ATTEMPTS || !isConflict(whole, e)) {
          throw e;
        }
        LockSupport.parkNanos(
            TimeUnit.MILLISECONDS.toNanos(
                ThreadLocalRandom.current().nextInt(Math.min(1_000, 5 << attempt))));
      }
    }
  }

  /**
   * Returns a copy of the caller's request in which the events follow the caller's own actions.
   * This method reads the aggregates' counters, but writes nothing. <b>Send the request that it
   * returns.</b>
   *
   * @throws IllegalArgumentException if the transaction would exceed DynamoDB's limits
   * @throws org.outboxconnect.client.InvalidEventException if an event cannot be delivered
   */
  public TransactWriteItemsRequest append(
      TransactWriteItemsRequest request, List<OutboxEvent> events) {
    return withRows(request, rules.rows(events, MAX_STORED_BYTES));
  }

  /**
   * Whether only concurrent writers or throttling cancelled a request from {@link #append}. If so,
   * call {@link #append} again with the original request, and send the result.
   */
  public boolean isConflict(TransactWriteItemsRequest sent, TransactionCanceledException failure) {
    List<CancellationReason> reasons = failure.cancellationReasons();
    List<Integer> failed =
        IntStream.range(0, reasons.size())
            .filter(index -> Attributes.hasFailed(reasons.get(index)))
            .boxed()
            .toList();
    noteCountersBehind(
        sent,
        failed.stream()
            .filter(index -> Attributes.CONDITION_FAILED.equals(reasons.get(index).code()))
            .toList());
    return !failed.isEmpty()
        && failed.stream()
            .allMatch(index -> {
              String code = reasons.get(index).code();
              Put put = sent.transactItems().get(index).put();
              boolean isOurs = put != null && put.tableName().equals(table);
              return Attributes.isTemporary(reasons.get(index))
                  || (isOurs && code.equals(Attributes.CONDITION_FAILED));
            });
  }

  /**
   * Records the aggregates whose counter is behind their stored events, so that the next attempt
   * skips the sequence numbers that are taken.
   *
   * <p>A counter can be behind after a restore. Suppose that the backup contains event 8, but its
   * counter still says 7. The next write then uses the number 8 again. DynamoDB refuses the put of
   * the event, but reports no failure for the put of the counter. This method looks for that
   * combination. A concurrent writer cannot cause it, because that writer would have changed the
   * counter too, and DynamoDB would have refused both puts.
   */
  private void noteCountersBehind(TransactWriteItemsRequest sent, List<Integer> refused) {
    refused.stream()
        .flatMap(index -> Stream.ofNullable(sent.transactItems().get(index).put()))
        .filter(put -> put.tableName().equals(table))
        .map(Put::item)
        .collect(
            Collectors.groupingBy(
                item -> requireNonNull(item.get(Attributes.AGGREGATE)).s(),
                Collectors.summarizingLong(item -> Attributes.whole(item, StoredForm.SEQUENCE))))
        .forEach((aggregate, sequences) -> {
          if (sequences.getMin() != Attributes.COUNTER) {
            behind.put(aggregate, sequences.getMax());
          }
        });
  }

  /**
   * Queries the highest sequence number that is stored for an aggregate. If the writer lacks the
   * privilege to query, this method returns {@code known}, which is the highest number that the
   * previous attempt to write found to be taken. The retries still make progress in that case,
   * because each attempt skips at least the numbers with which the previous attempt collided.
   */
  private long highestStored(String aggregate, long known) {
    try {
      return client
          .query(query ->
              query
                  .tableName(table)
                  .consistentRead(true)
                  .scanIndexForward(false)
                  .limit(1)
                  .keyConditionExpression("#aggregate = :aggregate")
                  .expressionAttributeNames(Map.of("#aggregate", Attributes.AGGREGATE))
                  .expressionAttributeValues(Map.of(":aggregate", fromS(aggregate))))
          .items()
          .stream()
          .mapToLong(item -> Attributes.whole(item, StoredForm.SEQUENCE))
          .max()
          .orElse(known);
    } catch (DynamoDbException denied) {
      return known;
    }
  }

  private TransactWriteItemsRequest withRows(
      TransactWriteItemsRequest request, List<OutboxWriter.Row> rows) {
    List<TransactWriteItem> actions = new ArrayList<>(request.transactItems());
    TransactionLimits.requireCount(actions.size() + rows.size());
    AttributeValue now = number(Instant.now().toEpochMilli());
    StoredForm.byAggregate(rows)
        .forEach((aggregate, events) -> {
          long sequence = reserve(actions, aggregate, events.size());
          for (OutboxWriter.Row row : events) {
            Map<String, AttributeValue> item = new HashMap<>(Attributes.key(aggregate, ++sequence));
            StoredForm.fieldsOf(row, sequence)
                .forEach((name, value) ->
                    item.put(
                        name,
                        value instanceof Number whole
                            ? number(whole.longValue())
                            : fromS(value.toString())));
            item.keySet()
                .removeAll(
                    List.of(
                        StoredForm.AGGREGATE_TYPE,
                        // Omit the aggregate's type and ID, which the key already holds.
                        StoredForm.AGGREGATE_ID));
            item.putAll(Map.of(StoredForm.ID, fromS(row.id()), StoredForm.CREATED_AT, now));
            actions.add(Attributes.insert(table, item));
          }
        });
    TransactionLimits.require(actions);
    return request.toBuilder().transactItems(actions).build();
  }

  /**
   * Reserves sequence numbers by adding an action that advances the aggregate's counter. If an
   * earlier call of {@link #append} has already added such an action to the request, that action is
   * changed instead. Returns the sequence number that precedes the first reserved number.
   */
  private long reserve(List<TransactWriteItem> actions, String aggregate, int count) {
    if (aggregate.getBytes(StandardCharsets.UTF_8).length > MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "An event's aggregate type and ID exceed the 2,048 bytes of a DynamoDB key. [Hint: use a shorter ID, such as a hash]");
    }
    Map<String, AttributeValue> key = Attributes.key(aggregate, Attributes.COUNTER);
    for (int index = 0; index < actions.size(); index++) {
      Put put = actions.get(index).put();
      if (put != null
          && put.tableName().equals(table)
          && put.item().entrySet().containsAll(key.entrySet())) {
        long last = Attributes.whole(put.item(), StoredForm.LAST);
        actions.set(index, action(put.toBuilder().item(counter(key, last + count)).build()));
        return last;
      }
    }
    GetItemResponse stored =
        client.getItem(get -> get.tableName(table).key(key).consistentRead(true));
    long counted = stored.item().isEmpty() ? 0 : Attributes.whole(stored.item(), StoredForm.LAST);
    Long collided = behind.remove(aggregate);
    long last = collided == null ? counted : Math.max(counted, highestStored(aggregate, collided));
    Put.Builder put =
        Put.builder()
            .tableName(table)
            .item(counter(key, last + count))
            .expressionAttributeNames(Map.of("#last", StoredForm.LAST));
    actions.add(
        action(
            (stored.item().isEmpty()
                    ? put.conditionExpression("attribute_not_exists(#last)")
                    : put.conditionExpression("#last = :last")
                        .expressionAttributeValues(Map.of(":last", number(counted))))
                .build()));
    return last;
  }

  private static Map<String, AttributeValue> counter(Map<String, AttributeValue> key, long last) {
    Map<String, AttributeValue> item = new HashMap<>(key);
    item.put(StoredForm.LAST, number(last));
    return item;
  }
}
