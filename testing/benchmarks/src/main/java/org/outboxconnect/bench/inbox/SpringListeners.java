package org.outboxconnect.bench.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.spring.Idempotent;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/**
 * One transactional listener, with {@code @Idempotent}, with an inbox of its own, or with neither.
 */
final class SpringListeners {
  private SpringListeners() {}

  @EnableKafka
  @EnableTransactionManagement
  static class Plain {
    final JdbcTemplate jdbc;

    Plain(DataSource source) {
      jdbc = new JdbcTemplate(source);
    }

    @Transactional
    @KafkaListener(topics = InboxServers.SHORT, groupId = "${group}")
    public void on(ConsumerRecord<String, String> record) {
      UUID id = idOf(record);
      jdbc.execute(
          (ConnectionCallback<Boolean>)
              connection -> {
                Shipments.insertOneByOne(
                    connection, List.of(new Shipments.Message(id, record.key(), record.value())));
                return true;
              });
    }
  }

  static class WithAnnotation extends Plain {
    WithAnnotation(DataSource source) {
      super(source);
    }

    @Override
    @Idempotent
    public void on(ConsumerRecord<String, String> record) {
      super.on(record);
    }
  }

  static class Handwritten extends Plain {
    Handwritten(DataSource source) {
      super(source);
    }

    @Override
    public void on(ConsumerRecord<String, String> record) {
      String insert =
          "INSERT INTO inbox (consumer, message_id) VALUES ('shipping', ?) ON CONFLICT DO NOTHING";
      if (jdbc.update(insert, idOf(record)) == 1) {
        super.on(record);
      }
    }
  }

  private static UUID idOf(ConsumerRecord<String, String> record) {
    return UUID.fromString(new String(record.headers().lastHeader("eventId").value(), UTF_8));
  }

  static void run(InboxServers servers, String group, Drain drain, Class<? extends Plain> listener)
      throws VoidRunException, InterruptedException {
    var containers = new ConcurrentKafkaListenerContainerFactory<String, String>();
    containers.setConsumerFactory(
        new DefaultKafkaConsumerFactory<>(
            servers.kafka(group), new StringDeserializer(), new StringDeserializer()));
    containers.setRecordInterceptor(clock(drain));
    try (var context = new AnnotationConfigApplicationContext()) {
      Map<String, Object> properties = Map.of("group", group, "outbox.migrations.enabled", false);
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("benchmark", properties));
      context
          .getBeanFactory()
          .registerSingleton("dataSource", servers.pool()); // not closed with it
      context.registerBean(
          DataSourceTransactionManager.class,
          () -> new DataSourceTransactionManager(servers.pool()));
      context.registerBean(
          "kafkaListenerContainerFactory",
          ConcurrentKafkaListenerContainerFactory.class,
          () -> containers);
      context.register(listener);
      ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
          .filter(name ->
              listener == WithAnnotation.class
                  && name.matches(
                      "org\\.outboxconnect\\..*\\.(Publish|Inbox|Idempotent)AutoConfiguration"))
          .sorted(Comparator.reverseOrder())
          .forEach(name -> context.register(ClassUtils.resolveClassName(name, null)));
      context.refresh();
      drain.await();
    }
  }

  private static RecordInterceptor<String, String> clock(Drain drain) {
    return new RecordInterceptor<>() {
      @Override
      public ConsumerRecord<String, String> intercept(
          ConsumerRecord<String, String> record, Consumer<String, String> consumer) {
        drain.begin();
        return record;
      }

      @Override
      public void success(
          ConsumerRecord<String, String> record, Consumer<String, String> consumer) {
        drain.committed(1);
      }
    };
  }
}
