package org.outboxconnect.spring.it.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("ci")
class RelayIT {

  @Configuration(proxyBeanMethods = false)
  static class App {
    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }
  }

  @Test
  void should_relay_with_one_property_when_the_role_only_owns_its_database() throws Exception {
    Servers.Database database = Servers.newDatabase();
    JdbcTemplate admin = new JdbcTemplate(database.dataSource());
    admin.execute(
        "CREATE ROLE %1$s LOGIN PASSWORD 'secret'; ALTER DATABASE %1$s OWNER TO %1$s"
            .formatted(database.name()));
    Map<String, Object> properties = database.properties();
    properties.put("spring.datasource.username", database.name());
    properties.put("spring.datasource.password", "secret");
    properties.put("spring.datasource.hikari.maximum-pool-size", 1);
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.main.lazy-initialization", true);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.producer.properties.acks", "0");
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.relay.instance-name", "shop-1");
    // Within the test's deadline, only the commit can wake it.
    properties.put("outbox.relay.properties.poll.interval.ms", "60000");

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      MeterRegistry meters = app.getBean(MeterRegistry.class);
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> meters.timer("outbox.relay.polls").count() > 0);
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("relayed", "1", "Placed", "{}")));

      await()
          .atMost(Duration.ofSeconds(45))
          .until(() -> meters.counter("outbox.relay.events.published").count() == 1);
      assertThat(meters.get("outbox.relay.buckets").gauge().value()).isEqualTo(64);
      assertThat(Servers.health(app))
          .startsWith("UP")
          .contains("relay=polling", "relayInstance=shop-1")
          .doesNotContainIgnoringCase("problem");

      properties.put("outbox.topic-pattern", "other.${aggregate_type}");
      properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
      assertThatThrownBy(() -> Servers.start(App.class, properties))
          .hasStackTraceContaining("Relay [shop-1] already sends this outbox to other topics");
    }
    assertThat(admin.queryForList("SELECT FROM outbox WHERE published_at IS NOT NULL")).hasSize(1);
  }
}
