package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.api.Test;

/** A task that parks holds events by topic, so it must know the topic of each. */
class RelaySourceTest {

  @Test
  void should_read_no_more_when_an_smt_has_rerouted_an_event_under_park() throws Exception {
    RelaySource source = withOwnSmt("park");
    source.settled(DecodedOutbox.event(), sentTo("order.events"), null);
    assertThat(source.fillGate()).isFalse();

    source.settled(DecodedOutbox.event(), sentTo("elsewhere"), null);

    assertThatThrownBy(source::fillGate)
        .isExactlyInstanceOf(ConnectException.class)
        .hasMessageContainingAll(DecodedOutbox.EVENT_ID, "[elsewhere]", "guard.on.violation");
  }

  @Test
  void should_accept_a_rerouted_event_when_it_does_not_park() throws Exception {
    RelaySource source = withOwnSmt("fail");

    source.settled(DecodedOutbox.event(), sentTo("elsewhere"), null);

    assertThat(source.fillGate()).isFalse();
  }

  private static RelaySource withOwnSmt(String policy) {
    return new RelaySource(
        DecodedOutbox.config(
            Map.of(
                "transforms", "guard,outbox,own",
                "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
                "transforms.guard.on.violation", policy,
                "transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter",
                "transforms.outbox.route.by.field", "aggregate_type",
                "transforms.outbox.route.topic.replacement", "${routedByValue}.events",
                "transforms.own.type", "com.example.Enrich")));
  }

  private static RecordMetadata sentTo(String topic) {
    return new RecordMetadata(new TopicPartition(topic, 0), 0, 0, 0, 0, 0);
  }
}
