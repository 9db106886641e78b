package org.outboxconnect.connect.internal.delivery.gate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.delivery.gate.FakeEvents.event;
import static org.outboxconnect.connect.internal.delivery.gate.FakeEvents.storedIn;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.delivery.worker.Batch;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Ticker;

class SendGateTest implements Ticker {

  private long nanos;
  private Neighbours neighbours = new Neighbours("heartbeats", true);
  private SendGate gate = gate(Map.of(), true);

  private SendGate gate(Map<String, Long> windows, boolean enabled) {
    return new SendGate(new FakeEvents(), neighbours, windows, Set.of("quarantine"), enabled, this);
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long epochMillis() {
    return nanos / 1_000_000;
  }

  @ParameterizedTest
  @CsvSource({
    "heartbeats, none, true,  true",
    "heartbeats, none, false, true",
    "other,      b,    true,  true",
    "other,      b,    false, false",
    "other,      a,    true,  false",
    "t,          b,    true,  false"
  })
  void should_send_a_doubtful_record_only_beside_stalled_records_that_are_unrelated(
      String topic, String aggregate, boolean knowsTopics, boolean isSent) {
    neighbours = new Neighbours("heartbeats", knowsTopics);
    gate = gate(Map.of(), true);
    gate.add(List.of(event(topic, 0, aggregate, 1), event("t", 0, "a", 5_000)));
    releaseOne();

    assertThat(gate.release()).as("beside a record that has just left").isEmpty();
    nanos += TimeUnit.SECONDS.toNanos(1);
    assertThat(gate.release()).hasSize(isSent ? 1 : 0);
  }

  @Test
  void should_reopen_only_at_its_own_outcome_and_blame_it_only_for_its_own_topic() {
    gate.add(List.of(event("heartbeats", 1), event("other", 1), event("t", 5_000), event("t", 1)));
    List<SourceRecord> stalled = gate.release();
    nanos += TimeUnit.SECONDS.toNanos(1);
    SourceRecord doubtful = releaseOne();

    assertThat(gate.aloneIn("t")).isSameAs(doubtful);
    assertThat(gate.aloneIn("other")).isNull();
    stalled.forEach(record -> gate.settle(record, storedIn(record.topic())));
    assertThat(gate.release()).isEmpty();
    assertThat(gate.aloneIn("heartbeats")).isNull();
    assertThat(gate.aloneIn("renamed-by-an-smt")).isSameAs(doubtful);

    gate.settle(doubtful, storedIn("t"));
    releaseOne();
  }

  @Test
  void should_tell_the_acknowledgment_of_a_batch_from_that_of_earlier_records() {
    gate.add(List.of(event("heartbeats", 1), event("other", 1)));
    Receipt receipt = gate.add(List.of(event("t", 1)));
    assertThat(receipt.isBatchAcknowledged()).isFalse();
    List<SourceRecord> sent = gate.release();

    gate.settle(sent.get(2), storedIn("t"));
    assertThat(receipt.isBatchAcknowledged()).isTrue();
    assertThat(receipt.isAcknowledged()).isFalse();
    gate.settle(sent.get(1), storedIn("other"));
    assertThat(receipt.isAcknowledged()).isTrue();
    assertThat(receipt.isAcknowledgedWithHeartbeats()).isFalse();
    gate.settle(sent.get(0), storedIn("heartbeats"));
    assertThat(receipt.isAcknowledgedWithHeartbeats()).isTrue();
  }

  @Test
  void should_send_the_largest_record_so_far_alone() throws Exception {
    add("t", 10, 20, 51_000, 30, 51_000, 40_000, 51_001, 40);

    assertThat(roundTrips())
        .containsExactly(
            List.of(10L, 20L),
            List.of(51_000L),
            List.of(30L, 51_000L, 40_000L),
            List.of(51_001L),
            List.of(40L));
  }

  @Test
  void should_send_the_first_record_without_a_key_alone() throws Exception {
    gate.add(List.of(event("t", 1), record(2, "none", 0), event("t", 3), record(4, "none", 0)));

    assertThat(roundTrips()).containsExactly(List.of(1L), List.of(2L), List.of(3L, 4L));
  }

  @Test
  void should_send_a_record_alone_whenever_its_distance_from_the_present_has_doubled()
      throws Exception {
    gate.add(
        List.of(
            record(1, "k", 0),
            record(2, "k", -10),
            record(3, "k", -15),
            record(4, "k", 0),
            record(5, "k", -30),
            record(6, "k", 10),
            record(7, "k", 5),
            record(8, "k", -1)));

    assertThat(roundTrips())
        .containsExactly(
            List.of(1L), List.of(2L), List.of(3L, 4L), List.of(5L), List.of(6L), List.of(7L, 8L));
  }

  private static SourceRecord record(long size, String key, int hoursAhead) {
    return new SourceRecord(
        Map.of(),
        Map.of(),
        "t",
        null,
        null,
        key,
        null,
        size,
        System.currentTimeMillis() + hoursAhead * 3_600_000L);
  }

  @Test
  void should_learn_nothing_from_another_topic_a_refusal_or_the_quarantine() throws Exception {
    add("other", 9_000);
    roundTrips();
    add("t", 5_000, 5_000, 5_000, 5_000, 5_000);

    gate.settle(releaseOne(), null);
    gate.settle(releaseOne(), storedIn("quarantine"));
    gate.settle(releaseOne(), storedIn("renamed-by-an-smt"));
    assertThat(gate.release()).hasSize(2);
  }

  @Test
  void should_start_over_when_the_limit_may_have_been_lowered() throws Exception {
    add("t", 5_000);
    roundTrips();
    gate.forgetAcceptedSize("t");
    add("t", 5_000, 10);

    assertThat(roundTrips()).containsExactly(List.of(5_000L), List.of(10L));
  }

  @Test
  void should_need_few_round_trips_for_many_topics_with_random_sizes() throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    gate.add(
        IntStream.range(0, 100_000)
            .mapToObj(n -> event("t" + random.nextInt(50), random.nextInt(100, 20_000)))
            .toList());

    assertThat(roundTrips()).hasSizeLessThan(1_000);
  }

  @Test
  void should_keep_the_bytes_of_a_topic_within_its_window() throws Exception {
    gate = gate(Map.of("t", 2_000L), true);
    add("t", 700, 700, 700);
    add("free", 700, 700, 700);
    add("t", 3_000, 3_000, 10);

    assertThat(roundTrips()).extracting(List::size).containsExactly(2, 4, 1, 1, 1);
  }

  @Test
  void should_return_the_records_whose_transaction_has_ended_without_an_outcome() throws Exception {
    add("t", 5_000, 10);
    gate.beginPoll();
    SourceRecord dropped = releaseOne();

    assertThat(gate.beginPoll()).isEmpty();
    gate.endTransaction();
    assertThat(gate.beginPoll()).containsExactly(dropped);
  }

  @Test
  void should_begin_with_a_small_transaction_and_limit_no_later_poll_without_transactions() {
    add("t", LongStream.generate(() -> 768).limit(1_000).toArray());

    gate.beginPoll();
    assertThat(gate.release()).hasSize(64);
    gate.endTransaction();
    gate.beginPoll();
    assertThat(gate.release()).hasSize(64);

    gate = gate(Map.of(), true);
    add("t", LongStream.generate(() -> 768).limit(1_000).toArray());
    gate.beginPoll();
    gate.beginPoll();
    assertThat(gate.release()).hasSize(1_000);
  }

  @Test
  void should_grow_transactions_that_are_fast_and_shrink_them_after_a_slow_one() {
    TransactionBudget budget = new TransactionBudget();
    long now = 0;
    for (int fast = 0; fast < 10; fast++) {
      budget.spend(budget.bytes(now));
      now += TimeUnit.MILLISECONDS.toNanos(50);
    }

    assertThat(budget.bytes(now)).isGreaterThan(16_000_000);
    assertThat(budget.bytes(now + TimeUnit.SECONDS.toNanos(40)))
        .isEqualTo(TransactionBudget.MIN_BYTES);
  }

  @Test
  void should_take_back_the_rest_of_a_batch_when_an_outage_begins() {
    add("t", 1, 2, 3);
    Batch batch = new Batch(gate.release(), new FakeEvents.Follower(gate));

    for (SourceRecord record : batch) {
      batch.refused(Refusal.of(new TopicAuthorizationException("denied")));
      gate.settle(record, null);
    }

    assertThat(gate.oldest()).isNull();
    assertThat(gate.release()).extracting(SourceRecord::value).containsExactly(2L, 3L);
  }

  @Test
  void should_pass_everything_through_when_disabled() {
    gate = gate(Map.of(), false);
    add("t", 10, 51_000, 10);

    assertThat(gate.release()).hasSize(3);
    assertThat(gate.oldest()).isNull();
  }

  @Test
  void should_measure_strings_in_utf_8() {
    assertThat(EventInspector.sizeOf("aä€😀")).isEqualTo("aä€😀".getBytes(UTF_8).length);
  }

  private void add(String topic, long... sizes) {
    gate.add(LongStream.of(sizes).mapToObj(size -> event(topic, size)).toList());
  }

  private SourceRecord releaseOne() {
    List<SourceRecord> released = gate.release();
    assertThat(released).hasSize(1);
    return released.get(0);
  }

  /** The sizes that are in flight together, if each release is acknowledged before the next. */
  private List<List<Long>> roundTrips() throws InterruptedException {
    List<List<Long>> trips = new ArrayList<>();
    while (!gate.isEmpty()) {
      assertThat(gate.awaitOpen(0)).isTrue();
      List<SourceRecord> released = gate.release();
      assertThat(gate.release()).isEmpty();
      released.forEach(record -> gate.settle(record, storedIn(record.topic())));
      trips.add(released.stream().map(record -> (Long) record.value()).toList());
    }
    return trips;
  }
}
