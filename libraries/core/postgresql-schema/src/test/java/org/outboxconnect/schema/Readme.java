package org.outboxconnect.schema;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The code that the manual shows, as its readers copy it. */
final class Readme {

  static final Path ROOT = Path.of(System.getProperty("outbox.root"));

  private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$");

  private Readme() {}

  /** One block of code. */
  record Block(String language, String code) {}

  /** A file, by its path from the root of the repository. */
  static String text(String page) {
    try {
      return Files.readString(ROOT.resolve(page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The shell blocks under a heading of a page in docs/operations, in their order. */
  static List<String> commands(String page, String heading) {
    String text = text("docs/operations/" + page);
    String section = text.substring(text.indexOf("\n" + heading + "\n")).split("\n##", -1)[1];
    return BLOCK.matcher(section).results().map(found -> found.group(2)).toList();
  }

  /** All blocks that are marked with a language, in their order. */
  static List<Block> blocks(String page) {
    return BLOCK
        .matcher(text(page))
        .results()
        .map(found -> new Block(found.group(1), found.group(2)))
        .toList();
  }

  /** The only block of a language. */
  static String theBlock(String page, String language) {
    List<Block> found =
        blocks(page).stream().filter(block -> block.language().equals(language)).toList();
    if (found.size() != 1) {
      throw new AssertionError("Expected one block of %s, found %s".formatted(language, found));
    }
    return found.get(0).code();
  }
}
