package org.outboxconnect.compatibility;

import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.spring.Idempotent;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.Message;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Loaded once per version of the starter since 0.4.0, so it may only use released API. */
public final class AckStylesAdapter implements AckStyles {

  @Override
  public Class<?> productClass() {
    return Idempotent.class;
  }

  @Override
  public AutoCloseable start(DataSource database, String bootstrapServers, Runnable onEffect) {
    return ListenersAdapter.start(
        database,
        bootstrapServers,
        Map.of(
            "spring.kafka.listener.ack-mode", "manual_immediate",
            "outbox.strict", "true",
            "outbox.kafka.topics", "sent",
            "outbox.relay.enabled", "true"),
        context -> context.registerBean(Service.class, onEffect));
  }

  public record Applied(Acknowledgment acknowledgment) {}

  /** Its partitions are assigned, so that a successor need not wait for a session to expire. */
  @Import(ListenersAdapter.AutoConfigurations.class)
  public static class Service {
    private final Runnable onEffect;
    @Autowired private DataSource database;
    @Autowired private ApplicationEventPublisher events;
    @Autowired private KafkaTemplate<String, String> kafka;

    public Service(Runnable onEffect) {
      this.onEffect = onEffect;
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "method",
        topicPartitions = @TopicPartition(topic = "method", partitions = "0"))
    public void inMethod(String value, Acknowledgment acknowledgment) {
      store("method");
      acknowledgment.acknowledge();
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "after-commit",
        topicPartitions = @TopicPartition(topic = "after-commit", partitions = "0"))
    public void afterTheCommit(String value, Acknowledgment acknowledgment) {
      store("after-commit");
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              acknowledgment.acknowledge();
            }
          });
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "after-completion",
        topicPartitions = @TopicPartition(topic = "after-completion", partitions = "0"))
    public void afterTheCompletion(String value, Acknowledgment acknowledgment) {
      store("after-completion");
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
              acknowledgment.acknowledge();
            }
          });
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "event",
        topicPartitions = @TopicPartition(topic = "event", partitions = "0"))
    public void byEvent(String value, Acknowledgment acknowledgment) {
      store("event");
      events.publishEvent(new Applied(acknowledgment));
    }

    @TransactionalEventListener
    public void onApplied(Applied event) {
      event.acknowledgment().acknowledge();
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "header",
        topicPartitions = @TopicPartition(topic = "header", partitions = "0"))
    public void byHeader(Message<String> message) {
      store("header");
      acknowledge(message);
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = "batch-header",
        topicPartitions = @TopicPartition(topic = "batch-header", partitions = "0"),
        batch = "true")
    public void byHeaderOfBatch(List<Message<String>> messages) {
      store("batch-header");
      acknowledge(messages.get(0));
    }

    @Idempotent
    @Transactional
    @KafkaListener(
        groupId = NEVER,
        topicPartitions = @TopicPartition(topic = NEVER, partitions = "0"))
    public void never(String value, Acknowledgment acknowledgment) {
      store(NEVER);
      try {
        kafka.send("sent", value).join();
        Integer.parseInt(value);
        acknowledgment.acknowledge();
      } catch (NumberFormatException expected) {
        // The record is redelivered after a restart.
      }
    }

    private static void acknowledge(Message<?> message) {
      message.getHeaders().get(KafkaHeaders.ACKNOWLEDGMENT, Acknowledgment.class).acknowledge();
    }

    private void store(String style) {
      new JdbcTemplate(database).update("INSERT INTO effects VALUES (?)", style);
      onEffect.run();
    }
  }
}
