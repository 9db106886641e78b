package org.outboxconnect.contract.internal.connector;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ConnectorModelTest {

  @Test
  void should_apply_every_router_in_order() {
    ConnectorModel connector =
        new ConnectorModel(
            Map.of(
                "transforms", "outbox, rename",
                "transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter",
                "transforms.rename.type", "RegexRouter",
                "transforms.rename.regex", "outbox\\.event\\.(.*)",
                "transforms.rename.replacement", "shop.$1"));

    assertThat(connector.topicOf("order")).isEqualTo("shop.order");
  }

  @Test
  void should_resume_from_the_offset_of_the_current_prefix() {
    assertThat(new ConnectorModel(Map.of("topic.prefix", "new")).resumesFrom("old", 1)).isFalse();
    assertThat(new ConnectorModel(Map.of("topic.prefix", "new")).resumesFrom("new", 2)).isTrue();
    ConnectorModel hidden = new ConnectorModel(Map.of("topic.prefix", "${env:PREFIX}"));
    assertThat(hidden.resumesFrom("any", 1)).isTrue();
    assertThat(hidden.resumesFrom("any", 2)).isFalse();
  }

  @Test
  void should_take_only_a_harmless_cause_from_a_trace() {
    String outer =
        "org.apache.kafka.connect.errors.ConnectException: payload\n\tat a.B.c(B.java:1)\nCaused by: ";

    assertThat(Traces.cause(outer + "a.b.DataException: Event [1] is invalid. [Hint: fix it]"))
        .isEqualTo("Event [1] is invalid. [Hint: fix it]");
    assertThat(
            Traces.cause(
                outer
                    + "a.b.PSQLException: FATAL: password authentication failed for user \"relay\""))
        .isEqualTo("password authentication failed for user \"relay\"");
    assertThat(
            Traces.cause(
                outer
                    + "a.b.TopicAuthorizationException: Not authorized to access topics: [a.events]"))
        .isEqualTo("Not authorized to access topics: [a.events]");
    assertThat(Traces.cause(outer + "a.b.JsonException: secret\nmore.of the payload"))
        .isEqualTo("a.b.JsonException");
  }
}
