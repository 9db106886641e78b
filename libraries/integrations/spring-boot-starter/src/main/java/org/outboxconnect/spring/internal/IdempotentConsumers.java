package org.outboxconnect.spring.internal;

import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.InboxSource;

/**
 * Gives access to the {@code Idempotent} listeners from code that must load without Spring Kafka.
 */
public interface IdempotentConsumers {
  /** Describes a listener container whose inbox is in an SQL database. */
  record Reader(InboxSource source, DataSource database, Map<String, Object> kafka) {
    /** Omits the Kafka client settings, which may contain passwords. */
    @Override
    public String toString() {
      return source.toString();
    }
  }

  /**
   * Returns the containers to check before old inbox rows are pruned, because Kafka could still
   * redeliver records to them. For a container that subscribes to a pattern, it asks Kafka for the
   * matching topics, and throws if that fails.
   */
  List<Reader> readers();

  /**
   * Returns the reasons why listeners may skip a record that they have not applied, each with a
   * safe alternative.
   */
  List<String> unsafe();

  /**
   * Calls the listeners of the record's topic, and returns whether there are any. The test kit uses
   * this method to deliver records without Kafka.
   */
  boolean deliver(ConsumerRecord<Object, Object> record);

  /**
   * Converts the message with each container's deserializers, calls the listeners of its topic, and
   * returns whether there are any. The test kit uses it.
   */
  boolean deliver(InboxMessage message);
}
