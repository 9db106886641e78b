package org.outboxconnect.contract.internal;

/** An invalid URL, name or setting. */
public class InvalidInputException extends IllegalArgumentException implements Hinted.Failure {
  private static final long serialVersionUID = 1L;

  private final Hinted hinted;

  /** Creates the exception. Neither the problem nor the hint may quote a secret. */
  public InvalidInputException(String problem, String hint) {
    super(new Hinted(problem, hint).message());
    this.hinted = new Hinted(problem, hint);
  }

  @Override
  public Hinted hinted() {
    return hinted;
  }
}
