package org.outboxconnect.client;

import java.sql.SQLException;
import java.util.UUID;

/**
 * The outbox already contains an event with this ID. The transaction is aborted; the caller must
 * roll back.
 *
 * <p>A full installation on PostgreSQL throws this in mode {@link OutboxMode#RETAINED}, and in
 * every mode if its relay polls the table. Under a CDC relay, a transient event is delivered even
 * if its ID is still pending.
 *
 * <p>The outbox detects a duplicate ID only while the row of the earlier event exists. In mode
 * {@code RETAINED}, that row exists until housekeeping removes it. Consumers detect duplicates
 * whether or not the row still exists.
 */
public final class DuplicateEventException extends OutboxException {

  private static final long serialVersionUID = 1L;

  private final UUID eventId;

  DuplicateEventException(String message, SQLException cause, int eventIndex, UUID eventId) {
    super(message, cause, eventIndex);
    this.eventId = eventId;
  }

  /** Returns the event ID that the outbox already contains. */
  public UUID eventId() {
    return eventId;
  }
}
