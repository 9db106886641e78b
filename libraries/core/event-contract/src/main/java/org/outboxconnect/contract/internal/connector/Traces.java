package org.outboxconnect.contract.internal.connector;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Extracts the cause of a failure from the stack trace that Kafka Connect reports for a failed
 * connector or task.
 */
public final class Traces {

  private static final int MAX_LINE = 2_000;
  private static final Pattern CLASSES =
      Pattern.compile("^(?:Caused by: )?(?:[\\w.$]+\\.[A-Z][\\w$]++: )*+");
  private static final Pattern CLASS =
      Pattern.compile("^(?:Caused by: )?((?:\\w++\\.)++[A-Z][\\w$]++)(?=:|$)");

  /**
   * Matches error messages of Kafka and PostgreSQL that are safe to show, because they quote only a
   * topic or a role.
   */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "Not authorized to access topics: \\[[\\w., -]*]|password authentication failed for user \"[^\"]*\"");

  private Traces() {}

  /**
   * Returns the cause of the failure on one line; empty if the trace has none. It prefers a message
   * of Outbox Connect, which it recognizes by the text "[Hint: ". The second choice is a message
   * that is known to be harmless, and the last choice is the class name of the innermost exception.
   * Other messages are never returned, because they can quote a payload or a secret.
   */
  public static String cause(String trace) {
    List<String> lines =
        trace
            .lines()
            .filter(line -> !line.startsWith("\t"))
            .map(line -> line.substring(0, Math.min(line.length(), MAX_LINE)))
            .toList();
    return lines.stream()
        .filter(line -> line.contains("[Hint: "))
        .map(line -> CLASSES.matcher(line).replaceFirst(""))
        .findFirst()
        .or(() ->
            lines.stream()
                .flatMap(line -> HARMLESS.matcher(line).results())
                .map(MatchResult::group)
                .findFirst())
        .orElseGet(() ->
            lines.stream()
                .flatMap(line -> CLASS.matcher(line).results())
                .map(match -> match.group(1))
                .reduce("", (outer, inner) -> inner));
  }
}
