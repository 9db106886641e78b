package org.outboxconnect.spring.consuming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.InboxEventListener;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

/** The property {@code outbox.listener.parallel-keys}. */
@Tag("extended")
class ParallelListenerIT {

  private static final ConditionFactory WAIT = await().atMost(Duration.ofSeconds(90));
  private static final String TOPIC = "webhook.events";

  static class Webhooks {
    final CountDownLatch together = new CountDownLatch(3);
    final AtomicBoolean isDown = new AtomicBoolean(true);
    private final JdbcTemplate jdbc;

    Webhooks(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @InboxEventListener(consumer = "webhooks", topics = TOPIC)
    void call(InboxMessage message) throws InterruptedException, ConnectException {
      jdbc.update("INSERT INTO called (value) VALUES (?)", message.value());
      together.countDown();
      together.await();
      if (isDown.get() && message.key().equals("down")) {
        throw new ConnectException();
      }
    }
  }

  @Import(Webhooks.class)
  static class App {}

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  @Test
  void should_run_keys_together_in_their_own_transactions_and_delay_only_a_failing_key()
      throws Exception {
    jdbc.execute("CREATE TABLE called (position serial, value text)");
    try (Topics topics = new Topics(TOPIC);
        ConfigurableApplicationContext app = Servers.start(App.class, properties())) {
      for (String value : List.of("down-1", "down-2", "a-1", "b-1")) {
        String key = value.substring(0, value.indexOf('-'));
        topics.send(TOPIC, UUID.randomUUID(), "Due", key, value, Map.of());
      }

      WAIT.until(() -> called().size() == 2);
      assertThat(called()).containsExactlyInAnyOrder("a-1", "b-1");

      app.getBean(Webhooks.class).isDown.set(false);
      WAIT.until(() -> topics.committed("webhooks", TOPIC) == 4);
      assertThat(called()).hasSize(4).endsWith("down-1", "down-2");
    }
  }

  @Test
  void should_refuse_a_transaction_for_each_batch() {
    Map<String, Object> properties = properties();
    properties.put("outbox.listener.transaction-per", "batch");

    assertThatThrownBy(() -> Servers.start(App.class, properties))
        .rootCause()
        .hasMessageContainingAll(
            "outbox.listener.parallel-keys", "outbox.listener.transaction-per");
  }

  private Map<String, Object> properties() {
    Map<String, Object> properties = database.properties();
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.fetch-max-wait", "50ms");
    properties.put("outbox.listener.parallel-keys", 3);
    properties.put("outbox.listener.first-backoff", "5ms");
    return properties;
  }

  private List<String> called() {
    return jdbc.queryForList("SELECT value FROM called ORDER BY position", String.class);
  }
}
