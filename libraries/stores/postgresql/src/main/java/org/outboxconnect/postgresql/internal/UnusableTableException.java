package org.outboxconnect.postgresql.internal;

import java.sql.SQLException;

/** The outbox table is missing, was replaced, or fails a precondition of the polling relay. */
final class UnusableTableException extends SQLException {

  private static final long serialVersionUID = 1L;

  private final transient Problem problem;

  UnusableTableException(Problem problem) {
    super(problem.text());
    this.problem = problem;
  }

  Problem problem() {
    return problem;
  }
}
