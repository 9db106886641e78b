package org.outboxconnect.sql;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;

/** The kinds of database error that this library distinguishes, whichever database reports them. */
public enum SqlFailure {
  /** A primary or unique key has rejected a row. */
  DUPLICATE_KEY("23505"),
  /** The table, column or index to create already exists. */
  ALREADY_EXISTS("42P07"),
  /** The table does not exist. */
  MISSING_TABLE("42P01"),
  /** The table lacks a column. */
  MISSING_COLUMN("42703"),
  /** The user lacks a privilege. */
  DENIED("42501"),
  /** A deadlock or serialization failure. The transaction can be retried. */
  CONFLICT("40001"),
  /** Another transaction has held a lock for too long. */
  LOCK_TIMEOUT("55P03"),
  /** The transaction or the server is read-only. */
  READ_ONLY("25006"),
  /** The statement exceeds a limit of the server. */
  TOO_LARGE("54000"),
  /** The user, the password or the database's name is wrong. */
  LOGIN("28000"),
  /** The connection is lost, or the server is unavailable for now. */
  UNAVAILABLE("08006"),
  /** Anything else. */
  OTHER("HY000");

  private final String sqlState;

  SqlFailure(String sqlState) {
    this.sqlState = sqlState;
  }

  /**
   * The SQLSTATE of the exceptions that this library throws for this kind of failure, on every
   * database.
   */
  public String sqlState() {
    return sqlState;
  }

  /**
   * Classifies an error by its JDBC exception class and its SQLSTATE. This method recognizes the
   * common SQLSTATEs, and the {@link #sqlState} of each constant of this enum.
   */
  public static SqlFailure of(SQLException error) {
    String state = String.valueOf(error.getSQLState());
    for (SqlFailure failure : values()) {
      if (failure != OTHER && failure.sqlState.equals(state)) {
        return failure;
      }
    }
    return switch (state) {
      case "42S01", "42S11", "42S21" -> ALREADY_EXISTS;
      case "42S02" -> MISSING_TABLE;
      case "42S22" -> MISSING_COLUMN;
      default ->
          state.startsWith("08")
                  || error instanceof SQLTransientConnectionException
                  || error instanceof SQLNonTransientConnectionException
                  || error instanceof SQLRecoverableException
              ? UNAVAILABLE
              : OTHER;
    };
  }
}
