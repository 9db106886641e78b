package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.SqlDialect.TransactionMark;
import org.outboxconnect.sql.internal.Sql;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Keeps a Spring transaction from committing if its database transaction has already been rolled
 * back. The outbox writer causes such a rollback when it cannot write an event. On databases other
 * than PostgreSQL, a deadlock causes one too.
 *
 * <p>Suppose that the application catches the error of such a deadlock, and continues. Its next
 * statement begins a new database transaction, but Spring does not notice that. If the application
 * then publishes an event, the event would commit without the changes that preceded the deadlock.
 *
 * <p>To detect that the original transaction has ended, the guard sets a <i>mark</i>. A mark is
 * something that disappears when its transaction ends, such as a savepoint. The mark has to be set
 * before the transaction's first statement. If the mark is gone just before the commit, the guard
 * makes the commit fail.
 */
final class TransactionGuard {

  private @Nullable TransactionMark mark;
  private boolean hasFailed;

  /**
   * Sets the mark, unless it has already been set. This method throws only if it cannot read the
   * connection's metadata. It does not throw if the database refuses the mark.
   */
  void mark(Connection connection) throws SQLException {
    if (mark != null) {
      return;
    }
    Optional<Sql> sql = Sql.of(connection);
    try {
      mark = sql.isPresent() ? sql.get().dialect().markTransaction(connection) : () -> true;
    } catch (SQLException | RuntimeException e) {
      // The mark could not be set. Instead of throwing, use a mark that always reports that the
      // transaction has ended. The commit then fails if the transaction publishes an event or
      // writes to the inbox. Other transactions are unaffected, because they never check the mark.
      mark = () -> false;
    }
  }

  void noteFailedAppend() {
    hasFailed = true;
  }

  /**
   * Throws if an event could not be written, or the transaction has ended early. Call it
   * immediately before the commit.
   */
  void requireIntact() throws SQLException {
    if (hasFailed) {
      throw missingEvent();
    } else if (mark != null && !mark.isIntact()) {
      throw endedEarly();
    }
    // Checking the mark can remove it, because the check releases the savepoint. A second call of
    // this method would then conclude that the transaction has ended. To prevent that, use a mark
    // that is always intact from here on.
    mark = () -> true;
  }

  static UnexpectedRollbackException endedEarly() {
    return new UnexpectedRollbackException(
        "The transaction cannot commit, because a deadlock or a DDL statement has ended it early. A deadlock has undone what preceded it; DDL has committed that, including events. [Hint: let a deadlock end the transaction, and retry it as a whole; run DDL outside it]");
  }

  static UnexpectedRollbackException missingEvent() {
    return new UnexpectedRollbackException(
        "The transaction cannot commit, because one of its events could not be written. [Hint: let that exception end the transaction, and retry it as a whole]");
  }
}
