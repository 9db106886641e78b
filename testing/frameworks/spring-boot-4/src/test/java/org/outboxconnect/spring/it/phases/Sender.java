package org.outboxconnect.spring.it.phases;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.phases.Phases.Phase;
import org.outboxconnect.stack.process.Wait;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with two pooled connections and both managers, with or without the starter. */
final class Sender implements AutoCloseable {
  final String topic = "t" + UUID.randomUUID();
  final boolean hasStarter;
  final ConfigurableApplicationContext context;
  final KafkaTemplate<Object, Object> template;
  final JdbcTemplate jdbc;
  final EntityManager entities;
  final Phases phases;
  final DefaultKafkaConsumerFactory<Object, String> consumers =
      new DefaultKafkaConsumerFactory<>(
          Map.of(
              "bootstrap.servers",
              Servers.broker().bootstrapServers(),
              "fetch.max.wait.ms",
              50,
              "key.deserializer",
              StringDeserializer.class,
              "value.deserializer",
              StringDeserializer.class));
  private final Consumer<Object, String> consumer = consumers.createConsumer();

  record BeforeCommit(Runnable action) {}

  record AtOnce(Runnable action) {}

  static class OtherThread {
    @Async
    public CompletableFuture<Void> run(Runnable action) {
      action.run();
      return CompletableFuture.completedFuture(null);
    }
  }

  @EnableAsync
  @Import(OtherThread.class)
  static class Beans {
    @Bean
    Phases phases(EntityManagerFactory factory) {
      Phases phases = new Phases();
      phases.listenTo(factory);
      return phases;
    }

    @Bean
    @Primary
    JpaTransactionManager jpa(EntityManagerFactory factory, Phases phases) {
      JpaTransactionManager manager = new JpaTransactionManager(factory);
      manager.addListener(phases.listener(Phase.FIRST_LISTENER_BEFORE, Phase.FIRST_LISTENER_AFTER));
      return manager;
    }

    @Bean
    JdbcTransactionManager jdbc(DataSource source, Phases phases) {
      JdbcTransactionManager manager = new JdbcTransactionManager(source);
      manager.addListener(phases.listener(Phase.FIRST_LISTENER_BEFORE, Phase.FIRST_LISTENER_AFTER));
      return manager;
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    void on(BeforeCommit event) {
      event.action.run();
    }

    @EventListener
    void on(AtOnce event) {
      event.action.run();
    }
  }

  @SuppressWarnings("unchecked")
  Sender(Map<String, Object> database, boolean hasStarter) {
    this.hasStarter = hasStarter;
    Servers.broker().createTopic(topic, 1);
    Map<String, Object> properties = new HashMap<>(database);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.jpa.hibernate.ddl-auto", "create");
    properties.put("spring.datasource.hikari.maximum-pool-size", 2);
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.housekeeping.enabled", false);
    properties.put("outbox.kafka.topics", topic);
    properties.put(
        "spring.autoconfigure.exclude",
        Servers.autoConfigurations("(?i)org.springframework.*(actuate|micrometer|repositories).*"));
    properties.put(Servers.HAS_STARTER, hasStarter);
    context = Servers.start(Beans.class, properties);
    template = context.getBean(KafkaTemplate.class);
    jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            context.getBean(EntityManagerFactory.class));
    phases = context.getBean(Phases.class);
    context
        .getBeansOfType(AbstractPlatformTransactionManager.class)
        .forEach((name, manager) ->
            manager.addListener(
                phases.listener(Phase.LAST_LISTENER_BEFORE, Phase.LAST_LISTENER_AFTER)));
    consumer.assign(List.of(new TopicPartition(topic, 0)));
    consumer.seek(new TopicPartition(topic, 0), 0);
  }

  /** Of the manager {@code jpa} or {@code jdbc}. */
  TransactionTemplate transactions(String manager) {
    return new TransactionTemplate(
        context.getBean(manager, AbstractPlatformTransactionManager.class));
  }

  void send(Object value) {
    template.send(topic, "key", value).join();
  }

  boolean hasRow(String name) {
    return !jdbc.queryForList("SELECT name FROM note WHERE name = ?", String.class, name).isEmpty();
  }

  /** What has been sent since the last call. All records have one key, so they keep their order. */
  List<String> arrived() {
    String end = UUID.randomUUID().toString();
    transactions("jdbc").executeWithoutResult(status -> send(end));
    List<String> values = new ArrayList<>();
    Wait.require(
        "the last record on " + topic,
        Duration.ofSeconds(90),
        () -> {
          consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
          return values.remove(end);
        });
    return values;
  }

  @Override
  public void close() {
    consumer.close();
    context.close();
  }
}
