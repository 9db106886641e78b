package org.outboxconnect.it.comparison;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The outcomes of both sides in one situation. */
record Result(String title, Outcome ours, Outcome debezium) {

  private static final String HEADER =
      """
      | Situation | Lost events: ours | Debezium | Longest delay of the healthy topic: ours | Debezium | Of the affected topic's healthy partitions: ours | Debezium | Commands: ours | Debezium |
      |---|--:|--:|--:|--:|--:|--:|--:|--:|
      """;

  /** A Markdown table. */
  static String table(List<Result> results) {
    return results.stream().map(Result::row).collect(Collectors.joining("", HEADER, ""));
  }

  private String row() {
    Stream<Function<Outcome, String>> columns =
        Stream.of(
            Result::lost,
            side -> delay(side.healthyDelay()),
            side -> side.healthyPartitionsDelay().map(Result::delay).orElse("n/a"),
            side -> Integer.toString(side.commands().size()));
    return columns
        .flatMap(column -> Stream.of(ours, debezium).map(column))
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
  }

  private static String lost(Outcome side) {
    return side.lost() + (side.withheld() == 0 ? "" : " (%d withheld)".formatted(side.withheld()));
  }

  private static String delay(Duration delay) {
    long millis = delay.toMillis();
    return millis < 1_000 ? "< 1 s" : Math.round(millis / 1_000.0) + " s";
  }
}
