package org.outboxconnect.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Selects the commands of the manual that a test runs.
 *
 * <p>A marker such as {@code <!-- command: drop-slot -->} stands on the line before a code fence or
 * a table. It can list several names, separated by a comma and a space. A page can therefore change
 * its headings and gain other examples without changing what a test runs.
 */
public final class Manual {

  private static final Pattern MARKED =
      Pattern.compile("(?m)^<!-- command: (.+) -->\n(?:```(\\w+)\n(?s:(.*?))^```$|((?:\\|.*\n)+))");

  /**
   * The content of a code fence, or the rows of a table.
   *
   * @param language that of the fence, or {@code table}
   * @param code the lines, each with its line break
   */
  public record Block(String language, String code) {}

  private Manual() {}

  /** The content of each block with this marker, in a page named by its path from the root. */
  public static List<String> marked(String page, String name) {
    return blocks(read(page), name).stream().map(Block::code).toList();
  }

  /** The content of the only block with this marker. */
  public static String only(String page, String name) {
    List<String> found = marked(page, name);
    if (found.size() != 1) {
      throw new AssertionError(
          "Page [%s] has %d blocks with the marker [%s], but the test needs one"
              .formatted(page, found.size(), name));
    }
    return found.get(0);
  }

  /** The blocks of a Markdown text that have this marker, in their order. There is at least one. */
  public static List<Block> blocks(String markdown, String name) {
    List<Block> found =
        MARKED
            .matcher(markdown)
            .results()
            .filter(match -> List.of(match.group(1).split(", ", -1)).contains(name))
            .map(match ->
                match.group(2) == null
                    ? new Block("table", match.group(4))
                    : new Block(match.group(2), match.group(3)))
            .toList();
    if (found.isEmpty()) {
      throw new AssertionError(
          "No block has the marker [%1$s]. [Hint: put <!-- command: %1$s --> on the line before it]"
              .formatted(name));
    }
    return found;
  }

  /** A page, by its path from the root of the repository. */
  public static String read(String page) {
    try {
      return Files.readString(Path.of(System.getProperty("outbox.root"), page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
