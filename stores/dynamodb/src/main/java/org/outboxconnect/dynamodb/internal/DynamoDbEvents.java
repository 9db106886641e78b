package org.outboxconnect.dynamodb.internal;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.document.internal.Parallel;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.ReplayHeaders;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.ScanRequest;
import software.amazon.awssdk.services.dynamodb.model.ScanResponse;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/** An outbox in DynamoDB. The SDK retries throttled requests. */
final class DynamoDbEvents extends Tables implements EventCollection {

  static final String SUMMARY =
      "#aggregate, #sequence, #id, #event_type, #size, #created_at, #pending, #published_at, #replay";

  private static final String VERSION = "version";
  private static final String TEXT = "text";
  private static final String ENTRY = "parked";
  private static final int MAX_KEYS = 100;

  private final Supplier<DynamoDbStreamsClient> streams;
  private final String table;
  private final String stateTable;

  DynamoDbEvents(DynamoDbClient client, Supplier<DynamoDbStreamsClient> streams, String table) {
    super(client, outbox(table));
    this.streams = streams;
    this.table = table;
    this.stateTable = table + StoredForm.STATE_SUFFIX;
  }

  @Override
  public Cursor pending(Set<Integer> buckets, Predicate<Item> wanted) {
    return new Pass(
        client, table, backlog(), item -> buckets.contains(item.bucket()) && wanted.test(item));
  }

  /** One scan of the sparse index costs less than a query for each bucket. */
  @Override
  public Cursor backlog() {
    return cursor(ScanRequest.builder().tableName(table).indexName(PENDING_INDEX).limit(500));
  }

  @Override
  public Cursor scan(OutboxAdmin.Selection selection) {
    return cursor(
        ScanRequest.builder()
            .tableName(table)
            .consistentRead(true)
            .projectionExpression(SUMMARY)
            .filterExpression("attribute_not_exists(#last)")
            .expressionAttributeNames(Attributes.names(SUMMARY + " #last")));
  }

  private Cursor cursor(ScanRequest.Builder request) {
    Iterator<ScanResponse> pages = client.scanPaginator(request.build()).iterator();
    return () ->
        pages.hasNext() ? pages.next().items().stream().map(Attributes::item).toList() : null;
  }

  @Override
  public List<Item> fetch(List<String> keys, boolean withContent) {
    return Parallel.map(Items.chunks(keys, MAX_KEYS), chunk -> fetchAtOnce(chunk, withContent))
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  /** DynamoDB returns a part if the result is large or the table is throttled. */
  private List<Item> fetchAtOnce(List<String> keys, boolean withContent) {
    KeysAndAttributes.Builder all =
        KeysAndAttributes.builder()
            .keys(keys.stream().map(Attributes::key).toList())
            .consistentRead(true);
    if (!withContent) {
      all.projectionExpression(SUMMARY).expressionAttributeNames(Attributes.names(SUMMARY));
    }
    List<Item> items = new ArrayList<>();
    Map<String, KeysAndAttributes> left = Map.of(table, all.build());
    for (int round = 0; !left.isEmpty(); round++) {
      if (round > 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10L << Math.min(round, 6)));
      }
      BatchGetItemResponse response =
          client.batchGetItem(BatchGetItemRequest.builder().requestItems(left).build());
      response
          .responses()
          .getOrDefault(table, List.of())
          .forEach(item -> items.add(Attributes.item(item)));
      left = response.unprocessedKeys();
      if (round == MAX_KEYS && !left.isEmpty()) {
        throw new Failure.Known(Failure.OTHER, "DynamoDB keeps leaving keys unprocessed");
      }
    }
    return items;
  }

  /**
   * In order within an aggregate, so that a partial failure leaves no pending event before a marked
   * one.
   */
  @Override
  public void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded) {
    Map<String, AttributeValue> values =
        new HashMap<>(
            Map.of(
                ":now",
                number(now.toEpochMilli()),
                ":expires",
                number(expiresAt.getEpochSecond())));
    if (isDiscarded) {
      values.put(":replay", fromS(ReplayHeaders.DISCARDED));
    }
    update(
        items,
        "SET #published_at = :now, #expires_at = :expires%s REMOVE #pending"
            .formatted(isDiscarded ? ", #replay = :replay" : ""),
        item -> values);
  }

  @Override
  public int replay(List<Item> items, String replayHeaders) {
    return update(
        items,
        "SET #pending = :bucket, #replay = :replay REMOVE #published_at, #expires_at",
        item -> Map.of(":bucket", number(item.homeBucket()), ":replay", fromS(replayHeaders)));
  }

  private int update(
      List<Item> items, String change, Function<Item, Map<String, AttributeValue>> values) {
    List<List<Item>> aggregates =
        List.copyOf(
            items.stream().collect(Collectors.groupingBy(Attributes::aggregateOf)).values());
    return Parallel.map(
            aggregates,
            events ->
                events.stream().filter(item -> update(item, change, values.apply(item))).count())
        .stream()
        .mapToInt(Long::intValue)
        .sum();
  }

  /**
   * Without the condition, it would recreate an expired item, or change another event with the same
   * key.
   */
  private boolean update(Item item, String change, Map<String, AttributeValue> given) {
    boolean hasId = !StoredForm.ID.equals(item.invalidField());
    String condition = hasId ? "#id IN (:id, :upper)" : "attribute_exists(#aggregate)";
    Map<String, AttributeValue> values = new HashMap<>(given);
    if (hasId) {
      values.putAll(
          Map.of(
              ":id",
              fromS(item.event().id()),
              ":upper",
              fromS(item.event().id().toUpperCase(Locale.ROOT))));
    }
    return succeeds(
        () ->
            client.updateItem(
                request ->
                    request
                        .tableName(table)
                        .key(Attributes.key(item.key()))
                        .updateExpression(change)
                        .conditionExpression(condition)
                        .expressionAttributeNames(Attributes.names(change + " " + condition))
                        .expressionAttributeValues(values)));
  }

  private static boolean succeeds(Runnable conditionalWrite) {
    try {
      conditionalWrite.run();
      return true;
    } catch (ConditionalCheckFailedException e) {
      return false;
    }
  }

  @Override
  public int delete(List<Item> items) {
    String condition = "attribute_exists(#published_at) AND attribute_not_exists(#pending)";
    return Collections.frequency(
        Parallel.map(
            items,
            item ->
                succeeds(
                    () ->
                        client.deleteItem(
                            request ->
                                request
                                    .tableName(table)
                                    .key(Attributes.key(item.key()))
                                    .conditionExpression(condition)
                                    .expressionAttributeNames(Attributes.names(condition))))),
        true);
  }

  private static Map<String, AttributeValue> recordKey(String kind, String name) {
    return Map.of(KIND, fromS(kind), NAME, fromS(name));
  }

  private static Map<String, AttributeValue> record(
      String kind, String name, long version, String text) {
    return Map.of(
        KIND, fromS(kind), NAME, fromS(name), VERSION, number(version), TEXT, fromS(text));
  }

  /** The first swap creates the item, so that tables from other tools need none. */
  @Override
  public Optional<Versioned> state() {
    try {
      Map<String, AttributeValue> item =
          client
              .getItem(
                  request ->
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
      // A table of the application with this name has another key.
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
        .queryPaginator(
            request ->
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
    List<TransactWriteItem> actions =
        new ArrayList<>(List.of(TransactWriteItem.builder().put(put).build()));
    entries.forEach(
        (name, text) ->
            actions.add(
                text.isEmpty()
                    ? TransactWriteItem.builder()
                        .delete(delete -> delete.tableName(stateTable).key(recordKey(ENTRY, name)))
                        .build()
                    : TransactWriteItem.builder()
                        .put(
                            entry ->
                                entry
                                    .tableName(stateTable)
                                    .item(record(ENTRY, name, next.version(), text)))
                        .build()));
    try {
      // Always a transaction: its token keeps a retry of the SDK from reporting a success as a
      // conflict.
      client.transactWriteItems(request -> request.transactItems(actions));
      return true;
    } catch (TransactionCanceledException e) {
      if (e.cancellationReasons().stream()
          .filter(Attributes::hasFailed)
          .allMatch(
              reason ->
                  Set.of(Attributes.CONDITION_FAILED, Attributes.CONFLICT, "ThrottlingError")
                      .contains(reason.code()))) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public void watch(Runnable signal) throws InterruptedException {
    String stream =
        describe(table)
            .filter(Tables::hasStream)
            .map(TableDescription::latestStreamArn)
            .orElseThrow(() -> new IllegalStateException("The table has no stream"));
    try (DynamoDbStreamsClient reader = streams.get()) {
      new Shards(reader, stream).follow(signal);
    }
  }
}
