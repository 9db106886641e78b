package org.outboxconnect.dynamodb.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.QueryRequest;
import software.amazon.awssdk.services.dynamodb.model.QueryResponse;
import software.amazon.awssdk.services.dynamodb.model.ScanRequest;
import software.amazon.awssdk.services.dynamodb.model.ScanResponse;

/** The emulator has neither a lagging index nor privileges. The index has one held event. */
class PendingIndexTest {

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private boolean isQueryDenied;
  private long seconds;

  private final DynamoDbClient client =
      new DynamoDbClient() {
        @Override
        public ScanResponse scan(ScanRequest request) {
          requests.add("scan");
          return ScanResponse.builder()
              .items(
                  List.of(
                      Map.of(
                          "aggregate",
                          AttributeValue.fromS("order 1"),
                          "sequence",
                          Attributes.number(1),
                          "pending",
                          Attributes.held(1))))
              .build();
        }

        @Override
        public QueryResponse query(QueryRequest request) {
          if (isQueryDenied) {
            throw DynamoDbException.builder()
                .awsErrorDetails(
                    AwsErrorDetails.builder().errorCode("AccessDeniedException").build())
                .build();
          }
          requests.add(request.expressionAttributeValues().get(":bucket").n());
          return QueryResponse.builder().build();
        }

        @Override
        public String serviceName() {
          return SERVICE_NAME;
        }

        @Override
        public void close() {}
      };

  private final PendingIndex index =
      new PendingIndex(client, "t", () -> TimeUnit.SECONDS.toNanos(seconds));

  private List<String> read(boolean includesHeld) {
    requests.clear();
    index.read(Set.of(1, 2), includesHeld).stream()
        .forEach(item -> assertThat(item.bucket()).isOne());
    return requests;
  }

  @Test
  void should_query_the_buckets_that_the_stream_names_and_sometimes_all() {
    index.setFollowing(true);
    assertThat(read(true)).containsExactly("scan");
    assertThat(read(false)).containsExactlyInAnyOrder("1", "2");
    index.inserted(2);
    seconds = 3;
    assertThat(read(false)).containsExactly("2");
    assertThat(read(false)).isEmpty();
    seconds = 10;
    assertThat(read(false)).containsExactlyInAnyOrder("1", "2");
  }

  @Test
  void should_repeat_a_scan_that_may_have_missed_an_event_that_was_being_held() {
    index.held();
    assertThat(read(true)).containsExactly("scan");
    assertThat(read(false)).doesNotContain("scan");
    seconds = 3;
    assertThat(read(false)).containsExactly("scan");
    assertThat(read(false)).doesNotContain("scan");
  }

  @Test
  void should_scan_if_it_may_not_query() {
    isQueryDenied = true;
    read(true);
    read(false);

    assertThat(read(false)).containsExactly("scan");
  }
}
