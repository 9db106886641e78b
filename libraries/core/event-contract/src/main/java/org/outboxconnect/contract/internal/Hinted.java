package org.outboxconnect.contract.internal;

import java.io.Serializable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A problem and what to do about it.
 *
 * @param problem what is wrong, without a full stop
 * @param hint what to do, phrased as a command; empty if there is no hint
 */
public record Hinted(String problem, String hint) implements Serializable {

  private static final Pattern MESSAGE = Pattern.compile("(?s)(.*?) ?\\[Hint: (.*)].*");

  /** An exception that has the problem and the hint as separate fields. */
  public interface Failure {
    Hinted hinted();
  }

  /** Removes the problem's full stop. */
  public Hinted {
    problem = problem.replaceFirst("[.\\s]+$", "");
  }

  /**
   * Returns the problem and the hint of an exception that implements {@link Failure}. For any other
   * exception, the problem is the exception's message, and the hint is empty.
   */
  public static Hinted of(Throwable failure) {
    return failure instanceof Failure known
        ? known.hinted()
        : new Hinted(String.valueOf(failure.getMessage()), "");
  }

  /**
   * Splits a message into problem and hint. Use it only for a message that has passed through Kafka
   * Connect, whose APIs carry nothing but text.
   */
  public static Hinted parse(String message) {
    Matcher parts = MESSAGE.matcher(message);
    return parts.matches() ? new Hinted(parts.group(1), parts.group(2)) : new Hinted(message, "");
  }

  /**
   * Returns a copy with the given hint. If this object already has a hint, it is returned
   * unchanged.
   */
  public Hinted orHint(String fallback) {
    return hint.isEmpty() ? new Hinted(problem, fallback) : this;
  }

  /** Joins the problem and the hint into one message. */
  public String message() {
    return problem
        + (problem.endsWith("]") && hint.isEmpty() ? "" : ".")
        + (hint.isEmpty() ? "" : " [Hint: " + hint + "]");
  }
}
