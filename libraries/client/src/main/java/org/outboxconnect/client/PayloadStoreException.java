package org.outboxconnect.client;

/**
 * The {@link PayloadStore} failed to store a payload. No event of the call was sent to the
 * database. Roll back, or retry the call: the transaction is still usable.
 */
public final class PayloadStoreException extends OutboxException {

  private static final long serialVersionUID = 1L;

  PayloadStoreException(OutboxEvent event, int index, Exception cause) {
    super(
        ("Cannot append event [index %d, id %s]: the payload store failed with %s."
                + " Nothing was sent to the database. [Hint: see the cause; roll back, or retry"
                + " the call]")
            .formatted(index, event.id(), cause.getClass().getName()),
        cause,
        index);
  }
}
