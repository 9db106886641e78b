package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;

/**
 * A handler tried to end the transaction that it runs in. Its connection rejects calls that commit,
 * roll back, close or enable auto-commit, and such a call has no effect. If the handler sent COMMIT
 * or ROLLBACK as an SQL statement, what it wrote before a commit is stored and counts as applied.
 * Its other writes are lost or outside the original transaction, and the caller must roll back.
 */
public final class EndedTransactionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  EndedTransactionException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
