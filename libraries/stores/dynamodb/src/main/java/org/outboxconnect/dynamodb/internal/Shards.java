package org.outboxconnect.dynamodb.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.StoredForm;
import software.amazon.awssdk.services.dynamodb.model.DescribeStreamRequest;
import software.amazon.awssdk.services.dynamodb.model.GetRecordsResponse;
import software.amazon.awssdk.services.dynamodb.model.OperationType;
import software.amazon.awssdk.services.dynamodb.model.Record;
import software.amazon.awssdk.services.dynamodb.model.Shard;
import software.amazon.awssdk.services.dynamodb.model.ShardIteratorType;
import software.amazon.awssdk.services.dynamodb.model.StreamDescription;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/**
 * Reads all open shards of the outbox table's DynamoDB stream, and signals the relay when there are
 * new events. The relay then finds those events in the table's index of unpublished events. The
 * stream only triggers the signals, so the order of its records does not matter.
 *
 * <p>The shards here are DynamoDB's partitions of the stream, and are unrelated to the shards of a
 * CDC relay. When a shard ends, for example because DynamoDB splits it, this class continues with
 * the shard's successors, which are called its children.
 */
final class Shards {

  private static final long MIN_PAUSE_MILLIS = 250;
  private static final long MAX_PAUSE_MILLIS = 1_000;

  /**
   * How many more times the relay is signalled after new events have arrived. The index of
   * unpublished events lags behind the table, so the relay's first read of the index may not find
   * the new events. The further signals make the relay read again once the index has caught up.
   */
  private static final int REPEATED_SIGNALS = 2;

  private static final int ROUNDS_PER_LISTING = 30;

  private final DynamoDbStreamsClient client;
  private final String stream;
  private final IntConsumer onInsert;
  private final Insertions insertions;
  private final Set<String> known = new HashSet<>();
  private final Map<String, String> iterators = new HashMap<>();

  /**
   * The shards that have ended, and whose child shards have not been found yet. DynamoDB may list
   * the children only a little later.
   */
  private final Set<String> childless = new HashSet<>();

  private int rounds;

  /**
   * Creates a reader that passes the bucket of each new event to {@code onInsert}. A bucket is one
   * of the groups of aggregates that the relays divide among themselves. When the reader finds a
   * new shard, it calls {@code onInsert} for every bucket, because it may have missed some of that
   * shard's records.
   */
  Shards(DynamoDbStreamsClient client, String stream, IntConsumer onInsert, Insertions insertions) {
    this.insertions = insertions;
    this.onInsert = onInsert;
    this.client = client;
    this.stream = stream;
  }

  void follow(Runnable signal) throws InterruptedException {
    for (int quiet = 0; ; quiet = Math.min(quiet + 1, REPEATED_SIGNALS + 1)) {
      if (poll()) {
        quiet = 0;
      }
      if (quiet <= REPEATED_SIGNALS) {
        signal.run();
      }
      // Use the longest pause while waiting for the child of an ended shard. During that wait,
      // every poll lists the shards with DescribeStream, and DynamoDB allows only ten such calls a
      // second.
      TimeUnit.MILLISECONDS.sleep(
          childless.isEmpty()
              ? Math.min(MAX_PAUSE_MILLIS, MIN_PAUSE_MILLIS << quiet)
              : MAX_PAUSE_MILLIS);
    }
  }

  /** Reads each open shard once, and returns whether events may have arrived. */
  boolean poll() {
    boolean hasNews =
        (rounds++ % ROUNDS_PER_LISTING == 0 || !childless.isEmpty()) && openNewShards();
    if (hasNews) {
      StoredForm.ALL_BUCKETS.forEach(onInsert::accept);
    }
    for (Map.Entry<String, String> shard : Map.copyOf(iterators).entrySet()) {
      GetRecordsResponse response =
          client.getRecords(request -> request.shardIterator(shard.getValue()));
      for (Record change : response.records()) {
        if (change.eventName() == OperationType.INSERT) {
          hasNews = true;
          Item key = Attributes.item(change.dynamodb().keys());
          insertions.add(key);
          onInsert.accept(key.homeBucket());
        }
      }
      if (iterators.compute(shard.getKey(), (same, former) -> response.nextShardIterator())
          == null) {
        childless.add(shard.getKey());
      }
    }
    return hasNews;
  }

  /**
   * Opens the shards that are new, and returns whether there were any. Reading starts at the end of
   * each new shard, so the shard's earlier records are skipped. That loses no events, because the
   * relay is signalled whenever a new shard is found. The relay then queries the index of
   * unpublished events, and finds the skipped events there.
   */
  private boolean openNewShards() {
    List<Shard> shards = new ArrayList<>();
    String last = null;
    do {
      StreamDescription page =
          client
              .describeStream(
                  DescribeStreamRequest.builder()
                      .streamArn(stream)
                      .exclusiveStartShardId(last)
                      .build())
              .streamDescription();
      if (page.streamStatusAsString().startsWith("DISABL")) {
        throw new IllegalStateException("The stream is disabled");
      }
      shards.addAll(page.shards());
      last = page.lastEvaluatedShardId();
    } while (last != null);
    Set<String> ids = shards.stream().map(Shard::shardId).collect(Collectors.toSet());
    known.retainAll(ids);
    childless.retainAll(ids);
    boolean isChanged = false;
    for (Shard shard : shards) {
      childless.remove(shard.parentShardId());
      if (known.add(shard.shardId())) {
        isChanged = true;
        if (shard.sequenceNumberRange().endingSequenceNumber() == null) {
          iterators.put(
              shard.shardId(),
              client
                  .getShardIterator(request ->
                      request
                          .streamArn(stream)
                          .shardId(shard.shardId())
                          .shardIteratorType(ShardIteratorType.LATEST))
                  .shardIterator());
        }
      }
    }
    return isChanged;
  }
}
