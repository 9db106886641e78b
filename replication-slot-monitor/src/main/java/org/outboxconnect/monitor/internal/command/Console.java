package org.outboxconnect.monitor.internal.command;

import java.io.PrintStream;
import java.util.Map;

/**
 * The streams and environment of a command.
 *
 * @param out for the command's output
 * @param err for the log and for errors
 * @param environment the environment variables
 * @param terminal whether the output is a terminal
 */
record Console(
    PrintStream out, PrintStream err, Map<String, String> environment, boolean terminal) {

  static Console system() {
    return new Console(System.out, System.err, System.getenv(), isTerminal());
  }

  /**
   * Whether to use colours. Colours are used only if the output is a terminal, the environment
   * variable TERM is not {@code dumb}, and the variable NO_COLOR is unset or empty.
   */
  boolean coloured() {
    boolean refused = !environment.getOrDefault("NO_COLOR", "").isEmpty();
    return terminal && !refused && !"dumb".equals(environment.get("TERM"));
  }

  @SuppressWarnings("SystemConsoleNull") // Without a terminal, there is no console.
  private static boolean isTerminal() {
    return System.console() != null;
  }
}
