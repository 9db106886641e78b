package org.outboxconnect.rules;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Copies marked regions of source files into the code fences of a page.
 *
 * <p>A page has {@code <!-- sample: path/from/root#name -->} before a fence of any language. The
 * source has the comments {@code sample: name} and {@code sample: end} on lines of their own, after
 * {@code //} or {@code #}. Regions may be nested; a page never shows their markers.
 */
final class Samples {

  private static final Pattern REFERENCE = Pattern.compile("(?m)^ *<!-- *sample:.*$");
  private static final Pattern SAMPLE =
      Pattern.compile(
          "(?ms)^( *<!-- sample: ([^#\\s]+)#(\\S+) -->\\n+( *)(`{3,})[^`\\n]*\\n).*?^(\\4\\5)$");
  private static final Pattern JAVA_FENCE = Pattern.compile("(?m)^ *`{3,}java\\n(.*)");
  private static final Pattern MARKER = Pattern.compile("\\s*(?://|#) sample: (\\S+)\\s*");
  private static final String END = "end";

  private Samples() {}

  /** The page with the current text of each sample. Throws if it cannot find one. */
  static String fill(String page, Path root) {
    Matcher stray = REFERENCE.matcher(withoutSamples(page));
    if (stray.find()) {
      throw new IllegalArgumentException(
          ("Cannot read [%s]. [Hint: write <!-- sample: path/from/root#name --> directly before a"
                  + " code fence]")
              .formatted(stray.group().strip()));
    }
    return SAMPLE.matcher(page).replaceAll(sample -> Matcher.quoteReplacement(fence(sample, root)));
  }

  /** The first line of each Java fence that names no source. */
  static List<String> javaWithoutSource(String page) {
    return JAVA_FENCE.matcher(withoutSamples(page)).results().map(java -> java.group(1)).toList();
  }

  private static String withoutSamples(String page) {
    return SAMPLE.matcher(page).replaceAll("");
  }

  private static String fence(MatchResult sample, Path root) {
    String indent = sample.group(4);
    return region(root, sample.group(2), sample.group(3))
        .lines()
        .map(line -> line.isEmpty() ? "\n" : indent + line + "\n")
        .collect(Collectors.joining("", sample.group(1), sample.group(6)));
  }

  private static String region(Path root, String path, String name) {
    if (!Files.isRegularFile(root.resolve(path))) {
      throw new IllegalArgumentException(
          "Sample source [%s] does not exist. [Hint: give its path from the repository's root]"
              .formatted(path));
    }
    List<String> lines = Repository.read(root.resolve(path)).lines().toList();
    List<String> markers = lines.stream().map(Samples::marker).toList();
    int start = markers.indexOf(name);
    if (start < 0 || start != markers.lastIndexOf(name)) {
      throw new IllegalArgumentException(
          "[%s] has %s region [%s]. [Hint: begin exactly one with the comment \"sample: %s\"]"
              .formatted(path, start < 0 ? "no" : "more than one", name, name));
    }
    List<String> shown = new ArrayList<>();
    int depth = 1;
    for (int i = start + 1; i < lines.size(); i++) {
      if (markers.get(i).isEmpty()) {
        shown.add(lines.get(i));
        continue;
      }
      depth += markers.get(i).equals(END) ? -1 : 1;
      if (depth == 0) {
        return String.join("\n", shown).stripTrailing().stripIndent().replaceFirst("^\\n+", "");
      }
    }
    throw new IllegalArgumentException(
        "Region [%s] of [%s] has no end. [Hint: add the comment \"sample: end\"]"
            .formatted(name, path));
  }

  /** The name in a marker comment, or an empty string for any other line. */
  private static String marker(String line) {
    Matcher marker = MARKER.matcher(line);
    return marker.matches() ? marker.group(1) : "";
  }
}
