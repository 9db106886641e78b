package org.outboxconnect.monitor.internal.command;

import java.io.PrintStream;
import java.lang.reflect.Method;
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

  /**
   * Whether the program runs in a terminal. From Java 22, {@code System.console()} can return a
   * console even without a terminal, so this method calls the console's {@code isTerminal}.
   */
  @SuppressWarnings(
      "SystemConsoleNull") // Before Java 22, the console is null if there is no terminal.
  private static boolean isTerminal() {
    java.io.Console console = System.console();
    if (console == null) {
      return false;
    }
    try {
      Method question = java.io.Console.class.getMethod("isTerminal");
      return Boolean.TRUE.equals(question.invoke(console));
    } catch (NoSuchMethodException before22) {
      return true;
    } catch (ReflectiveOperationException unexpected) {
      return false;
    }
  }
}
