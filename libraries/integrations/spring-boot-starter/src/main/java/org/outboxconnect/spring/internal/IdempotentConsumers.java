package org.outboxconnect.spring.internal;

import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;

/**
 * Gives access to the application's {@code @Idempotent} listeners. This interface is for code that
 * must load even if Spring Kafka is not on the class path.
 */
public interface IdempotentConsumers {
  /** Describes a listener container whose inbox is in an SQL database. */
  record Reader(InboxSource source, DataSource database, Map<String, Object> kafka) {
    /** Returns a description that omits the Kafka client settings, which may contain passwords. */
    @Override
    public String toString() {
      return source.toString();
    }
  }

  /**
   * Returns the listener containers that must be checked before old inbox rows are pruned. A row
   * must stay as long as Kafka could redeliver its record to one of these containers. For a
   * container that subscribes to a pattern, this method asks Kafka for the matching topics, and
   * throws if that fails.
   */
  List<Reader> readers();

  /** Returns the consumers that have stopped, because their database has lost transactions. */
  List<String> stopped();

  /**
   * Calls the listeners of the record's topic, and returns whether the topic has any listeners. The
   * test kit, our library for an application's tests, uses this method to deliver records without
   * Kafka.
   */
  boolean deliver(ConsumerRecord<Object, Object> record);

  /**
   * Calls the listeners of the message's topic, and returns whether the topic has any listeners.
   * For each listener, the message is first converted with the deserializers of that listener's
   * container. The test kit uses this method.
   */
  boolean deliver(InboxMessage message);
}
