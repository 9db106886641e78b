package org.outboxconnect.client.consumer.internal.processing;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.internal.SqlStates;

/** The handler threw, or its transaction could not be committed. */
final class HandlerFailure extends Exception {

  private static final long serialVersionUID = 1L;
  private static final int VALIDATION_SECONDS = 5;

  /** Where a transaction with the handler has failed. */
  enum Phase {
    /**
     * In the application's filter or {@code MessageContext}, or in the database that this context
     * has selected.
     */
    BEFORE_HANDLER,
    HANDLER,
    /** In the handler, after one of its statements has committed the transaction. */
    PARTLY_COMMITTED,
    /** In the commit, or in a callback of the framework before or after it. */
    COMMIT
  }

  private final Phase phase;
  private final boolean connectionBroken;

  /** Creates a failure in the handler, and tests whether the handler's connection still works. */
  HandlerFailure(Throwable cause, Connection connection) {
    super(cause);
    this.phase = Phase.HANDLER;
    this.connectionBroken = !isValid(connection);
  }

  /** Creates a failure in a phase in which the connection is not available. */
  HandlerFailure(Throwable cause, Phase phase) {
    super(cause);
    this.phase = phase;
    this.connectionBroken = SqlStates.isConnectionLost(cause);
  }

  private static boolean isValid(Connection connection) {
    try {
      return connection.isValid(VALIDATION_SECONDS);
    } catch (SQLException e) {
      return false;
    }
  }

  /** What the handler threw. */
  Throwable reason() {
    Throwable cause = getCause();
    return cause == null ? this : cause;
  }

  /** Why the payload cannot be read, if that is the cause. A retry would not help. */
  Optional<String> unreadable() {
    return Failures.unreadable(this);
  }

  /** Whether the connection was lost, whatever the handler threw. */
  boolean isConnectionBroken() {
    return connectionBroken;
  }

  boolean isAtCommit() {
    return phase == Phase.COMMIT;
  }

  /** Whether part of the handler's effect is stored, so that a retry would repeat that part. */
  boolean isPartlyCommitted() {
    return phase == Phase.PARTLY_COMMITTED;
  }

  /**
   * Whether the handler has ended its transaction. One sign is a suppressed exception, which is
   * added when the rollback to the handler's savepoint fails.
   */
  boolean hasEndedTransaction() {
    return !connectionBroken
        && (reason() instanceof EndedTransactionException || getSuppressed().length > 0);
  }
}
