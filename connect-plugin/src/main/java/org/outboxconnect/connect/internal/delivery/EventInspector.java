package org.outboxconnect.connect.internal.delivery;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;

/** Describes a relay's records as they are before the SMTs. */
public interface EventInspector {

  /** The bytes of key, payload and headers, give or take a constant. Called for every record. */
  long size(SourceRecord record);

  /** The topic that the record is expected to go to. */
  String topic(SourceRecord record);

  /**
   * The partition that Kafka's default partitioner is expected to choose, given the number of
   * partitions. Empty if the record can go to any.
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
   * The event's topic and ID, by which the failure handling ({@code Policy}) identifies the event.
   */
  default Suspects.Event nameOf(SourceRecord record) {
    return new Suspects.Event(topic(record), eventId(record));
  }

  /** Describes the event for log and error messages. */
  default String describe(SourceRecord record) {
    return "event [%s] of about %s bytes for topic [%s]"
        .formatted(eventId(record), size(record), topic(record));
  }

  /** The event's table as {@code schema.table}, if the task relays several and it is known. */
  default @Nullable String table(SourceRecord record) {
    return null;
  }

  /** The length of bytes, or of a string in UTF-8; 0 for anything else. */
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
