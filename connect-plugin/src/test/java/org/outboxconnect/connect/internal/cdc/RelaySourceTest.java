package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/** A task that parks holds events by topic, so it must know the topic of each. */
class RelaySourceTest {

  @Test
  void should_read_no_more_when_an_smt_has_rerouted_an_event_under_park() throws Exception {
    CdcConfig config = withOwnSmt("park");
    RelaySource source = new RelaySource(config);
    source.settled(event(config), sentTo("order.events"), null);
    assertThat(source.fillGate()).isFalse();

    source.settled(event(config), sentTo("elsewhere"), null);

    assertThatThrownBy(source::fillGate)
        .isExactlyInstanceOf(ConnectException.class)
        .hasMessageContainingAll(SampleOutbox.EVENT_ID, "[elsewhere]", "guard.on.violation");
  }

  @Test
  void should_accept_a_rerouted_event_when_it_does_not_park() throws Exception {
    CdcConfig config = withOwnSmt("fail");
    RelaySource source = new RelaySource(config);

    source.settled(event(config), sentTo("elsewhere"), null);

    assertThat(source.fillGate()).isFalse();
  }

  private static CdcConfig withOwnSmt(String policy) {
    return SampleOutbox.config(
        Map.of(
            "transforms", "guard,outbox,own",
            "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
            "transforms.guard.on.violation", policy,
            "transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter",
            "transforms.outbox.route.by.field", "aggregate_type",
            "transforms.outbox.route.topic.replacement", "${routedByValue}.events",
            "transforms.own.type", "com.example.Enrich"));
  }

  private static CdcEvent event(CdcConfig config) throws Exception {
    return new ChangeEvents(config).event(SampleOutbox.event(), "public.outbox");
  }

  private static RecordMetadata sentTo(String topic) {
    return new RecordMetadata(new TopicPartition(topic, 0), 0, 0, 0, 0, 0);
  }
}
