package org.outboxconnect.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.RecordPosition;

class InboxMetricsTest {

  private static final RecordPosition POSITION = new RecordPosition("order.events", 0, 42);

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final InboxMetrics metrics = new InboxMetrics(registry, "shipping");

  @Test
  void should_show_every_meter_as_zero_before_anything_happens() {
    assertThat(values()).hasSize(17).allSatisfy((name, value) -> assertThat(value).isZero());
    assertThat(values())
        .containsOnlyKeys(
            "outbox.inbox.messages first_time",
            "outbox.inbox.messages duplicate",
            "outbox.inbox.messages unhandled",
            "outbox.inbox.handler.running",
            "outbox.inbox.partitions.waiting",
            "outbox.inbox.transactions",
            "outbox.inbox.attempt.failures",
            "outbox.inbox.dead.letters failed",
            "outbox.inbox.dead.letters process_ended",
            "outbox.inbox.dead.letters unreadable",
            "outbox.inbox.dead.letters waits",
            "outbox.inbox.dead.letters reused_id",
            "outbox.inbox.follow.ups.dropped",
            "outbox.inbox.database.troubles",
            "outbox.inbox.payload.store.failures",
            "outbox.inbox.partitions",
            "outbox.inbox.partitions.lost");
  }

  @Test
  void should_count_what_it_is_told() {
    metrics.applied(3, 1, Duration.ofMillis(20));
    metrics.applied(2, 0, Duration.ofMillis(10));
    metrics.attemptFailed(POSITION, 1, new IllegalStateException());
    metrics.deadLettered(POSITION, DeadLetterReason.WAITS, 0);
    metrics.databaseTrouble(1, new IllegalStateException());
    metrics.payloadStoreFailed(1, new IllegalStateException());
    metrics.partitionsAssigned(4);
    metrics.partitionsRevoked(1, false);
    metrics.partitionsRevoked(2, true);

    assertThat(values())
        .containsEntry("outbox.inbox.messages first_time", 5.0)
        .containsEntry("outbox.inbox.messages duplicate", 1.0)
        .containsEntry("outbox.inbox.transactions", 2.0)
        .containsEntry("outbox.inbox.attempt.failures", 1.0)
        .containsEntry("outbox.inbox.dead.letters waits", 1.0)
        .containsEntry("outbox.inbox.dead.letters failed", 0.0)
        .containsEntry("outbox.inbox.database.troubles", 1.0)
        .containsEntry("outbox.inbox.payload.store.failures", 1.0)
        .containsEntry("outbox.inbox.partitions", 1.0)
        .containsEntry("outbox.inbox.partitions.lost", 2.0);
    Timer timer = registry.get("outbox.inbox.transactions").timer();
    assertThat(timer.totalTime(TimeUnit.MILLISECONDS)).isEqualTo(30);
  }

  @Test
  void should_tell_consumers_apart_and_carry_nothing_of_a_record() {
    new InboxMetrics(registry, "billing").applied(1, 0, Duration.ZERO);
    metrics.deadLettered(POSITION, DeadLetterReason.FAILED, 5);

    assertThat(
            registry
                .get("outbox.inbox.messages")
                .tags("consumer", "billing", "outcome", "first_time")
                .counter()
                .count())
        .isOne();
    assertThat(values()).containsEntry("outbox.inbox.messages first_time", 0.0);
    assertThat(registry.getMeters())
        .allSatisfy(
            meter -> assertThat(meter.getId().toString()).doesNotContain("order.events", "42"));
  }

  @Test
  void should_refuse_null() {
    assertThatThrownBy(() -> new InboxMetrics(null, "shipping")).hasMessage("registry");
    assertThatThrownBy(() -> new InboxMetrics(registry, null)).hasMessage("consumer");
  }

  /** Count or value of each meter of the consumer, by its name and its own tag. */
  private Map<String, Double> values() {
    Map<String, Double> values = new TreeMap<>();
    for (Meter meter : registry.getMeters()) {
      if ("shipping".equals(meter.getId().getTag("consumer"))) {
        values.put(nameOf(meter), meter.measure().iterator().next().getValue());
      }
    }
    return values;
  }

  private static String nameOf(Meter meter) {
    String tag = meter.getId().getTag("outcome");
    String own = tag == null ? meter.getId().getTag("reason") : tag;
    return meter.getId().getName() + (own == null ? "" : " " + own);
  }
}
