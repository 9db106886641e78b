package org.outboxconnect.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The types that the manual's page on the Java API lists. */
public final class JavaApi {

  /** The path of that page in the repository. */
  public static final String PAGE = "docs/reference/java-api.md";

  private static final String UNSTABLE_HEADING = "\n## Unstable types\n";
  private static final Pattern ROW =
      Pattern.compile("^\\| `(\\S+)` \\| `(\\S+)` \\| (.+) \\|$", Pattern.MULTILINE);

  /** A top-level type with its fully qualified name, and the artifact that contains it. */
  public record Type(String artifactId, String name, boolean isStable) {}

  private JavaApi() {}

  /** Reads the page in the repository that has the given root. */
  public static List<Type> types(Path root) {
    try {
      String page = Files.readString(root.resolve(PAGE));
      int unstable = page.indexOf(UNSTABLE_HEADING);
      return Stream.concat(
              types(page.substring(0, unstable), true), types(page.substring(unstable), false))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read [%s]".formatted(PAGE), e);
    }
  }

  private static Stream<Type> types(String section, boolean isStable) {
    return ROW.matcher(section)
        .results()
        .flatMap(row ->
            Stream.of(row.group(3).replace("`", "").split(", "))
                .map(name -> new Type(row.group(1), row.group(2) + "." + name, isStable)));
  }
}
