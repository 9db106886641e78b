package org.outboxconnect.spring.internal.inbox;

import java.sql.Connection;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.consumer.InboxMessage;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.MessagingException;

/** Passes inbox messages to a {@code @KafkaListener} method. */
final class KafkaListenerHandler implements Dispatch {

  /**
   * An acknowledgment that does nothing. The inbox consumer commits the offset after the database
   * transaction, whether or not the listener method acknowledges the record.
   */
  private static final Acknowledgment IGNORED = () -> {};

  private final String group;
  private final ListenerTransaction transaction;
  private final MessageListener<Object, Object> listener;
  private final KafkaRecords records;

  // The cast of the listener cannot be checked. As in Spring Kafka's own containers, the types of
  // keys and values depend only on the configured deserializers.
  @SuppressWarnings("unchecked")
  KafkaListenerHandler(
      String group,
      MessageListener<?, ?> listener,
      ConsumerFactory<?, ?> consumers,
      Map<String, Object> kafka,
      ListenerTransaction transaction) {
    this.transaction = transaction;
    this.group = group;
    this.listener = (MessageListener<Object, Object>) listener;
    records = new KafkaRecords(consumers, kafka);
  }

  @Override
  public Set<ListenerTransaction> transactions() {
    return Set.of(transaction);
  }

  @Override
  public ListenerTransaction transaction(InboxMessage message) {
    return transaction;
  }

  @Override
  public void handle(Connection connection, InboxMessage message) {
    ConsumerRecord<Object, Object> record = records.of(message);
    KafkaUtils.setConsumerGroupId(group);
    try {
      listener.onMessage(record, IGNORED, null);
    } catch (ListenerExecutionFailedException e) {
      Throwable thrown = e.getCause();
      // Rethrow the failure so that the transaction rolls back, unless noRollbackFor in the
      // listener's @Transactional names the exception. Ignore noRollbackFor for a
      // MessagingException or ConversionException. Those two exceptions come from converting the
      // listener method's arguments, so the method has not run.
      if (thrown == null
          || thrown instanceof MessagingException
          || thrown instanceof ConversionException
          || !transaction.commitsAfter(thrown, message.id())) {
        throw e;
      }
    } finally {
      KafkaUtils.clearConsumerGroupId();
    }
  }
}
