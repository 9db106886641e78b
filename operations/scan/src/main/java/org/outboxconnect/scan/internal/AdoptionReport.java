package org.outboxconnect.scan.internal;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.outboxconnect.scan.internal.Evidence.Kind;

/**
 * Summarizes a scan of a source repository in Markdown. The summary shows how far the code has
 * adopted the outbox pattern, and which dual writes remain.
 */
public final class AdoptionReport {

  private final StringBuilder text = new StringBuilder("# Outbox adoption\n");

  private AdoptionReport() {}

  /** Returns the summary. */
  public static String of(Scan scan) {
    AdoptionReport report = new AdoptionReport();
    report.dualWrites(scan);
    report.pipeline(scan.analysis(), scan.evidence());
    report.consumers(scan.evidence());
    report.section(
        "Cleanup",
        "it may be a scheduled job in another repository",
        Map.of("Housekeeping", scan.evidence().of(Kind.CLEANUP)));
    report.section(
        "Alerting",
        "the monitor and its rules may be deployed elsewhere",
        Map.of("Monitor or alert rule", scan.evidence().of(Kind.ALERTING)));
    return report.text.toString();
  }

  private void dualWrites(Scan scan) {
    text.append(
        "\n## Dual writes\n\n%d in %d source files; %d more are suppressed. A candidate is a match of patterns, and needs review.\n\n"
            .formatted(scan.dualWrites().size(), scan.files(), scan.suppressed().size()));
    for (DualWrite each : scan.dualWrites()) {
      item(
          "%s (%s): %s %s"
              .formatted(each.location(), each.confidence(), each.reason(), each.replacement()));
    }
    scan.skipped()
        .forEach((file, reason) -> item("Not determined for %s: %s.".formatted(file, reason)));
  }

  private void pipeline(Analysis analysis, Evidence evidence) {
    section("Outbox writes", "no call names an outbox", Map.of("Write", analysis.outboxWrites()));
    section(
        "Relay",
        "connectors are often configured in another repository",
        Map.of(
            "CDC", evidence.of(Kind.CDC_RELAY),
            "Debezium's EventRouter", evidence.of(Kind.DEBEZIUM_RELAY),
            "Polling", evidence.of(Kind.POLLING_RELAY),
            "Hand-written", analysis.relays()));
    section(
        "Ordering key",
        "check that the relay uses the aggregate ID as the record key",
        Map.of(
            "Declared",
            evidence.of(Kind.ORDERING_KEY),
            "The aggregate ID, under polling",
            evidence.of(Kind.POLLING_RELAY)));
  }

  private void consumers(Evidence evidence) {
    Set<String> filesWithInbox =
        evidence.of(Kind.INBOX).stream().map(AdoptionReport::file).collect(Collectors.toSet());
    List<String> others =
        evidence.of(Kind.CONSUMER).stream()
            .filter(place -> !filesWithInbox.contains(file(place)))
            .toList();
    section(
        "Consumers",
        "no consumer was found",
        Map.of(
            "Has an inbox",
            evidence.of(Kind.INBOX),
            "Not determined whether it detects duplicates",
            others));
  }

  private static String file(String place) {
    return place.substring(0, place.lastIndexOf(':'));
  }

  private void section(String title, String ifEmpty, Map<String, Collection<String>> places) {
    text.append("\n## ").append(title).append("\n\n");
    new TreeMap<>(places)
        .forEach((label, each) -> each.forEach(place -> item(label + ": " + place)));
    if (places.values().stream().allMatch(Collection::isEmpty)) {
      text.append("**Not determined:** ").append(ifEmpty).append(".\n");
    }
  }

  /** Appends a list item. It escapes Markdown, so that file and method names appear literally. */
  private void item(String line) {
    text.append("- ")
        .append(line.replaceAll("[\\\\`*_\\[\\]<>&]", "\\\\$0").replaceAll("\\R", " "))
        .append('\n');
  }
}
