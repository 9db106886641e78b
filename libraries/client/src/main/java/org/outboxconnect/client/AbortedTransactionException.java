package org.outboxconnect.client;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * An earlier statement of this transaction failed, and the application continued. PostgreSQL
 * accepts no further statement in such a transaction. A commit would roll everything back, and with
 * pgjdbc's default settings it would not throw. The caller must roll back.
 *
 * <p>If this exception has no cause, the JDBC driver already knew that the transaction was aborted,
 * and no statement was sent to the server.
 */
public final class AbortedTransactionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  AbortedTransactionException(String message, @Nullable SQLException cause) {
    super(message, cause);
  }
}
