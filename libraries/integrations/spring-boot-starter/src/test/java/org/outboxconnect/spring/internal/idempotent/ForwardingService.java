package org.outboxconnect.spring.internal.idempotent;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.bson.Document;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.internal.inbox.InboxAutoConfiguration;
import org.outboxconnect.spring.internal.operations.OperationsAutoConfiguration;
import org.outboxconnect.spring.internal.producer.ProducerAutoConfiguration;
import org.outboxconnect.spring.internal.publish.MongoPublishAutoConfiguration;
import org.outboxconnect.spring.internal.publish.PublishAutoConfiguration;
import org.outboxconnect.spring.internal.relay.RelayAutoConfiguration;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.backoff.FixedBackOff;

/** Stores each input and sends it on. It can halt its JVM before or after a commit. */
// Not all: this module lacks the dependencies of other auto-configurations.
@ImportAutoConfiguration({
  AopAutoConfiguration.class,
  TransactionAutoConfiguration.class,
  KafkaAutoConfiguration.class,
  IdempotentAutoConfiguration.class,
  InboxAutoConfiguration.class,
  OperationsAutoConfiguration.class,
  ProducerAutoConfiguration.class,
  PublishAutoConfiguration.class,
  RelayAutoConfiguration.class
})
class ForwardingService {
  static final int HALTED = 77;
  private static final int CALLS_BEFORE_HALT = 15;

  interface Effects {
    void store(String value);

    List<String> all();
  }

  @ImportAutoConfiguration({
    DataSourceAutoConfiguration.class,
    DataSourceTransactionManagerAutoConfiguration.class,
    JdbcTemplateAutoConfiguration.class
  })
  static class OnSql implements Effects {
    @Autowired JdbcTemplate jdbc;

    @Override
    public void store(String value) {
      jdbc.update("INSERT INTO effect VALUES (?)", value);
    }

    @Override
    public List<String> all() {
      return jdbc.queryForList("SELECT * FROM effect", String.class);
    }
  }

  @ImportAutoConfiguration({
    MongoAutoConfiguration.class,
    DataMongoAutoConfiguration.class,
    MongoPublishAutoConfiguration.class
  })
  static class OnMongo implements Effects {
    @Autowired MongoTemplate mongo;

    @Bean
    static MongoTransactionManager transactionManager(MongoDatabaseFactory databases) {
      return new MongoTransactionManager(databases);
    }

    @Override
    public void store(String value) {
      mongo.insert(new Document("value", value), "effect");
    }

    @Override
    public List<String> all() {
      return mongo.findAll(Document.class, "effect").stream()
          .map(each -> each.getString("value"))
          .toList();
    }
  }

  static class Listener {
    private final AtomicInteger calls = new AtomicInteger();
    @Autowired Effects effects;
    @Autowired KafkaTemplate<String, String> kafka;

    @Value("${halt:never}")
    String halt;

    @Value("${name}-out")
    String output;

    @Idempotent
    @Transactional
    @KafkaListener(topics = "${name}", groupId = "${name}", concurrency = "2")
    public void on(String value) {
      effects.store(value);
      kafka.send(output, value, value).join();
      if (calls.incrementAndGet() == CALLS_BEFORE_HALT) {
        haltAt("before-commit");
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                haltAt("after-commit");
              }
            });
      }
    }

    private void haltAt(String point) {
      if (halt.equals(point)) {
        Runtime.getRuntime().halt(HALTED);
      }
    }
  }

  /**
   * Two copies of a record can conflict on MongoDB, until the dead process's transaction expires.
   */
  @Bean
  DefaultErrorHandler errorHandler() {
    return new DefaultErrorHandler(new FixedBackOff(200, FixedBackOff.UNLIMITED_ATTEMPTS));
  }

  static ConfigurableApplicationContext start(String... settings) {
    Class<?> store =
        String.join(" ", settings).contains("mongodb://") ? OnMongo.class : OnSql.class;
    return new SpringApplicationBuilder(store, ForwardingService.class, Listener.class)
        .properties(settings)
        .run();
  }

  public static void main(String[] settings) {
    start(settings);
  }
}
