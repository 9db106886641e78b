package org.outboxconnect.client;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The connection cannot perform a transactional write: it is closed, read-only or in auto-commit
 * mode, or is still streaming the result of a MySQL query. Nothing was written. If this exception
 * has a cause, the server reported the problem, and the transaction must not be continued. If it
 * has no cause, nothing was sent to the server, and the connection is unchanged.
 */
public final class UnusableConnectionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  UnusableConnectionException(String message, @Nullable SQLException cause) {
    super(message, cause);
  }
}
