package org.outboxconnect.dynamodb.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.dynamodb.DynamoDbOutbox;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.BatchGetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.DescribeStreamRequest;
import software.amazon.awssdk.services.dynamodb.model.DescribeStreamResponse;
import software.amazon.awssdk.services.dynamodb.model.GetItemRequest;
import software.amazon.awssdk.services.dynamodb.model.GetItemResponse;
import software.amazon.awssdk.services.dynamodb.model.GetRecordsRequest;
import software.amazon.awssdk.services.dynamodb.model.GetRecordsResponse;
import software.amazon.awssdk.services.dynamodb.model.GetShardIteratorRequest;
import software.amazon.awssdk.services.dynamodb.model.GetShardIteratorResponse;
import software.amazon.awssdk.services.dynamodb.model.ItemResponse;
import software.amazon.awssdk.services.dynamodb.model.KeysAndAttributes;
import software.amazon.awssdk.services.dynamodb.model.OperationType;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.Shard;
import software.amazon.awssdk.services.dynamodb.model.StreamStatus;
import software.amazon.awssdk.services.dynamodb.model.TransactGetItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactGetItemsResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsRequest;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItemsResponse;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;
import software.amazon.awssdk.services.dynamodb.model.TransactionConflictException;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemRequest;
import software.amazon.awssdk.services.dynamodb.model.UpdateItemResponse;
import software.amazon.awssdk.services.dynamodb.streams.DynamoDbStreamsClient;

/** What real DynamoDB does and its emulator does not: lag, partial results and shard splits. */
class DynamoDbReadsTest {

  private static final String AGGREGATE = "order 1";

  private final NavigableMap<Long, Map<String, AttributeValue>> table = new TreeMap<>();
  private final Set<Long> hiddenFromQueries = new HashSet<>();
  private int conflicts;

  /** Queries return two items at a time, and batch reads one, every other time. */
  private final DynamoDbClient client =
      new DynamoDbClient() {
        private boolean isThrottled;

        @Override
        public QueryResponse query(QueryRequest request) {
          assertThat(request.consistentRead()).isTrue();
          return QueryResponse.builder()
              .items(
                  table
                      .headMap(Attributes.whole(request.expressionAttributeValues(), ":last"), true)
                      .descendingKeySet()
                      .stream()
                      .filter(key -> !hiddenFromQueries.contains(key))
                      .limit(2)
                      .map(table::get)
                      .toList())
              .build();
        }

        @Override
        public TransactGetItemsResponse transactGetItems(TransactGetItemsRequest request) {
          if (conflicts-- > 0) {
            throw TransactionCanceledException.builder().build();
          }
          return TransactGetItemsResponse.builder()
              .responses(
                  ItemResponse.builder()
                      .item(find(request.transactItems().get(0).get().key()))
                      .build())
              .build();
        }

        @Override
        public UpdateItemResponse updateItem(UpdateItemRequest request) {
          if (conflicts-- > 0) {
            throw TransactionConflictException.builder().build();
          }
          return UpdateItemResponse.builder().build();
        }

        @Override
        public TransactWriteItemsResponse transactWriteItems(TransactWriteItemsRequest request) {
          if (conflicts-- > 0) {
            throw TransactionCanceledException.builder()
                .cancellationReasons(
                    CancellationReason.builder().code("ProvisionedThroughputExceeded").build())
                .build();
          }
          return TransactWriteItemsResponse.builder().build();
        }

        @Override
        public GetItemResponse getItem(GetItemRequest request) {
          return GetItemResponse.builder().build();
        }

        @Override
        public BatchGetItemResponse batchGetItem(BatchGetItemRequest request) {
          KeysAndAttributes wanted = request.requestItems().get("t");
          assertThat(wanted.keys()).hasSizeLessThanOrEqualTo(100);
          isThrottled = !isThrottled;
          int served = isThrottled ? 0 : 1;
          return BatchGetItemResponse.builder()
              .responses(
                  Map.of("t", wanted.keys().stream().limit(served).map(key -> find(key)).toList()))
              .unprocessedKeys(
                  wanted.keys().size() == served
                      ? Map.of()
                      : Map.of(
                          "t",
                          wanted.toBuilder()
                              .keys(wanted.keys().subList(served, wanted.keys().size()))
                              .build()))
              .build();
        }

        @Override
        public String serviceName() {
          return SERVICE_NAME;
        }

        @Override
        public void close() {}
      };

  private Map<String, AttributeValue> find(Map<String, AttributeValue> key) {
    return table.get(Attributes.whole(key, "sequence"));
  }

  /** One letter for each sequence number: pending, acknowledged, discarded, or expired (-). */
  private void store(String states) {
    for (int i = 0; i < states.length(); i++) {
      Map<String, AttributeValue> item = new HashMap<>(Attributes.key(AGGREGATE, i + 1));
      item.put(states.charAt(i) == 'p' ? "pending" : "published_at", Attributes.number(1));
      if (states.charAt(i) == 'd') {
        item.put("replay", fromS("discarded"));
      }
      if (states.charAt(i) != '-') {
        table.put(i + 1L, item);
      }
    }
  }

  /** The index shows one event on each page, after an empty page. */
  private List<Long> pass(Long... nominated) {
    Deque<List<Item>> index = new ArrayDeque<>(List.of(List.of()));
    Stream.of(nominated)
        .forEach(sequence -> index.add(List.of(Attributes.item(table.get(sequence)))));
    return new Pass(client, "t", index::poll, item -> true)
        .stream().map(item -> item.event().position()).toList();
  }

  @Test
  void should_begin_at_the_lowest_unpublished_event_when_the_index_lags() {
    store("aap-dpppp");

    assertThat(pass(7L, 9L, 6L)).containsExactly(3L, 6L, 7L, 8L, 9L);
  }

  @Test
  void should_list_nothing_for_an_outdated_index_entry() {
    store("-aa");

    assertThat(pass(3L)).isEmpty();
  }

  @Test
  void should_not_pass_an_event_whose_transaction_is_still_being_applied() {
    store("appp");
    hiddenFromQueries.addAll(Set.of(2L, 3L));
    conflicts = 2;

    assertThat(pass(4L)).containsExactly(2L, 3L, 4L);
  }

  @Test
  void should_retry_a_throttled_transaction_and_an_update_that_meets_a_transaction() {
    conflicts = 2;
    DynamoDbOutbox.of(client, "shop")
        .write(
            TransactWriteItemsRequest.builder().build(),
            List.of(OutboxEvent.of("order", "1", "Placed", "{}")));
    assertThat(conflicts).isNegative();

    store("a");
    conflicts = 2;
    assertThat(
            new DynamoDbEvents(client, () -> null, "t")
                .replay(List.of(Attributes.item(table.get(1L))), "{}"))
        .isOne();
  }

  @Test
  void should_fetch_unprocessed_keys_again() {
    store("pp");

    assertThat(
            new DynamoDbEvents(client, () -> null, "t")
                .fetch(List.of("1 " + AGGREGATE, "2 " + AGGREGATE), true))
        .hasSize(2);
  }

  @Test
  void should_follow_the_children_of_a_shard_that_are_listed_late_and_on_other_pages() {
    List<String> listed = new ArrayList<>(List.of("a"));
    Set<String> ended = new HashSet<>();
    Set<String> withEvents = new HashSet<>();
    Shards shards =
        new Shards(
            new DynamoDbStreamsClient() {
              @Override
              public DescribeStreamResponse describeStream(DescribeStreamRequest request) {
                int index = listed.indexOf(request.exclusiveStartShardId()) + 1;
                String id = listed.get(index);
                Shard shard =
                    Shard.builder()
                        .shardId(id)
                        .parentShardId(id.length() > 1 ? "a" : null)
                        .sequenceNumberRange(
                            range -> range.endingSequenceNumber(ended.contains(id) ? "9" : null))
                        .build();
                return DescribeStreamResponse.builder()
                    .streamDescription(stream ->
                        stream
                            .streamStatus(StreamStatus.ENABLED)
                            .shards(shard)
                            .lastEvaluatedShardId(index + 1 < listed.size() ? id : null))
                    .build();
              }

              @Override
              public GetShardIteratorResponse getShardIterator(GetShardIteratorRequest request) {
                return GetShardIteratorResponse.builder().shardIterator(request.shardId()).build();
              }

              @Override
              public GetRecordsResponse getRecords(GetRecordsRequest request) {
                String id = request.shardIterator();
                return GetRecordsResponse.builder()
                    .nextShardIterator(ended.contains(id) ? null : id)
                    .records(
                        software.amazon.awssdk.services.dynamodb.model.Record.builder()
                            .dynamodb(change -> change.keys(Attributes.key(AGGREGATE, 1)))
                            .eventName(
                                withEvents.remove(id) ? OperationType.INSERT : OperationType.MODIFY)
                            .build())
                    .build();
              }

              @Override
              public String serviceName() {
                return SERVICE_NAME;
              }

              @Override
              public void close() {}
            },
            "stream",
            bucket -> {},
            new Insertions());
    assertThat(List.of(shards.poll(), shards.poll())).containsExactly(true, false);

    ended.add("a");
    assertThat(List.of(shards.poll(), shards.poll())).containsExactly(false, false);
    listed.addAll(List.of("a1", "a2"));
    assertThat(List.of(shards.poll(), shards.poll())).containsExactly(true, false);
    withEvents.add("a2");
    assertThat(List.of(shards.poll(), shards.poll())).containsExactly(true, false);
  }
}
