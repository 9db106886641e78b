package org.outboxconnect.dynamodb.internal;

import static org.outboxconnect.dynamodb.internal.Attributes.number;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Parallel;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.TransactGetItem;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

/**
 * Lists the unpublished events of each aggregate that appears in the {@link PendingIndex}. One run
 * through that index is called a <i>pass</i>.
 *
 * <p>The events of an aggregate are numbered in sequence. The index lags behind the table, by a
 * different time for each event. It can thus show an event before it shows the previous event of
 * the same aggregate. To keep the order, this class reads each aggregate's events from the table
 * itself, with consistent reads. It starts at the newest event that the index shows, and reads
 * backwards to the last event that Kafka has acknowledged.
 *
 * <p>Suppose that Kafka has acknowledged event 3, and that the index shows only event 5. This class
 * then reads the events 5, 4 and 3 from the table, and lists 4 and 5.
 */
final class Pass implements Cursor {

  private static final int MAX_QUERIED = 1_000;

  private final DynamoDbClient client;
  private final String table;
  private final Cursor index;
  private final Predicate<Item> wanted;

  /** The highest sequence number that this pass has listed, by aggregate. */
  private final Map<String, Long> listed = new ConcurrentHashMap<>();

  Pass(DynamoDbClient client, String table, Cursor index, Predicate<Item> wanted) {
    this.client = client;
    this.table = table;
    this.index = index;
    this.wanted = wanted;
  }

  @Override
  public @Nullable List<Item> nextPage() {
    List<Item> page = index.nextPage();
    if (page == null) {
      return null;
    }
    List<List<Item>> aggregates =
        List.copyOf(
            page.stream()
                .filter(wanted)
                .collect(
                    Collectors.groupingBy(
                        Attributes::aggregateOf, LinkedHashMap::new, Collectors.toList()))
                .values());
    return Parallel.map(aggregates, this::pendingUpTo).stream().flatMap(List::stream).toList();
  }

  private List<Item> pendingUpTo(List<Item> nominated) {
    String aggregate = Attributes.aggregateOf(nominated.get(0));
    LongSummaryStatistics range =
        nominated.stream().mapToLong(item -> item.event().position()).summaryStatistics();
    long floor = listed.getOrDefault(aggregate, Attributes.COUNTER);
    listed.merge(aggregate, range.getMax(), Math::max);
    Deque<Item> pending = new ArrayDeque<>();
    for (long next = range.getMax(); next > floor; ) {
      List<Item> page =
          before(
              aggregate,
              next,
              next < range.getMin() ? MAX_QUERIED / 10 : next - range.getMin() + 2);
      if (page.isEmpty() || page.get(0).event().position() != next) {
        // The query did not return the event with the sequence number "next". That event may still
        // exist, because a query can see some of the items of a writer's transaction and miss the
        // others. A transactional read sees either all items of the writer's transaction or none,
        // so look for the event again with such a read.
        Optional<Item> missed = transactionalRead(aggregate, next);
        if (missed.isEmpty()) {
          next = page.isEmpty() ? floor : page.get(0).event().position();
          continue;
        }
        page = List.of(missed.get());
      }
      for (int i = 0;
          i < page.size() && next > floor && page.get(i).event().position() == next;
          i++) {
        Item item = page.get(i);
        if (item.isPending()) {
          pending.push(item);
        }
        next = item.isDelivered() && next <= range.getMin() ? floor : next - 1;
      }
    }
    // Also return the indexed events whose sequence number is invalid (below 1), so that the relay
    // parks them.
    return Stream.concat(
            nominated.stream().filter(item -> item.event().position() < 1), pending.stream())
        .toList();
  }

  private List<Item> before(String aggregate, long sequence, long limit) {
    return client
        .query(query ->
            query
                .tableName(table)
                .consistentRead(true)
                .scanIndexForward(false)
                .limit((int) Math.min(limit, MAX_QUERIED))
                .keyConditionExpression(
                    "#aggregate = :aggregate AND #sequence BETWEEN :first AND :last")
                .projectionExpression(DynamoDbEvents.SUMMARY)
                .expressionAttributeNames(Attributes.names(DynamoDbEvents.SUMMARY))
                .expressionAttributeValues(
                    Map.of(
                        ":aggregate",
                        fromS(aggregate),
                        ":first",
                        number(1),
                        ":last",
                        number(sequence))))
        .items()
        .stream()
        .map(Attributes::item)
        .filter(item -> item.event().position() > 0)
        .toList();
  }

  /**
   * Reads one event in a transaction. The read is retried, because DynamoDB cancels it if a
   * writer's transaction on that item is still being applied.
   */
  private Optional<Item> transactionalRead(String aggregate, long sequence) {
    TransactGetItem read =
        TransactGetItem.builder()
            .get(get ->
                get.tableName(table)
                    .key(Attributes.key(aggregate, sequence))
                    .projectionExpression(DynamoDbEvents.SUMMARY)
                    .expressionAttributeNames(Attributes.names(DynamoDbEvents.SUMMARY)))
            .build();
    for (int attempt = 1; ; attempt++) {
      try {
        return client.transactGetItems(request -> request.transactItems(read)).responses().stream()
            .filter(found -> found != null && !found.item().isEmpty())
            .map(found -> Attributes.item(found.item()))
            .findFirst();
      } catch (TransactionCanceledException e) {
        if (attempt == 5) {
          throw e;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10L << attempt));
      }
    }
  }
}
