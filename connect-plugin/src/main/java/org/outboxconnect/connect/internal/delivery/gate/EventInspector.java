package org.outboxconnect.connect.internal.delivery.gate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;

/**
 * Provides facts about a relay's records, such as their size and topic. The methods receive each
 * record before the SMTs have transformed it, so some results are only predictions of what will be
 * sent to Kafka.
 */
public interface EventInspector {

  /**
   * Estimates the size in bytes of the record's key, payload and headers. The estimate can differ
   * from the real size by a constant number of bytes. This method is called for every record.
   */
  long size(SourceRecord record);

  /** The topic that the record is expected to go to. */
  String topic(SourceRecord record);

  /**
   * The partition that Kafka's default partitioner is expected to choose, given the number of
   * partitions. The result is empty if the record can go to any partition.
   */
  OptionalInt partition(SourceRecord record, int partitions);

  /** A string that is equal for all events of an aggregate. */
  String aggregate(SourceRecord record);

  /** Whether the record will have no key. */
  default boolean isKeyless(SourceRecord record) {
    return false;
  }

  /** The timestamp that the application has given the record; null if the relay sets it. */
  default @Nullable Long timestamp(SourceRecord record) {
    return null;
  }

  /** The event's ID, for log and error messages. */
  String eventId(SourceRecord record);

  /**
   * Returns the event's topic and ID. The class {@code Policy}, which decides what to do after a
   * failure, identifies an event by these two values.
   */
  default Suspects.Event nameOf(SourceRecord record) {
    return new Suspects.Event(topic(record), eventId(record));
  }

  /** Describes the event for log and error messages. */
  default String describe(SourceRecord record) {
    return "event [%s] of about %s bytes for topic [%s]"
        .formatted(eventId(record), size(record), topic(record));
  }

  /**
   * Returns the event's outbox table as {@code schema.table}. The result is null if the task relays
   * only one table, or does not know which table the event is from.
   */
  default @Nullable String table(SourceRecord record) {
    return null;
  }

  /**
   * Returns the size in bytes of a byte array, of a {@link ByteBuffer} or of a string in UTF-8.
   * Returns 0 for any other value.
   */
  static long sizeOf(@Nullable Object value) {
    if (value instanceof String text) {
      // Encoding is faster than counting in a loop, because the JDK vectorizes getBytes.
      return text.getBytes(StandardCharsets.UTF_8).length;
    }
    if (value instanceof ByteBuffer buffer) {
      return buffer.remaining();
    }
    return value instanceof byte[] bytes ? bytes.length : 0;
  }
}
