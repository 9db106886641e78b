package org.outboxconnect.client.consumer.internal.processing.retry;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.internal.SqlStates;

/**
 * Reports that the application's message handler threw an exception, or that the handler's
 * transaction could not be committed. It also reports a failure in the application's code that runs
 * before the handler; see {@link Phase}.
 */
public final class HandlerFailure extends Exception {

  private static final long serialVersionUID = 1L;
  private static final int VALIDATION_SECONDS = 5;

  /** The phase of a message's processing in which the failure occurred. */
  public enum Phase {
    /**
     * The failure occurred before the handler was called, in the application's message filter or in
     * the application's {@code MessageContext}. A {@code MessageContext} can select another
     * database for a message, such as a tenant's database. This phase also applies if the selected
     * database is unusable.
     */
    BEFORE_HANDLER,
    /** The handler has thrown the exception. */
    HANDLER,
    /**
     * The failure occurred in the handler, after one of the handler's own SQL statements had
     * committed the transaction.
     */
    PARTLY_COMMITTED,
    /**
     * The failure occurred in the commit, or in a callback that the application's transaction
     * framework runs before or after the commit.
     */
    COMMIT
  }

  private final Phase phase;
  private final boolean connectionBroken;

  /**
   * Wraps an exception that the handler has thrown, and tests whether the handler's connection
   * still works.
   */
  public HandlerFailure(Throwable cause, Connection connection) {
    super(cause);
    this.phase = Phase.HANDLER;
    this.connectionBroken = !isValid(connection);
  }

  /**
   * Wraps an exception when there is no connection to test. This constructor infers from the
   * exception whether the connection was lost.
   */
  public HandlerFailure(Throwable cause, Phase phase) {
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
  public Throwable reason() {
    Throwable cause = getCause();
    return cause == null ? this : cause;
  }

  /**
   * Returns why the message's payload cannot be read, or empty if this failure has another cause. A
   * retry does not help with an unreadable payload.
   */
  public Optional<String> unreadable() {
    return Failures.unreadable(this);
  }

  /** Whether the record must not be retried, whatever the application's failure policy says. */
  public boolean isPermanent() {
    return isPartlyCommitted() || unreadable().isPresent();
  }

  /**
   * Whether the failure counts as an attempt of a record that was alone in its transaction. An
   * unreadable payload does not.
   */
  public boolean isAttempt() {
    return unreadable().isEmpty();
  }

  /** Whether the connection was lost, whatever the handler threw. */
  boolean isConnectionBroken() {
    return connectionBroken;
  }

  /** Whether the commit has failed, after the handler had returned. */
  public boolean isAtCommit() {
    return phase == Phase.COMMIT;
  }

  /** Whether part of the handler's effect is stored, so that a retry would repeat that part. */
  boolean isPartlyCommitted() {
    return phase == Phase.PARTLY_COMMITTED;
  }

  /**
   * Whether the handler has committed or rolled back its transaction itself.
   *
   * <p>The inbox sets a savepoint before it calls the handler, and rolls back to that savepoint
   * after a failure. If the handler has ended the transaction, that rollback fails, and its error
   * is added to this exception as a suppressed exception. A suppressed exception is therefore one
   * sign that the handler has ended the transaction.
   */
  public boolean hasEndedTransaction() {
    return !connectionBroken
        && (reason() instanceof EndedTransactionException || getSuppressed().length > 0);
  }
}
