package org.outboxconnect.smt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.smt.OutboxRecordBuilder.anOutboxInsert;

import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Debezium's own class passes the probes of OutboxCdcSource to the SMTs. */
class ProbesTest {

  @AutoClose private final ShownMetrics metrics = new ShownMetrics();

  @ParameterizedTest
  @CsvSource({"fail,", "fail, order", "quarantine,", "quarantine, order"})
  void should_drop_and_count_a_probe_with_any_guard_setting(String policy, String types) {
    PackagedChain chain =
        new PackagedChain(
            types == null
                ? Map.of("on.violation", policy)
                : Map.of("on.violation", policy, "aggregate.types", types));
    metrics.of(chain.guard());

    assertThat(chain.relayed(aProbe().build())).isNull();
    assertThat(metrics.counts()).containsEntry("probes-dropped-total", 1L);
  }

  @Test
  void should_drop_and_count_a_probe_when_the_chain_has_no_guard() {
    OutboxHeaders<SourceRecord> headers = new OutboxHeaders<>();
    headers.configure(Map.of());
    metrics.of(headers);

    assertThat(headers.apply(aProbe().build())).isNull();
    assertThat(metrics.counts()).containsEntry("probes-dropped-total", 1L);
  }

  @ParameterizedTest
  @CsvSource({
    "aggregate_type, order",
    "aggregate_id, o-1",
    "event_type, Probe",
    "payload, '{\"total\": 1}'"
  })
  void should_publish_an_event_that_differs_from_a_probe_in_one_column(
      String column, String value) {
    SourceRecord relayed =
        new PackagedChain(Map.of()).relayed(aProbe().with(column, value).build());

    assertThat(relayed.topic()).endsWith(".events");
  }

  /** As outbox_cdc_probe inserts it. */
  private static OutboxRecordBuilder aProbe() {
    return anOutboxInsert()
        .with("aggregate_type", "outbox-probe")
        .with("aggregate_id", "1")
        .with("event_type", "org.outboxconnect.Probe")
        .with("payload", "{}")
        .with("headers", "{}");
  }
}
