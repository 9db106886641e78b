package org.outboxconnect.connect.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.delivery.FakeEvents.event;
import static org.outboxconnect.connect.internal.delivery.FakeEvents.storedIn;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;

@DisplayNameGeneration(ReplaceUnderscores.class)
class StallWatchTest {

  private static final int STALL = StallWatch.STALL_SECONDS + 3;

  private final SendGate gate = new SendGate(new FakeEvents(), Map.of(), Set.of(), true);
  private final List<RestartRequest> requests = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();
  private final Map<String, Double> metrics = new HashMap<>(Map.of("batch-split-total", 0.0));
  private CompletableFuture<?> probe = CompletableFuture.completedFuture("answer");
  private StallWatch watch = after(RestartRequest.NONE);
  private boolean isWaitingForTopic;
  private long now = 1_000_000;

  @Test
  void should_wait_out_a_broker_outage_and_the_time_after_it() {
    send("t", 1);
    pass(STALL / 2);
    probe = new CompletableFuture<>();
    pass(3_600);
    probe.completeExceptionally(new IllegalStateException("timed out"));
    pass(3_600);
    probe = CompletableFuture.completedFuture("answer");
    pass(StallWatch.STALL_SECONDS - 1);

    assertThat(requests).isEmpty();
    assertThat(errors).hasSize(121).first().asString().contains("[t]", "20 seconds");
  }

  @Test
  void should_leave_a_slow_producer_alone() {
    for (SourceRecord record : send("t", 100)) {
      pass(STALL / 2);
      gate.settle(record, storedIn("t"));
    }
    pass(2 * STALL);

    assertThat(requests).isEmpty();
    assertThat(errors).isEmpty();
  }

  @Test
  void should_wait_out_the_pause_of_a_quota_and_detect_a_stall_after_it() {
    send("t", 200);
    metrics.putAll(Map.of("record-send-total", 100.0, "record-retry-total", 0.0));
    metrics.put("produce-throttle-time-max", 200_000.0);
    pass(30);
    metrics.remove("produce-throttle-time-max"); // has left the metric's window
    pass(170);
    assertThat(requests).isEmpty();
    assertThat(errors).isEmpty();

    pass(STALL + 2);
    assertThat(requests).extracting(RestartRequest::reason).containsExactly(Reason.STALLED);
  }

  @Test
  void should_detect_a_stall_when_only_retries_are_throttled() {
    send("t", 200);
    metrics.put("produce-throttle-time-max", 5_000.0);
    metrics.put("record-send-total", 100.0);
    metrics.put("record-retry-total", 0.0);
    for (int retry = 0; retry < 6; retry++) {
      pass(5);
      metrics.merge("record-send-total", 100.0, Double::sum);
      metrics.merge("record-retry-total", 100.0, Double::sum);
    }

    assertThat(requests).extracting(RestartRequest::reason).containsExactly(Reason.STALLED);
  }

  @Test
  void should_restart_once_and_then_fail_if_the_topic_is_still_missing() {
    send("t", 200);
    waitForTopic();
    watch = after(requests.get(0));
    metrics.clear();
    waitForTopic();

    assertThat(requests)
        .extracting(RestartRequest::reason)
        .containsExactly(Reason.STALLED, Reason.MISSING_TOPIC);
    assertThat(requests.get(1).topics()).isEqualTo("t");
  }

  @Test
  void should_restart_rarely_and_never_fail_while_a_partition_is_offline() {
    send("t", 1);
    pass(STALL);
    watch = after(requests.get(0));
    pass(400);

    assertThat(requests)
        .extracting(RestartRequest::reason)
        .containsExactly(Reason.STALLED, Reason.STALLED);
  }

  @Test
  void should_shrink_the_window_at_each_restart_for_splitting() {
    send("t", 200);
    send("healthy", 2);
    for (int restart = 0; restart < 2; restart++) {
      pass(2);
      metrics.merge("batch-split-total", 500.0, Double::sum);
      pass(5);
      watch = after(requests.get(restart));
    }

    assertThat(requests)
        .extracting(RestartRequest::windows)
        .containsExactly(Map.of("t", 16_384L), Map.of("t", 4_096L));
    assertThat(errors).hasSize(2);
  }

  @Test
  void should_assume_splitting_without_metrics() {
    metrics.clear();
    send("t", 200);
    pass(STALL);

    assertThat(requests).extracting(RestartRequest::windows).containsExactly(Map.of("t", 16_384L));
  }

  @Test
  void should_ignore_a_request_that_a_config_provider_would_resolve() {
    assertThat(RestartRequest.parse("MISSING_TOPIC 1 ${env:NAME} ;")).isSameAs(RestartRequest.NONE);
  }

  @Test
  void should_restart_a_healthy_successor_once_if_it_has_lost_its_metrics() {
    metrics.clear();
    pass(100);
    watch = after(new RestartRequest(Reason.STALLED, now, "t", Map.of("t", 4_096L)));
    pass(100);
    watch = after(requests.get(0));
    pass(100);

    assertThat(requests).extracting(RestartRequest::windows).containsExactly(Map.of("t", 4_096L));
  }

  private void waitForTopic() {
    isWaitingForTopic = true;
    pass(STALL);
  }

  private StallWatch after(RestartRequest request) {
    return new StallWatch(
        gate,
        new FakeEvents(),
        name -> metrics.getOrDefault(name, Double.NaN),
        RestartRequest.parse(request.text()),
        () -> probe,
        () -> isWaitingForTopic,
        requests::add,
        errors::add);
  }

  private List<SourceRecord> send(String topic, int count) {
    gate.add(IntStream.range(0, count).mapToObj(n -> event(topic, 1_000)).toList());
    return gate.release();
  }

  private void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      now += 1_000;
      watch.check(now);
    }
  }
}
