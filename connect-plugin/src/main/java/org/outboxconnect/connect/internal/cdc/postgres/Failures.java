package org.outboxconnect.connect.internal.cdc.postgres;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.kafka.connect.errors.RetriableException;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.postgresql.internal.Jdbc;

/**
 * Classifies a failure by its chain of causes. The outermost exception is not a reliable guide.
 * Debezium wraps the error of a lost connection in different exceptions, depending on when the
 * connection is lost, and retries only some of those exceptions.
 */
public final class Failures {

  private Failures() {}

  /**
   * Returns the innermost {@link SQLException} among the causes, because the JDBC driver can wrap
   * the server's error in another {@code SQLException}.
   */
  public static Optional<SQLException> sqlCause(Throwable failure) {
    return Causes.of(failure, SQLException.class).reduce((outer, inner) -> inner);
  }

  public static boolean isTransient(Throwable failure) {
    return sqlCause(failure)
        .map(Jdbc::isTransient)
        .orElseGet(() ->
            Causes.of(failure)
                .anyMatch(e ->
                    e instanceof IOException || e instanceof RetriableException || isLostSlot(e)));
  }

  /**
   * Whether Debezium has found the slot invalidated, which it reports without the server's error.
   * The checks of the next session deal with such a slot.
   */
  private static boolean isLostSlot(Throwable failure) {
    return String.valueOf(failure.getMessage()).contains("has been invalidated by PostgreSQL");
  }

  /** Whether another process reads the slot or its tables. */
  public static boolean isInUse(Throwable failure) {
    return sqlCause(failure).filter(sql -> "55006".equals(sql.getSQLState())).isPresent();
  }

  /** Whether the slot can never be read beyond its position. */
  public static boolean isUnreadable(Throwable failure) {
    return isUndecodable(failure) || lacksWal(failure);
  }

  /**
   * Whether the server lacks a WAL file that the slot needs. Any other missing file has the same
   * SQLSTATE, so the message must name a segment.
   */
  public static boolean lacksWal(Throwable failure) {
    return sqlCause(failure)
        .filter(sql -> "58P01".equals(sql.getSQLState()))
        .filter(sql -> String.valueOf(sql.getMessage()).matches("(?s).*[0-9A-F]{24}.*"))
        .isPresent();
  }

  /**
   * Whether the slot cannot be decoded because pgoutput, PostgreSQL's decoding plugin, did not find
   * the publication. The message is checked too, because a missing slot has the same SQLSTATE.
   */
  public static boolean isUndecodable(Throwable failure) {
    return sqlCause(failure)
        .filter(sql -> "42704".equals(sql.getSQLState()))
        .filter(sql -> String.valueOf(sql.getMessage()).matches("(?s).*(publication |pgoutput).*"))
        .isPresent();
  }
}
