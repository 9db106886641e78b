package org.outboxconnect.dynamodb.internal;

import static java.util.Objects.requireNonNull;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.document.internal.Cursor;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.Parallel;
import org.outboxconnect.document.internal.StoredForm;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ScanResponse;
import software.amazon.awssdk.services.dynamodb.paginators.QueryIterable;

/**
 * Reads the DynamoDB index of unpublished events, which is partitioned by bucket. The index is
 * sparse, which means that published events are not in it.
 *
 * <p>The relay can mark an event as <i>held</i> if the event has to wait, for example behind a
 * parked event. The mark moves the event to a separate partition of the index, so that normal polls
 * can skip it.
 *
 * <p>While no event is held, this class scans the index, because one scan costs less than a query
 * for each bucket. While events are held, a scan would read the held events too, so this class uses
 * queries instead. It normally queries only the buckets for which the table's DynamoDB stream has
 * reported new events. Every few seconds, it queries all buckets.
 */
final class PendingIndex {

  private static final System.Logger LOG = System.getLogger(PendingIndex.class.getName());
  private static final int PAGE = 500;
  private static final long COMPLETE_NANOS = TimeUnit.SECONDS.toNanos(9);

  /**
   * The time within which a write to the table is expected to appear in the index. DynamoDB updates
   * the index asynchronously. If a new event appears later than this, the next read of all buckets
   * finds it.
   */
  private static final long LAG_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final DynamoDbClient client;
  private final String table;
  private final LongSupplier nanoTime;

  /** The time of the last new event, by bucket. */
  private final Map<Integer, Long> changed = new ConcurrentHashMap<>();

  private volatile boolean isFollowing;
  private boolean hasHeld;
  private long nextCompleteNanos;
  private long holdsVisibleNanos;
  private boolean repeatsScan;
  private boolean isQueryDenied;

  PendingIndex(DynamoDbClient client, String table, LongSupplier nanoTime) {
    this.client = client;
    this.table = table;
    this.nanoTime = nanoTime;
    this.holdsVisibleNanos = nanoTime.getAsLong();
  }

  /** Records that a bucket has a new event. Thread-safe. */
  void inserted(int bucket) {
    changed.put(bucket, nanoTime.getAsLong());
  }

  /**
   * Sets whether the relay is following the table's DynamoDB stream, and so learns of every new
   * event. Thread-safe.
   */
  void setFollowing(boolean follows) {
    isFollowing = follows;
  }

  void held() {
    hasHeld = true;
    holdsVisibleNanos = nanoTime.getAsLong() + LAG_NANOS;
  }

  /**
   * Lists the indexed events, by a scan or by a query for each bucket.
   *
   * <p>An event that has just been marked as held can be missing from the index while it moves to
   * the partition for held events. A scan that runs within {@link #LAG_NANOS} of the marking may
   * therefore overlook the event. After such a scan, a later call scans the index again.
   */
  Cursor read(Set<Integer> buckets, boolean includesHeld) {
    long now = nanoTime.getAsLong();
    boolean isSettled = now - holdsVisibleNanos >= 0;
    if (includesHeld || !hasHeld || isQueryDenied || (repeatsScan && isSettled)) {
      repeatsScan = !isSettled;
      hasHeld = false;
      Cursor all = scan();
      return () -> {
        List<Item> page = all.nextPage();
        hasHeld |= page != null && page.stream().anyMatch(Item::isHeld);
        return page;
      };
    }
    boolean isComplete = !isFollowing || now - nextCompleteNanos >= 0;
    nextCompleteNanos = isComplete ? now + COMPLETE_NANOS : nextCompleteNanos;
    List<Integer> chosen =
        buckets.stream().filter(bucket -> isComplete || changed.containsKey(bucket)).toList();
    changed.values().removeIf(time -> now - time > LAG_NANOS);
    return query(chosen);
  }

  /** Scans the index for all events, including held ones. */
  Cursor scan() {
    Iterator<ScanResponse> pages =
        client
            .scanPaginator(
                scan -> scan.tableName(table).indexName(Tables.PENDING_INDEX).limit(PAGE))
            .iterator();
    return () -> pages.hasNext() ? items(pages.next().items()) : null;
  }

  /**
   * Queries the index for each bucket. Each page that the cursor returns combines the next page of
   * results from every bucket's query.
   */
  private Cursor query(List<Integer> buckets) {
    int limit = Math.max(PAGE / 10, PAGE / Math.max(1, buckets.size()));
    List<Iterator<QueryResponse>> queries =
        buckets.stream().map(bucket -> lane(Attributes.number(bucket), limit).iterator()).toList();
    return () -> {
      List<Iterator<QueryResponse>> open = queries.stream().filter(Iterator::hasNext).toList();
      try {
        return open.isEmpty()
            ? null
            : Parallel.map(open, pages -> items(pages.next().items())).stream()
                .flatMap(List::stream)
                .toList();
      } catch (DynamoDbException e) {
        if (e.awsErrorDetails() == null
            || !"AccessDeniedException".equals(e.awsErrorDetails().errorCode())) {
          throw e;
        }
        LOG.log(
            System.Logger.Level.WARNING,
            "The relay may not query the index of table [{0}], so each poll scans all events that wait. [Hint: allow dynamodb:Query on the index, and restart the relay]",
            table);
        isQueryDenied = true;
        return null;
      }
    };
  }

  /**
   * Finds the oldest matching event. It ignores events that are in the index because an operator
   * has requested that they be published again.
   *
   * <p>Each bucket has two partitions in the index, which the code calls <i>lanes</i>: one for its
   * held events, and one for its other events. Each lane is sorted by age, so only the first match
   * of each lane has to be compared.
   */
  Optional<Item> oldest(Predicate<Item> matches) {
    List<AttributeValue> lanes =
        StoredForm.ALL_BUCKETS.stream()
            .flatMap(bucket -> Stream.of(Attributes.number(bucket), Attributes.held(bucket)))
            .toList();
    return Parallel.map(
            lanes,
            value ->
                lane(value, PAGE / 10).items().stream()
                    .map(Attributes::item)
                    .filter(item -> item.replay() == null)
                    .filter(matches)
                    .findFirst())
        .stream()
        .flatMap(Optional::stream)
        .min(Comparator.comparing(item -> requireNonNull(item.createdAt())));
  }

  private QueryIterable lane(AttributeValue pending, int limit) {
    return client.queryPaginator(query ->
        query
            .tableName(table)
            .indexName(Tables.PENDING_INDEX)
            .limit(limit)
            .keyConditionExpression("#pending = :bucket")
            .expressionAttributeNames(Attributes.names("#" + StoredForm.PENDING))
            .expressionAttributeValues(Map.of(":bucket", pending)));
  }

  private static List<Item> items(List<Map<String, AttributeValue>> page) {
    return page.stream().map(Attributes::item).toList();
  }
}
