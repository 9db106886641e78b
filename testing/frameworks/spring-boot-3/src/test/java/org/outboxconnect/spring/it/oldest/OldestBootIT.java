package org.outboxconnect.spring.it.oldest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("extended")
@EnabledIfSystemProperty(
    named = "outbox.test.springBoot",
    matches = "3\\.[0-4]\\..*",
    disabledReason = "runs in testing/frameworks/spring-boot-oldest")
@SuppressWarnings({"unchecked", "FutureReturnValueIgnored"})
class OldestBootIT {

  private static final List<String> RECEIVED = new CopyOnWriteArrayList<>();

  @Entity(name = "ticket")
  public static class Ticket {
    @Id public String id = "";
  }

  public static class Listener {
    @Idempotent
    @Transactional
    @KafkaListener(topics = "tickets", groupId = "desk")
    public void on(String value) {
      RECEIVED.add(value);
    }
  }

  static class App {
    @Bean
    Listener listener() {
      return new Listener();
    }
  }

  @Test
  void should_send_a_listed_topic_to_an_idempotent_listener() throws Exception {
    assertThat(SpringBootVersion.getVersion())
        .isEqualTo(System.getProperty("outbox.test.springBoot"));
    Servers.broker().createTopic("tickets", 1);
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    properties.put("spring.jpa.hibernate.ddl-auto", "update");
    properties.put("outbox.kafka.topics", "tickets");
    properties.put("outbox.relay.enabled", true);

    try (ConfigurableApplicationContext app = Servers.start(App.class, properties)) {
      sell(app, "rolledBack");
      sell(app, "committed");

      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> !jdbc.queryForList("SELECT FROM inbox").isEmpty());
      assertThat(RECEIVED).containsExactly("committed");
      assertThat(jdbc.queryForList("SELECT id FROM ticket", String.class))
          .containsExactly("committed");
      assertThat(Servers.health(app)).startsWith("UP");
    }
  }

  private static void sell(ConfigurableApplicationContext app, String id) {
    app.getBean(TransactionTemplate.class)
        .executeWithoutResult(status -> {
          Ticket ticket = new Ticket();
          ticket.id = id;
          app.getBean(EntityManager.class).persist(ticket);
          app.getBean(KafkaTemplate.class).send("tickets", "key", id);
          if (id.equals("rolledBack")) {
            status.setRollbackOnly();
          }
        });
  }
}
