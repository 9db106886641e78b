package org.outboxconnect.scan.internal;

/** A directory that cannot be scanned. */
public final class ScanException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final String hint;

  ScanException(String problem, String hint) {
    super(problem);
    this.hint = hint;
  }

  /** What the user can do about it. */
  public String hint() {
    return hint;
  }
}
