package org.outboxconnect.client;

import java.sql.SQLException;
import java.util.Optional;

/**
 * Thrown when a constraint of the table rejects a row. The constraint enforces a rule or limit that
 * the client does not check before it writes. The transaction is aborted; the caller must roll
 * back. The cause has the SQLSTATE, but no values of the row.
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
   * Returns the name of the violated constraint, such as {@code outbox_payload_size}. For a column
   * that must not be null, the result is {@code <column> NOT NULL}. The result is empty if the JDBC
   * driver is not pgjdbc, or if the driver is not visible to this library's class loader.
   */
  public Optional<String> constraint() {
    return constraint.isEmpty() ? Optional.empty() : Optional.of(constraint);
  }
}
