package org.outboxconnect.dynamodb.internal;

import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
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
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Items;
import org.outboxconnect.document.internal.Parallel;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/** An outbox in DynamoDB. */
final class DynamoDbEvents extends DynamoDbState {

  static final String SUMMARY =
      "#aggregate, #sequence, #id, #event_type, #size, #created_at, #pending, #published_at, #replay";

  /**
   * The key that {@link #rehearse} tries to update. No aggregate has this key, because an
   * aggregate's key has a space between its type and its ID.
   */
  private static final String REHEARSAL = "rehearsal";

  private static final int MAX_KEYS = 100;

  private final Supplier<DynamoDbStreamsClient> streams;
  private final String table;
  private final PendingIndex index;
  private final ConditionalWrites writes = new ConditionalWrites();
  private final Insertions insertions = new Insertions();

  DynamoDbEvents(DynamoDbClient client, Supplier<DynamoDbStreamsClient> streams, String table) {
    super(client, table);
    this.streams = streams;
    this.table = table;
    this.index = new PendingIndex(client, table, System::nanoTime);
  }

  @Override
  public Cursor pending(Set<Integer> buckets, boolean includesHeld, Predicate<Item> wanted) {
    return new Pass(
        client,
        table,
        index.read(buckets, includesHeld),
        item -> buckets.contains(item.bucket()) && wanted.test(item));
  }

  @Override
  public Cursor backlog() {
    return index.scan();
  }

  @Override
  public Optional<Item> oldest(Predicate<Item> matches) {
    return index.oldest(matches);
  }

  /**
   * Fetches the events that polling may have missed. A poll reads the {@link PendingIndex}, which
   * omits an invalid item that lacks the attribute {@code pending} or {@code created_at}. The
   * table's DynamoDB stream does report the insert of such an item. This method therefore returns
   * the events that the stream reported a while ago, and that are still not marked as published.
   */
  @Override
  public List<Item> suspects(Set<Integer> buckets) {
    return fetch(insertions.takeOverdue(buckets), false);
  }

  @Override
  public void hold(List<Item> items) {
    Parallel.map(
        items,
        item ->
            update(
                item,
                "SET #pending = :held",
                " AND #pending = :bucket",
                Map.of(":held", Attributes.held(item.bucket()), ":bucket", number(item.bucket()))));
    index.held();
  }

  /**
   * Checks that the relay has the privilege to mark events as published. It sends an update whose
   * condition no item meets, so nothing changes. A missing privilege is still reported, because
   * DynamoDB checks the privilege before the condition.
   */
  @Override
  public void rehearse() {
    writes.succeeds(() ->
        client.updateItem(request ->
            request
                .tableName(table)
                .key(Attributes.key(REHEARSAL, Attributes.COUNTER))
                .updateExpression("REMOVE #pending")
                .conditionExpression("attribute_exists(#pending)")
                .expressionAttributeNames(Attributes.names("#pending"))));
  }

  @Override
  public Cursor scan(OutboxAdmin.Selection selection) {
    return Selections.read(client, table, selection);
  }

  @Override
  public List<Item> fetch(List<String> keys, boolean withContent) {
    return Parallel.map(Items.chunks(keys, MAX_KEYS), chunk -> fetchAtOnce(chunk, withContent))
        .stream()
        .flatMap(List::stream)
        .toList();
  }

  /**
   * Fetches one batch of keys, and retries the unprocessed ones. DynamoDB leaves some keys
   * unprocessed if the result is large or the table is throttled.
   */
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
   * Marks events as published. The events of one aggregate are marked one after the other, in
   * order. If the method fails partway, an aggregate's unmarked events therefore all come after its
   * marked events.
   */
  @Override
  public void mark(List<Item> items, Instant now, Instant expiresAt, boolean isDiscarded) {
    insertions.removeAll(items);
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
        "",
        item -> values);
  }

  @Override
  public int replay(List<Item> items, String replayHeaders) {
    // A replay makes published events pending again, so that the relay sends them once more. It
    // stores its identifying headers in each event. The condition skips the events that already
    // have these headers, so that one replay includes each event only once.
    return update(
        items,
        "SET #pending = :bucket, #replay = :replay REMOVE #published_at, #expires_at",
        " AND NOT #replay = :replay",
        item -> Map.of(":bucket", number(item.homeBucket()), ":replay", fromS(replayHeaders)));
  }

  private int update(
      List<Item> items,
      String change,
      String also,
      Function<Item, Map<String, AttributeValue>> values) {
    List<List<Item>> aggregates =
        List.copyOf(
            items.stream().collect(Collectors.groupingBy(Attributes::aggregateOf)).values());
    return Parallel.map(
            aggregates,
            events ->
                events.stream()
                    .filter(item -> update(item, change, also, values.apply(item)))
                    .count())
        .stream()
        .mapToInt(Long::intValue)
        .sum();
  }

  /**
   * Updates an item, and returns whether the update was applied. The update has the condition that
   * the item still holds the event that was read from it. Without that condition, two things could
   * go wrong. If the item had expired, DynamoDB would create it again. If another event had since
   * been stored under the same key, the update would change that event.
   */
  private boolean update(Item item, String change, String also, Map<String, AttributeValue> given) {
    boolean hasId = !StoredForm.ID.equals(item.invalidField());
    String condition = (hasId ? "#id IN (:id, :upper)" : "attribute_exists(#aggregate)") + also;
    Map<String, AttributeValue> values = new HashMap<>(given);
    if (hasId) {
      values.putAll(
          Map.of(
              ":id",
              fromS(item.event().id()),
              ":upper",
              fromS(item.event().id().toUpperCase(Locale.ROOT))));
    }
    return writes.succeeds(() ->
        client.updateItem(request ->
            request
                .tableName(table)
                .key(Attributes.key(item.key()))
                .updateExpression(change)
                .conditionExpression(condition)
                .expressionAttributeNames(Attributes.names(change + " " + condition))
                .expressionAttributeValues(values)));
  }

  @Override
  public int delete(List<Item> items) {
    String condition = "attribute_exists(#published_at) AND attribute_not_exists(#pending)";
    return Collections.frequency(
        Parallel.map(
            items,
            item ->
                writes.succeeds(() ->
                    client.deleteItem(request ->
                        request
                            .tableName(table)
                            .key(Attributes.key(item.key()))
                            .conditionExpression(condition)
                            .expressionAttributeNames(Attributes.names(condition))))),
        true);
  }

  @Override
  public void watch(Runnable signal) throws InterruptedException {
    String stream =
        describe(table)
            .filter(Tables::hasStream)
            .map(TableDescription::latestStreamArn)
            .orElseThrow(() -> new IllegalStateException("The table has no stream"));
    try (DynamoDbStreamsClient reader = streams.get()) {
      index.setFollowing(true);
      new Shards(reader, stream, index::inserted, insertions).follow(signal);
    } finally {
      index.setFollowing(false);
    }
  }
}
