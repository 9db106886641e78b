package org.outboxconnect.spring.it.order;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.process.Wait;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionTemplate;

/** A JPA service with the README's two properties. Its topic is also that of {@link #aggregate}. */
final class TicketService implements AutoCloseable {
  final String aggregate = "t" + UUID.randomUUID();
  final String topic = aggregate + ".events";
  final ConfigurableApplicationContext context;
  final Tickets tickets;
  final EntityManager entities;
  final JdbcTemplate jdbc;
  private final KafkaTemplate<String, String> template;
  private final KafkaConsumer<String, String> consumer =
      new KafkaConsumer<>(
          Map.of("bootstrap.servers", Servers.broker().bootstrapServers(), "fetch.max.wait.ms", 50),
          new StringDeserializer(),
          new StringDeserializer());

  static class Empty {}

  @SuppressWarnings("unchecked")
  TicketService(Map<String, Object> database) {
    Servers.broker().createTopic(topic, 1);
    Map<String, Object> properties = new HashMap<>(database);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.jpa.hibernate.ddl-auto", "create");
    properties.put("outbox.kafka.topics", topic);
    properties.put("outbox.relay.enabled", true);
    context = Servers.start(Empty.class, properties);
    template = context.getBean(KafkaTemplate.class);
    tickets = context.getBean(Tickets.class);
    jdbc = context.getBean(JdbcTemplate.class);
    entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            context.getBean(EntityManagerFactory.class));
    consumer.assign(List.of(new TopicPartition(topic, 0)));
    consumer.seek(new TopicPartition(topic, 0), 0);
  }

  void inTransaction(Runnable body) {
    context.getBean(TransactionTemplate.class).executeWithoutResult(status -> body.run());
  }

  void send(String key, String value) {
    template.send(topic, key, value).join();
  }

  /** Returns the records since the last call. The embedded relay keeps the order across keys. */
  List<ConsumerRecord<String, String>> arrived() {
    String end = UUID.randomUUID().toString();
    inTransaction(() -> send("key", end));
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    Wait.require(
        "the last record on " + topic,
        Duration.ofMinutes(2),
        () -> {
          consumer.poll(Duration.ofMillis(50)).forEach(records::add);
          return records.removeIf(record -> end.equals(record.value()));
        });
    return records;
  }

  List<String> arrivedValues() {
    return arrived().stream().map(ConsumerRecord::value).toList();
  }

  @Override
  public void close() {
    consumer.close();
    context.close();
  }
}
