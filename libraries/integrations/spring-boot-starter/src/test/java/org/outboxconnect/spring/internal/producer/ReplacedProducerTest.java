package org.outboxconnect.spring.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

class ReplacedProducerTest {
  private static final String LOGIN = "sasl.jaas.config";

  private final ReplacedProducer replaced = configuredWith("a.invalid:1,b.invalid:1", true);

  private static ReplacedProducer configuredWith(String brokers, boolean relays) {
    GenericApplicationContext context = new GenericApplicationContext();
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(
            new MapPropertySource(
                "test",
                Map.of("spring.kafka.bootstrap-servers", brokers, "outbox.relay.enabled", relays)));
    context.refresh();
    return new ReplacedProducer(context);
  }

  private static Connection producer(String name, String host, String login) {
    return new Connection(name, Map.of(Connection.SERVERS, host + ".invalid:1", LOGIN, login));
  }

  private Object loginAfterSendOf(Connection producer) {
    replaced.follow(producer, producer);
    return replaced.settings().get(LOGIN);
  }

  @Test
  void should_accept_producers_that_name_different_configured_brokers() {
    replaced.choose(List.of(producer("first", "a", "shop"), producer("second", "b", "shop")));

    assertThat(loginAfterSendOf(producer("second", "b", "shop"))).isEqualTo("shop");
  }

  @Test
  void should_prefer_the_login_of_the_first_producer_that_sends_a_listed_topic() {
    replaced.choose(List.of(producer("audit", "a", "audit"), producer("orders", "a", "orders")));

    assertThat(loginAfterSendOf(producer("orders", "a", "orders"))).isEqualTo("orders");
    assertThat(loginAfterSendOf(producer("audit", "a", "audit"))).isEqualTo("orders");
  }

  @Test
  void should_follow_a_shared_login_through_either_factory() {
    replaced.choose(List.of(producer("first", "a", "old"), producer("second", "a", "old")));
    assertThat(loginAfterSendOf(producer("first", "a", "old"))).isEqualTo("old");

    assertThat(loginAfterSendOf(producer("second", "a", "new"))).isEqualTo("new");
  }

  @Test
  void should_know_the_login_that_a_subclass_adds_before_its_first_send() {
    GenericApplicationContext context = new GenericApplicationContext();
    context.refresh();
    ProducerHooks hooks = new ProducerHooks(context);
    var factory =
        new DefaultKafkaProducerFactory<String, String>(Map.of()) {
          @Override
          protected Map<String, Object> getProducerConfigs() {
            return producer("own", "a", "added").settings();
          }
        };
    hooks.hook(factory, "own");

    hooks.choose(List.of());

    assertThat(hooks.replaced().settings()).containsEntry(LOGIN, "added");
    assertThat(hooks.factories()).containsExactly(factory); // they are held weakly
  }

  @Test
  void should_keep_the_cluster_of_a_send_during_the_start() {
    Connection early = new Connection("early", Map.of(Connection.SERVERS, "other.invalid:1"));
    Connection late = producer("late", "a", "shop");
    replaced.choose(List.of(early));
    replaced.follow(early, early);

    replaced.choose(List.of(early, late));

    assertThat(replaced.settings()).containsEntry(Connection.SERVERS, "other.invalid:1");
    assertThatThrownBy(() -> replaced.requireCluster(late)).hasMessageContaining("[early]");
  }

  @Test
  void should_refuse_another_cluster_than_the_configured_one_without_an_embedded_relay() {
    assertThatThrownBy(() ->
            configuredWith("a.invalid:1", false).choose(List.of(producer("own", "b", "shop"))))
        .hasMessageContainingAll("a.invalid:1", "b.invalid:1");
  }
}
