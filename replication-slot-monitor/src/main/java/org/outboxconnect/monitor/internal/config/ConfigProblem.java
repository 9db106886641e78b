package org.outboxconnect.monitor.internal.config;

/**
 * One configuration error. It contains no secret.
 *
 * @param path the setting, for example {@code servers[0].url}; if the fault is not in one setting,
 *     the name of the file or of the environment variable
 * @param expected the valid values
 * @param found the actual value; for a secret, only a description of its type, such as "an invalid
 *     string"
 * @param hint what to do
 */
public record ConfigProblem(String path, String expected, String found, String hint) {

  /** Formats the problem as one line. */
  @Override
  public String toString() {
    return "%s: expected %s, found %s. [Hint: %s]".formatted(path, expected, found, hint);
  }
}
