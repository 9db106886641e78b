package org.outboxconnect.client;

import java.sql.SQLException;
import java.util.Optional;

/**
 * A constraint of the table rejected a row, by a rule or limit that the client does not check. The
 * transaction is aborted; the caller must roll back. The cause has the SQLSTATE, but no values of
 * the row.
 *
 * <p>{@link #eventIndex()} identifies the event, if the server reported it.
 */
public final class RefusedByTableException extends OutboxException {

  private static final long serialVersionUID = 1L;

  private final String constraint;

  RefusedByTableException(
      String message, SQLException cause, int eventIndex, Optional<String> constraint) {
    super(message, cause, eventIndex);
    this.constraint = constraint.orElse("");
  }

  /**
   * Name of the constraint, such as {@code outbox_payload_size}; for a column that must not be null
   * {@code <column> NOT NULL}. Empty if the driver is not pgjdbc, or is not visible to this
   * library's class loader.
   */
  public Optional<String> constraint() {
    return constraint.isEmpty() ? Optional.empty() : Optional.of(constraint);
  }
}
