package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;

/**
 * A handler wanted to end the transaction that it ran in. Its connection refuses to commit, to roll
 * back, to close and to switch auto-commit on, and nothing has happened then. If it has sent COMMIT
 * or ROLLBACK as a statement, what it wrote before a commit is stored and counts as applied, the
 * rest is gone or on its own, and the caller must roll back.
 */
public final class EndedTransactionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  EndedTransactionException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
