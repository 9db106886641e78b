package org.outboxconnect.monitor.internal.command;

/**
 * The exit codes of the monitor's commands {@code run} and {@code watch}. The command {@code check}
 * takes its exit codes from {@link CheckState}.
 */
final class ExitCode {

  static final int GOOD = 0;

  /** The monitor's HTTP server cannot bind its listen address. */
  static final int NOT_SERVING = 1;

  /** The output cannot be written: the disk is full, or the reader has closed the pipe. */
  static final int NOT_PRINTED = 1;

  /** {@code watch --once} could not poll one of the database servers. */
  static final int NOT_READ = 1;

  /** The command line or the configuration is wrong. */
  static final int USAGE = 2;

  private ExitCode() {}
}
