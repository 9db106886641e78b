package org.outboxconnect.monitor.internal.config;

import java.util.List;
import java.util.stream.Collectors;

/** The configuration is invalid. The message lists every problem and contains no secret. */
public final class ConfigException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final transient List<ConfigProblem> problems;

  /**
   * Creates an exception whose message lists all problems, one per line.
   *
   * @param problems the problems, of which there must be at least one
   */
  public ConfigException(List<ConfigProblem> problems) {
    super(message(problems));
    this.problems = List.copyOf(problems);
  }

  private static String message(List<ConfigProblem> problems) {
    String count = problems.size() + (problems.size() == 1 ? " problem" : " problems");
    return problems.stream()
        .map(problem -> "\n  " + problem)
        .collect(Collectors.joining("", "The configuration has " + count + ":", ""));
  }

  /** All problems, in the order in which they were found. */
  public List<ConfigProblem> problems() {
    return problems;
  }
}
