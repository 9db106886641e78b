package org.outboxconnect.client;

import java.sql.SQLException;

/**
 * Thrown if an event has a binary payload, is a tombstone or names its own topic, and the outbox
 * does not accept such events. A relay records in the database which of these events it can
 * publish. The outbox refuses the event if its relay has not recorded support for it, or if the
 * outbox's schema is too old. The transaction is aborted; the caller must roll back.
 */
public final class UnsupportedPayloadException extends OutboxException {

  private static final long serialVersionUID = 1L;

  UnsupportedPayloadException(String message, SQLException cause, int eventIndex) {
    super(message, cause, eventIndex);
  }
}
