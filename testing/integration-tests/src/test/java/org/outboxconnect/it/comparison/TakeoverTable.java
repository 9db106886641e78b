package org.outboxconnect.it.comparison;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.outboxconnect.it.comparison.Takeovers.Fault;
import org.outboxconnect.it.comparison.Takeovers.Role;

/** The longest wait of each takeover, by side, fault and role of the lost worker. */
final class TakeoverTable {

  static final String OURS = "ours";
  static final String DEBEZIUM = "Debezium";

  private static final String HEADER =
      """
      | The reader's worker | Longest wait: ours | Debezium | Runs: ours | Debezium |
      |---|--:|--:|--:|--:|
      """;

  private record Run(String side, Fault fault, Role role, Duration longestWait) {}

  private final List<Run> runs = new ArrayList<>();

  void add(String side, Fault fault, Role role, Duration longestWait) {
    runs.add(new Run(side, fault, role, longestWait));
  }

  Duration longest(String side, Fault fault) {
    return runsOf(side, fault).map(Run::longestWait).max(Duration::compareTo).orElseThrow();
  }

  String markdown() {
    StringBuilder table = new StringBuilder(HEADER);
    for (Fault fault : Fault.values()) {
      for (Role role : Role.values()) {
        List<Duration> ours = sortedWaits(OURS, fault, role);
        List<Duration> debezium = sortedWaits(DEBEZIUM, fault, role);
        table.append(
            "| %s, and %s | %s | %s | %d | %d |\n"
                .formatted(
                    fault == Fault.KILL ? "Is killed" : "Freezes",
                    role == Role.LEADER ? "has led the group" : "another one leads the group",
                    range(ours),
                    range(debezium),
                    ours.size(),
                    debezium.size()));
      }
    }
    return table.toString();
  }

  private Stream<Run> runsOf(String side, Fault fault) {
    return runs.stream().filter(run -> run.side().equals(side) && run.fault() == fault);
  }

  private List<Duration> sortedWaits(String side, Fault fault, Role role) {
    return runsOf(side, fault)
        .filter(run -> run.role() == role)
        .map(Run::longestWait)
        .sorted()
        .toList();
  }

  private static String range(List<Duration> sorted) {
    if (sorted.isEmpty()) {
      return "n/a";
    }
    String shortest = seconds(sorted.getFirst());
    String longest = seconds(sorted.getLast());
    return (shortest.equals(longest) ? longest : shortest + " to " + longest) + " s";
  }

  private static String seconds(Duration wait) {
    return String.format(Locale.ROOT, "%.1f", wait.toMillis() / 1000.0);
  }
}
