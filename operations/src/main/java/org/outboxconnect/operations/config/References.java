package org.outboxconnect.operations.config;

import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses references to config providers: {@code ${provider:key}} and {@code ${provider:path:key}}.
 */
final class References {

  private static final Pattern REFERENCE =
      Pattern.compile("\\$\\{([^}:]+):(?:([^}]*?):)?([^}:]*)}");

  private References() {}

  /**
   * One reference to a config provider.
   *
   * @param provider name of the provider
   * @param path the part between the provider and the key, such as a file name; empty if the
   *     reference has no such part, as for an environment variable
   * @param key the last part
   */
  record Reference(String provider, String path, String key) {}

  static Stream<Reference> in(String text) {
    return REFERENCE
        .matcher(text)
        .results()
        .map(found ->
            new Reference(
                found.group(1), found.group(2) == null ? "" : found.group(2), found.group(3)));
  }
}
