package org.outboxconnect.scan.internal;

/** Thrown if a directory cannot be scanned for dual writes. */
public final class ScanException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final String hint;

  ScanException(String problem, String hint) {
    super(problem);
    this.hint = hint;
  }

  /** Returns advice on how the user can fix the problem. */
  public String hint() {
    return hint;
  }
}
