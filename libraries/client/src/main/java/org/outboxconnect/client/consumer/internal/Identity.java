package org.outboxconnect.client.consumer.internal;

import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.RecordPosition;

/**
 * Identifies a dead letter by its position in the source topic and its message ID. The position
 * alone is not enough, since a recreated topic reuses offsets.
 */
public record Identity(RecordPosition position, @Nullable UUID messageId) {

  /** The identity of a record. */
  public static Identity of(Received record) {
    return new Identity(record.position(), record.messageId());
  }
}
