package org.outboxconnect.spring.internal;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.internal.inbox.ListenerProperties;
import org.outboxconnect.spring.internal.relay.RelayProperties;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class UnknownPropertiesTest {

  @ConfigurationProperties("outbot")
  record Robot(String table) {}

  private final StandardEnvironment environment = new StandardEnvironment();

  @ParameterizedTest
  @CsvSource({
    "outbox.kafka.topic, outbox.kafka.topics",
    "outbox.kafka.topic[0], outbox.kafka.topics",
    "outbox.kafka.topcis, outbox.kafka.topics",
    "outbox.kafka-topics, outbox.kafka.topics",
    "OUTBOX_KAFKA_TOPIC, outbox.kafka.topics",
    "outbox.topics, outbox.kafka.topics",
    "outbox.kafka.producer.topics[0], outbox.kafka.topics",
    "spring.outbox.kafka.topics, outbox.kafka.topics",
    "spring.outbox.relay.enabled, outbox.relay.enabled",
    "outbx.kafka.topics, outbox.kafka.topics",
    "outbx.kafka.topics[0], outbox.kafka.topics",
    "OUTBX_KAFKA_TOPICS, outbox.kafka.topics",
    "otubox.relay.enabled, outbox.relay.enabled",
    "outboxx.relay.enable, outbox.relay.enabled",
    "outbox-connect.kafka.topics, outbox.kafka.topics",
    "outbox.connect.relay.enabled, outbox.relay.enabled",
    "outbox-kafka.topics, outbox.kafka.topics",
    "outbox.relay.enable, outbox.relay.enabled",
    "outbox.tabel, outbox.table",
    "outbox.lock.aggregates, outbox.lock-aggregates",
    "outbox.listener.pruning.kep, outbox.listener.pruning.keep",
    "outbox.relay.propertis.park.policy, outbox.relay.properties"
  })
  void should_name_the_right_key_when_a_name_is_a_near_miss(String wrong, String right) {
    add(Map.of(wrong, "secret"));

    assertThatThrownBy(this::check)
        .hasMessageContaining("rename it to " + right + ";")
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "outbox.relay, true, outbox.relay.enabled",
    "outbox.relay, polling, outbox.relay.enabled",
    "OUTBOX_RELAY, true, outbox.relay.enabled",
    "outbx.relay, true, outbox.relay.enabled",
    "outbox.housekeeping, false, outbox.housekeeping.enabled",
    "outbox.kafka, false, outbox.kafka.enabled",
    "outbox.kafka, orders, outbox.kafka.topics",
    "outbox.kafka[0], orders, outbox.kafka.topics",
    "outbox.inbox, billing, outbox.inbox.schema"
  })
  void should_name_a_key_when_a_group_has_a_value(String group, String value, String right) {
    add(Map.of(group, value));

    assertThatThrownBy(this::check).hasMessageContaining("rename it to " + right + ";");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "outbox.kafka.topics[0]",
        "outbox.listener.firstBackoff",
        "outbox.relay.kafka.sasl.jaas.config",
        "OUTBOX_KAFKA_TOPICS_0",
        "OUTBOX_KAFKA_OUTSIDE_TRANSACTION",
        "OUTBOX_KAFKA_OUTSIDETRANSACTION",
        "OUTBOX_LISTENER_MIRRORED_TOPICS_ORDERS",
        "OUTBOX_RELEASE",
        "OUTBOX_NODE",
        "OUTBOX_PORT",
        "OUTBOX_PORT_8080_TCP_PORT",
        "OUTBOX_SERVICE_HOST",
        "OUTBOX_RELAY_PORT",
        "OUTBOX_KAFKA_PORT",
        "OUTBOX_KAFKA",
        "outbox",
        "outbot.table",
        "outbot.name",
        "outbox2.table",
        "inbox.table",
        "app.outbox.kafka.topics",
        "outbox-poller.table",
        "outbox.schema",
        "outbox.enabled",
        "outbox.poll-interval",
        "outbox.kafka.topic.orders"
      })
  void should_accept_a_right_or_an_unrelated_name(String name) {
    add(Map.of(name, "own"));

    assertThatCode(this::check).doesNotThrowAnyException();
  }

  @Test
  void should_accept_a_variable_that_the_right_key_refers_to() {
    add(Map.of("OUTBOX_TOPICS", "orders"));
    environment
        .getPropertySources()
        .addLast(new MapPropertySource("file", Map.of("outbox.kafka.topics", "${OUTBOX_TOPICS}")));

    assertThatCode(this::check).doesNotThrowAnyException();
  }

  @Test
  void should_accept_a_near_miss_only_when_it_would_not_override_the_right_key() {
    add(Map.of("outbox.kafka.topic", "own", "outbox.kafka.topics", ""));
    assertThatCode(this::check).doesNotThrowAnyException();

    add(Map.of("outbox.kafka.topic", "of-a-profile"));
    assertThatThrownBy(this::check).hasMessageContaining("[outbox.kafka.topic]");
  }

  private void add(Map<String, Object> properties) {
    boolean isVariable = properties.keySet().iterator().next().startsWith("OUTB");
    String name = "source-" + environment.getPropertySources().size();
    environment
        .getPropertySources()
        .addFirst(
            isVariable
                ? new SystemEnvironmentPropertySource("systemEnvironment", properties)
                : new MapPropertySource(name, properties));
  }

  private void check() {
    DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    List.of(
            OutboxProperties.class,
            KafkaSendProperties.class,
            RelayProperties.class,
            ListenerProperties.class,
            Robot.class)
        .forEach(
            type -> beans.registerBeanDefinition(type.getName(), new RootBeanDefinition(type)));
    ConfigurationPropertySources.attach(environment);
    new UnknownProperties(environment).postProcessBeanFactory(beans);
  }
}
