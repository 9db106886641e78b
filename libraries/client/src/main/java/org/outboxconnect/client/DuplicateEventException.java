package org.outboxconnect.client;

import java.sql.SQLException;
import java.util.UUID;

/**
 * The outbox already contains an event with this ID. The transaction is aborted; the caller must
 * roll back.
 *
 * <p>This is detected only while the earlier row exists: in mode {@link OutboxMode#RETAINED}, until
 * housekeeping removes it. Consumers detect duplicates in any case.
 */
public final class DuplicateEventException extends OutboxException {

  private static final long serialVersionUID = 1L;

  private final UUID eventId;

  DuplicateEventException(String message, SQLException cause, int eventIndex, UUID eventId) {
    super(message, cause, eventIndex);
    this.eventId = eventId;
  }

  /** The id that was written before. */
  public UUID eventId() {
    return eventId;
  }
}
