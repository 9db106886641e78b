package org.outboxconnect.spring.internal.publish;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.outboxconnect.sql.SqlDialect.TransactionMark;
import org.outboxconnect.sql.internal.Sql;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Keeps a transaction from committing after the database or the writer has rolled it back. Outside
 * PostgreSQL, the statements that follow a caught deadlock begin a new transaction, in which the
 * event would commit without the earlier changes. Only a mark from the beginning can show that.
 */
final class TransactionGuard {

  private final DataSource dataSource;
  private TransactionMark mark = () -> true;
  private boolean hasFailed;

  TransactionGuard(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  /** Never throws, because Spring would leave the transaction open. */
  void markBeginning() {
    try {
      Connection connection = DataSourceUtils.getConnection(dataSource);
      try {
        Optional<Sql> sql = Sql.of(connection);
        if (sql.isPresent()) {
          mark = sql.get().dialect().markTransaction(connection);
        }
      } finally {
        DataSourceUtils.releaseConnection(connection, dataSource);
      }
    } catch (SQLException | RuntimeException e) {
      mark = () -> false;
    }
  }

  void noteFailedAppend() {
    hasFailed = true;
  }

  /** Call it once, immediately before the commit. */
  void requireIntact() throws SQLException {
    if (hasFailed || !mark.isIntact()) {
      throw new UnexpectedRollbackException(
          "The transaction was rolled back, because %s. [Hint: let SQL errors end the transaction, and retry it as a whole]"
              .formatted(
                  hasFailed
                      ? "one of its events could not be written"
                      : "a deadlock or a DDL statement ended it before its events could commit with its changes"));
    }
  }
}
