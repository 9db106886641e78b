package org.outboxconnect.connect;

/** The outbox table is missing, was replaced, or fails a precondition of the polling relay. */
final class UnusableTableException extends RuntimeException {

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
