package org.outboxconnect.operations.internal.cli;

/** How a command ended. */
public enum ExitCode {
  /** Nothing needs attention. */
  OK(0),
  /** The command found a problem, refused to do what was asked, or failed. */
  FINDINGS(1),
  /** The arguments or an input file are invalid. Nothing was changed. */
  USAGE(2),
  /** A server did not answer, or rejected the login. */
  UNREACHABLE(3);

  private final int code;

  ExitCode(int code) {
    this.code = code;
  }

  /** The exit status of the process. */
  public int code() {
    return code;
  }
}
