package org.outboxconnect.client;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a handler ends the transaction that it runs in, or tries to. A handler is the
 * application's code that applies a consumed message.
 *
 * <p>The handler's connection rejects the JDBC calls that commit, roll back, close the connection
 * or enable auto-commit. Such a call throws this exception, and has no effect.
 *
 * <p>The connection cannot reject a COMMIT or ROLLBACK that the handler sends as an SQL statement,
 * so such a statement does end the transaction. After a COMMIT, the handler's earlier writes are
 * stored, and the message counts as applied. After a ROLLBACK, those writes are lost. In both
 * cases, the handler's later writes are outside the original transaction, and the code that called
 * the inbox must roll back.
 */
public final class EndedTransactionException extends OutboxException {

  private static final long serialVersionUID = 1L;

  EndedTransactionException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
