package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;

/**
 * A handler, the application's code that applies a consumed message, tried to end the transaction
 * that it runs in. The handler's connection rejects calls that commit, roll back, close or enable
 * auto-commit, and such a call has no effect. The connection cannot reject a COMMIT or ROLLBACK
 * that is sent as an SQL statement. In that case, whatever the handler wrote before a COMMIT is
 * stored and counts as applied. The handler's other writes are lost or outside the original
 * transaction, and the caller must roll back.
 */
public final class EndedTransactionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  EndedTransactionException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
