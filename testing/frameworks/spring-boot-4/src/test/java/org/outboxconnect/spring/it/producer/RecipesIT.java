package org.outboxconnect.spring.it.producer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.expression.ParserContext;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.SendResult;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The manual's recipes for replacing a poller, and for Spring Modulith. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings({"removal", "FutureReturnValueIgnored"})
class RecipesIT {

  private final Servers.Database database = Servers.newDatabase();
  private final Map<String, Object> properties = database.properties();

  static class Orders {
    @Autowired JdbcTemplate jdbc;
    @Autowired KafkaTemplate<String, String> kafka;

    // sample: send
    @Transactional
    public void place(String orderId, String json) {
      jdbc.update("INSERT INTO orders (id) VALUES (?)", orderId);
      kafka.send("placed-orders", orderId, json); // replaces the insert into your outbox table
    }

    // sample: end

    // sample: old
    @Transactional(propagation = Propagation.REQUIRES_NEW) // call it from another bean
    public CompletableFuture<SendResult<String, String>> sendOldRow(String key, String json) {
      return kafka.send("placed-orders", key, json);
    }

    // sample: end

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void markOldRow() {
      jdbc.execute("DELETE FROM public.outbox");
    }
  }

  @Test
  void should_deliver_old_and_new_events_unchanged_when_the_old_poller_still_runs(
      CapturedOutput log) {
    new JdbcTemplate(database.dataSource())
        .execute(
            """
            CREATE TABLE orders (id text PRIMARY KEY);
            CREATE TABLE outbox (key text, body text);
            INSERT INTO outbox VALUES ('1', '{"old":1,  "a":2}')
            """);
    properties.put("outbox.table", "outbox_connect.outbox");
    try (ConfigurableApplicationContext app = start(Orders.class, "placed-orders")) {
      Orders orders = app.getBean(Orders.class);
      rollBack(app, () -> orders.place("2", "{}"));

      orders.place("1", "{\"new\":1}");
      JdbcTemplate jdbc = app.getBean(JdbcTemplate.class);
      String old = jdbc.queryForObject("SELECT body FROM public.outbox", String.class);
      rollBack(app, () -> orders.sendOldRow("1", old).thenRun(orders::markOldRow).join());

      assertThat(jdbc.queryForList("SELECT * FROM public.outbox")).isEmpty();
      assertThat(log).doesNotContain("marked them as sent", "suspends");

      assertThat(read("placed-orders", 2))
          .as("the new event overtakes the old row")
          .containsExactly("1 {\"new\":1}", "1 {\"old\":1,  \"a\":2}");

      rollBack(
          app,
          () -> {
            orders.place("3", "{}");
            orders.markOldRow();
          });

      assertThat(log)
          .as("without the recipe")
          .containsPattern("Orders.place.* marked them as sent");
    }
  }

  @Externalized("changed-orders::#{#this.id()}")
  public record OrderChanged(long id, int version) {}

  record Internal(long id) {}

  @Import(Externalizer.class)
  static class Modulith {
    /** As spring-modulith-events-kafka configures it. */
    @Bean
    RecordMessageConverter json() {
      return new org.springframework.kafka.support.converter.ByteArrayJsonMessageConverter();
    }
  }

  static class Externalizer {
    // sample: modulith
    private final EventExternalizationConfiguration events =
        EventExternalizationConfiguration.defaults("org.outboxconnect").build(); // your package

    @Autowired KafkaTemplate<?, ?> kafka;

    @EventListener // runs in the publisher's transaction
    void externalize(Object event) {
      if (events.supports(event)) {
        RoutingTarget route = events.determineTarget(event);
        kafka.send(
            MessageBuilder.withPayload(events.map(event))
                .copyHeaders(events.getHeadersFor(event))
                .setHeader(KafkaHeaders.TOPIC, evaluate(route.getTarget(), event))
                .setHeader(KafkaHeaders.KEY, evaluate(route.getKey(), event))
                .build());
      }
    }

    private static String evaluate(String text, Object event) {
      if (text == null) {
        return null;
      }
      var parsed =
          new SpelExpressionParser().parseExpression(text, ParserContext.TEMPLATE_EXPRESSION);
      return Objects.toString(parsed.getValue(event), null);
    }
    // sample: end
  }

  @Test
  void should_deliver_externalized_events_in_order_when_their_transaction_commits() {
    properties.put("spring.kafka.producer.value-serializer", ByteArraySerializer.class.getName());
    try (ConfigurableApplicationContext app = start(Modulith.class, "changed-orders")) {
      rollBack(app, () -> app.publishEvent(new OrderChanged(7, 0)));
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> {
            app.publishEvent(new OrderChanged(7, 1));
            app.publishEvent(new Internal(7));
            app.publishEvent(new OrderChanged(7, 2));
          });

      assertThat(read("changed-orders", 2))
          .containsExactly("7 {\"id\":7,\"version\":1}", "7 {\"id\":7,\"version\":2}");
    }
  }

  private ConfigurableApplicationContext start(Class<?> application, String topic) {
    Servers.broker().createTopic(topic, 1);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.kafka.topics", topic);
    properties.put("outbox.relay.enabled", true);
    return Servers.start(application, properties);
  }

  private static void rollBack(ConfigurableApplicationContext app, Runnable work) {
    app.getBean(TransactionTemplate.class)
        .executeWithoutResult(status -> {
          work.run();
          status.setRollbackOnly();
        });
  }

  private static List<String> read(String topic, int count) {
    return KafkaTemplateIT.read(topic, count).stream()
        .map(each -> new String(each.key(), UTF_8) + " " + new String(each.value(), UTF_8))
        .toList();
  }
}
