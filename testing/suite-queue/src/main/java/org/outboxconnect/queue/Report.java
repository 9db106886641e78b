package org.outboxconnect.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Prints results, and appends them to {@code passed.tsv} and {@code cases.tsv} as they arrive, so
 * that they survive an interrupted run. Safe for use by many threads.
 */
final class Report {

  static final String PASSED = "passed.tsv";

  private static final int LOG_LINES = 60;

  private final Path folder;
  private final PrintStream console;
  private final List<Result> results = new ArrayList<>();

  Report(Path folder, PrintStream console) {
    this.folder = folder;
    this.console = console;
  }

  /** Reads lines of seconds and job ID, as in {@code passed.tsv}. A missing file has none. */
  static Map<String, Double> readTimes(Path file) throws IOException {
    Map<String, Double> seconds = new HashMap<>();
    for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
      String[] fields = line.strip().split("\\s+", 2);
      if (fields.length == 2) {
        seconds.put(fields[1], Double.valueOf(fields[0]));
      }
    }
    return seconds;
  }

  synchronized void add(Result result) throws IOException {
    results.add(result);
    double seconds = result.time().toMillis() / 1000.0;
    Files.write(
        folder.resolve("cases.tsv"),
        result.cases().stream().map(line -> result.id() + "\t" + line).toList(),
        CREATE,
        APPEND);
    console.printf(
        Locale.ROOT,
        "%-6s %6.1f s  %s%n",
        result.hasPassed() ? "ok" : "FAILED",
        seconds,
        result.id());
    if (result.hasPassed()) {
      String line = String.format(Locale.ROOT, "%.0f\t%s", seconds, result.id());
      Files.write(folder.resolve(PASSED), List.of(line), CREATE, APPEND);
    } else {
      printEndOfLog(result.log());
    }
  }

  private void printEndOfLog(Path log) throws IOException {
    // The frames of the JDK and of JUnit would push the causes of a failure out of view.
    List<String> lines =
        new String(Files.readAllBytes(log), UTF_8)
            .lines()
            .filter(line -> !line.matches("\\s+at (java\\.base/|org\\.junit\\.).*"))
            .toList();
    int end = lines.size();
    for (int line = end - 1; line >= 0; line--) {
      if (lines.get(line).contains(Worker.CASE + "failed")) {
        end = Math.min(lines.size(), line + LOG_LINES / 2); // the first failure has the cause
      }
    }
    lines
        .subList(Math.max(0, end - LOG_LINES), end)
        .forEach(line -> console.println("  | " + line));
  }

  /** Lists what was skipped and what failed, and tells whether everything passed. */
  synchronized boolean summarize() {
    results.stream()
        .flatMap(result -> result.casesThat("skipped").stream())
        .forEach(line -> console.println("SKIPPED " + line));
    List<Result> failed = results.stream().filter(result -> !result.hasPassed()).toList();
    for (Result result : failed) {
      console.printf("FAILED %s; output in %s%n", result.id(), result.log());
      result.casesThat("failed").forEach(line -> console.println("  " + line));
    }
    console.printf(
        "%d of %d jobs failed; %d test cases passed%n",
        failed.size(),
        results.size(),
        results.stream().mapToInt(result -> result.casesThat("passed").size()).sum());
    return failed.isEmpty();
  }
}
