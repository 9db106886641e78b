package org.outboxconnect.spring.internal.idempotent;

import org.outboxconnect.client.consumer.internal.DeadLetter;

/** Fails a record that has the event ID of another record. The message quotes no content. */
final class ReusedEventIdException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ReusedEventIdException() {
    super(
        "Cannot apply the record: %s. [Hint: set an id on @Idempotent that differs for each record; Kafka Streams copies eventId to the records that it derives]"
            .formatted(DeadLetter.REUSED_ID_PROBLEM));
  }
}
