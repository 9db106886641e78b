package org.outboxconnect.operations.internal.cli;

import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.TerminalText;

/** Ends a command with one line on standard error. The text must contain no payload or secret. */
public final class CommandException extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final ExitCode exitCode;

  CommandException(ExitCode exitCode, String problem, String hint) {
    super(new Hinted(problem, hint).message());
    this.exitCode = exitCode;
  }

  /** The input is invalid. */
  public static CommandException usage(String problem, String hint) {
    return new CommandException(ExitCode.USAGE, problem, hint);
  }

  /** The input is valid, but the state of the installation does not permit the command. */
  public static CommandException refused(String problem, String hint) {
    return new CommandException(ExitCode.FINDINGS, problem, hint);
  }

  /** A server did not answer, or rejected the login. */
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
