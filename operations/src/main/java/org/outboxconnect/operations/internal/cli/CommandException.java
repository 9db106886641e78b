package org.outboxconnect.operations.internal.cli;

import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.TerminalText;

/**
 * An exception that ends a command. Its message is printed as one line on standard error, and must
 * not contain an event's payload or a secret.
 */
public final class CommandException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final ExitCode exitCode;

  CommandException(ExitCode exitCode, String problem, String hint) {
    super(new Hinted(problem, hint).message());
    this.exitCode = exitCode;
  }

  /** Creates the exception for invalid input. */
  public static CommandException usage(String problem, String hint) {
    return new CommandException(ExitCode.USAGE, problem, hint);
  }

  /**
   * Creates the exception for a command whose input is valid, but which the state of the
   * installation does not permit.
   */
  public static CommandException refused(String problem, String hint) {
    return new CommandException(ExitCode.FINDINGS, problem, hint);
  }

  /** Creates the exception for a server that did not answer, or that rejected the login. */
  public static CommandException unreachable(String problem, String hint) {
    return new CommandException(ExitCode.UNREACHABLE, problem, hint);
  }

  /** The message on one line. */
  public String toLine() {
    return TerminalText.printable(String.valueOf(getMessage()).replaceAll("\\s*\\R\\s*", " "));
  }

  /** The exit code of the command. */
  public ExitCode exitCode() {
    return exitCode;
  }
}
