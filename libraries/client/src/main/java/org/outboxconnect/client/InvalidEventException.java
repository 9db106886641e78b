package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.event.EventFault;

/**
 * Thrown for an event that PostgreSQL or Kafka could never accept, or whose payload cannot be
 * serialized. The call has sent nothing to the database, so the caller's transaction is unchanged.
 * If the call was given a list of events, none of them was sent.
 */
public final class InvalidEventException extends OutboxException {

  private static final long serialVersionUID = 1L;

  InvalidEventException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  // The message quotes the EventFault, which is safe because an EventFault contains no event
  // content. The EventFault is not kept as the cause, because its stack trace would only repeat
  // this exception's stack trace.
  InvalidEventException(OutboxEvent event, int index, int count, EventFault fault) {
    super(
        ("Cannot append event [index %d of %d, id %s]: %s. Nothing was sent, the transaction is"
                + " still usable. [Hint: %s]")
            .formatted(index, count, event.id(), fault.problem(), fault.hint()),
        null,
        index);
  }
}
