package org.outboxconnect.bench.page;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.bench.pairing.Spread;

/**
 * Fills in {@code docs/benchmarks.md}. Between the comments {@code figures: NAME} and {@code end},
 * it rewrites the line that starts with {@code Run:} and the last two cells of each table row that
 * names a result. The rest of the page is written by hand.
 */
public final class BenchmarkPage {

  private static final String PAGE = "docs/benchmarks.md";
  private static final String CHART = "docs/benchmarks.svg";
  private static final Pattern SECTION =
      Pattern.compile("(?s)<!-- figures: (\\w+) -->.*?<!-- end -->");
  private static final Pattern ROW = Pattern.compile("(?m)^(\\|[^|\\n]+\\| `(\\w+)` \\|).*$");
  private static final Pattern RUN = Pattern.compile("(?m)^Run:.*$");

  private BenchmarkPage() {}

  /** Rewrites the page and its chart from the committed runs. */
  public static void update(Path root) throws IOException {
    for (Map.Entry<Path, String> file : generate(root).entrySet()) {
      Files.writeString(file.getKey(), file.getValue());
    }
  }

  static Map<Path, String> generate(Path root) throws IOException {
    String page =
        SECTION
            .matcher(Files.readString(root.resolve(PAGE)))
            .replaceAll(section ->
                Matcher.quoteReplacement(fill(section.group(), run(root, section.group(1)))));
    return Map.of(
        root.resolve(PAGE),
        page,
        root.resolve(CHART),
        DrainChart.svg(run(root, "pipeline_backlogs")));
  }

  static String fill(String section, StoredRun run) {
    String dated =
        RUN.matcher(section)
            .replaceAll(Matcher.quoteReplacement("Run: " + run.description() + "."));
    return ROW.matcher(dated)
        .replaceAll(row -> Matcher.quoteReplacement(row.group(1) + cells(run, row.group(2))));
  }

  private static String cells(StoredRun run, String name) {
    Spread result = run.results().get(name);
    if (result == null) {
      return " not measured | |";
    }
    String range =
        result.count() == 1
            ? "measured once"
            : StoredRun.number(result.min()) + " to " + StoredRun.number(result.max());
    return " %s | %s |".formatted(StoredRun.number(result.median()), range);
  }

  private static StoredRun run(Path root, String benchmark) {
    try {
      return StoredRun.parse(
          Files.readAllLines(root.resolve("testing/benchmarks/figures/" + benchmark + ".txt")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
