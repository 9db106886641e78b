package org.outboxconnect.connect.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.connect.internal.delivery.gate.FakeEvents.event;
import static org.outboxconnect.connect.internal.delivery.gate.FakeEvents.storedIn;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.gate.FakeEvents;
import org.outboxconnect.connect.internal.delivery.gate.Neighbours;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.Policy;
import org.outboxconnect.connect.internal.delivery.restart.HistoryText;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest.Reason;
import org.outboxconnect.connect.internal.delivery.worker.Batch;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
import org.outboxconnect.connect.internal.delivery.worker.ProducerMetrics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Partitions;

/** The meter and the policy together, from one task to the next. */
class StallsTest implements Ticker, Surroundings.Timers {

  private static final int STALL_SECONDS = 20;
  private static final int STALL = STALL_SECONDS + 4;

  private final SendGate gate =
      new SendGate(
          new FakeEvents(), new Neighbours("heartbeats", true), Map.of(), Set.of(), true, this);
  private ProducerLink link = ProducerLink.register(Map.of());
  private final List<RestartRequest> requests = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();
  private final Map<String, Double> metrics = new HashMap<>(Map.of("batch-split-total", 0.0));
  private final Map<String, TopicFacts> topics = new HashMap<>();
  private CompletableFuture<?> probe = CompletableFuture.completedFuture("answer");
  private Policy policy = new Policy(false, "heartbeats");
  private long now = 1_000_000;
  private ConnectWorker worker;
  private TopicWatch kafka;
  private Runnable watch = after(RestartRequest.NONE);

  @Test
  void should_wait_out_a_broker_outage_and_the_time_after_it() {
    send("t", 1);
    pass(STALL / 2);
    probe = new CompletableFuture<>();
    pass(3_600);
    probe.completeExceptionally(new IllegalStateException("timed out"));
    pass(3_600);
    probe = CompletableFuture.completedFuture("answer");
    pass(STALL_SECONDS - 1);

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
    assertThat(errors).singleElement().asString().contains("has not acknowledged");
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

    assertThat(errors).singleElement().asString().contains("has not acknowledged");
  }

  @Test
  void should_restart_once_and_then_fail_if_the_topic_is_still_missing() {
    send("t", 200);
    waitForTopic();
    watch = after(requests.get(0));
    metrics.clear();
    waitForTopic();

    assertThat(faults()).containsExactly(Fault.STALLED, Fault.BLOCKING);
    assertThatThrownBy(() -> after(requests.get(1))).hasMessageContaining("topic [t]");
  }

  @Test
  void should_leave_a_record_in_the_producer_when_kafka_reports_no_fault() {
    policy = new Policy(true, "heartbeats");
    watch = after(RestartRequest.NONE);
    topics.put("t", new TopicFacts(Access.EXISTS, null));
    send("t", 1);
    pass(3_600);

    assertThat(requests).isEmpty();
    assertThat(errors).isNotEmpty();
  }

  @Test
  void should_restart_rarely_and_never_fail_if_it_cannot_ask_whether_the_topic_exists() {
    link = null;
    watch = after(RestartRequest.NONE);
    send("t", 1);
    pass(STALL);
    watch = after(requests.get(0));
    pass(310);

    assertThat(faults()).containsExactly(Fault.STALLED, Fault.STALLED);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void should_restart_before_a_record_expires_in_the_producer(boolean areAllBrokersReachable) {
    probe = areAllBrokersReachable ? probe : new CompletableFuture<>();
    link = ProducerLink.register(Map.of("delivery.timeout.ms", "120000"));
    watch = after(RestartRequest.NONE);
    send("t", 1);
    pass(59);
    assertThat(requests).isEmpty();

    pass(2);
    assertThat(requests).hasSize(1);
    assertThat(errors).last().asString().contains("delivery.timeout.ms");
  }

  @Test
  void should_not_assume_splitting_if_the_topic_accepts_the_largest_batch() {
    metrics.clear();
    topics.put("t", new TopicFacts(Access.EXISTS, new TopicFacts.Settings(16_384, false, 0, 0)));
    send("t", 200);
    pass(600);

    assertThat(requests).isEmpty();
  }

  @Test
  void should_hold_the_whole_topic_after_a_record_has_stalled_against_the_prediction() {
    policy = new Policy(true, "heartbeats");
    watch = after(RestartRequest.NONE);
    TopicFacts facts =
        new TopicFacts(Access.UNAVAILABLE, null, new Partitions(6, Set.of(2), Map.of()));
    topics.put("t", facts);
    gate.add(List.of(event("t", 4, "a", 1)));
    gate.release();
    assertThat(kafka.conclude("t", facts).partitions()).isEqualTo(6);
    pass(STALL_SECONDS - 1);
    assertThat(requests).isEmpty();

    pass(5);
    watch = after(requests.get(0));
    assertThat(kafka.conclude("t", facts)).isEqualTo(TopicAccess.of(Access.UNAVAILABLE));

    pass(7);
    assertThat(faults()).containsExactly(Fault.MISPREDICTED, Fault.MISPREDICTED);
  }

  @Test
  void should_hold_the_whole_topic_if_the_producer_has_its_own_partitioner() {
    link = ProducerLink.register(Map.of("partitioner.class", "com.example.Own"));
    watch = after(RestartRequest.NONE);
    TopicFacts facts =
        new TopicFacts(Access.UNAVAILABLE, null, new Partitions(6, Set.of(2), Map.of()));

    assertThat(kafka.conclude("t", facts)).isEqualTo(TopicAccess.of(Access.UNAVAILABLE));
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
  void should_restart_within_seconds_to_hold_an_unavailable_topic() {
    policy = new Policy(true, "heartbeats");
    watch = after(RestartRequest.NONE);
    topics.put("t", new TopicFacts(Access.UNAVAILABLE, null));
    send("healthy", 1);
    send("t", 1);
    pass(7);

    assertThat(faults()).containsExactly(Fault.UNWRITABLE);
    assertThat(errors).singleElement().asString().contains("[t]", "min.insync.replicas");
  }

  @ParameterizedTest
  @CsvSource({"false, t, false", "true, heartbeats, false", "true, t, true"})
  void should_not_restart_for_an_unavailable_topic_that_cannot_be_held(
      boolean holds, String topic, boolean isInTransaction) {
    if (isInTransaction) {
      gate.endTransaction();
      gate.beginPoll();
    }
    policy = new Policy(holds, "heartbeats");
    watch = after(RestartRequest.NONE);
    topics.put(topic, new TopicFacts(Access.UNAVAILABLE, null));
    send(topic, 1);
    pass(600);
    topics.clear();
    pass(5);

    assertThat(requests).isEmpty();
    assertThat(errors).isNotEmpty();
  }

  @Test
  void should_not_count_the_time_in_an_smt_as_a_stall() {
    takeFirstOf(send("t", 2));
    pass(600);

    assertThat(requests).isEmpty();
    assertThat(errors).hasSize(10).allMatch(error -> error.contains("SMT"));
  }

  @Test
  void should_restart_a_healthy_successor_once_if_it_has_lost_its_metrics() {
    metrics.clear();
    pass(100);
    watch =
        after(
            new RestartRequest(
                Reason.NEW_PRODUCER,
                now,
                "history,0,STALLED-" + now + "-0-t",
                Map.of("t", 4_096L)));
    pass(15);
    watch = after(requests.get(0));
    pass(100);

    assertThat(requests).extracting(RestartRequest::windows).containsExactly(Map.of("t", 4_096L));
  }

  private void waitForTopic() {
    topics.put("t", new TopicFacts(Access.MISSING, null));
    takeFirstOf(List.of(gate.oldest()));
    link.sending("t");
    pass(STALL);
  }

  private void takeFirstOf(List<SourceRecord> records) {
    Batch batch = new Batch(records, new FakeEvents.Follower(gate));
    worker.pollEnds(batch);
    batch.iterator().next();
  }

  /** What each request says about topic t. */
  private List<Fault> faults() {
    return requests.stream()
        .map(request -> HistoryText.read(request, now).topics().get("t").fault())
        .toList();
  }

  /** Starts a task, and returns what it does once a second. */
  private Runnable after(RestartRequest request) {
    ProducerMetrics both = name -> metrics.getOrDefault(name, Double.NaN);
    worker = new ConnectWorker(link, both, both);
    Surroundings outside =
        new Surroundings(
            worker,
            names -> Map.copyOf(topics),
            () -> probe,
            null,
            new Feedback(errors::add, table -> {}, () -> {}, requests::add),
            this,
            this);
    ConnectorModel connector =
        new ConnectorModel(
            Map.of(RestartRequest.KEY, request.text(), "key.converter", "StringConverter"));
    Supervisor supervisor = new Supervisor(connector, policy, outside);
    kafka = new TopicWatch(connector, outside, supervisor.history(), new Deliveries(), topic -> {});
    StallMeter meter = new StallMeter(gate, new FakeEvents(), kafka, outside);
    return () -> supervisor.watch(meter.measure());
  }

  @Override
  public long nanos() {
    return now * 1_000_000;
  }

  @Override
  public long epochMillis() {
    return now;
  }

  @Override
  public void repeat(long seconds, Runnable work) {}

  @Override
  public void once(long afterSeconds, Runnable work) {
    work.run();
  }

  @Override
  public void close() {}

  private List<SourceRecord> send(String topic, int count) {
    gate.add(IntStream.range(0, count).mapToObj(n -> event(topic, 1_000)).toList());
    return gate.release();
  }

  private void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      now += 1_000;
      watch.run();
    }
  }
}
