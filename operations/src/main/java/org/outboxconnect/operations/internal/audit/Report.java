package org.outboxconnect.operations.internal.audit;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.Output;

/**
 * Collects and prints the results of an audit. It counts the events with each kind of result, and
 * keeps the first few of them as examples.
 */
final class Report {

  enum Kind {
    MISSING(true, "Published, but not in the topic. Send them with outboxctl replay --id."),
    ALTERED(true, "The record differs from the row. Check SMTs, converters, and updates of rows."),
    OUT_OF_ORDER(true, "Arrived after a later event. Check that writers lock the aggregate."),
    DUPLICATED(false, "Harmless: delivery is at least once, and inboxes skip duplicates."),
    REPLAYED(false, "Sent again by a replay."),
    IN_FLIGHT(false, "Still pending: the relay has not delivered them yet."),
    PARKED(false, "See outboxctl parked list."),
    QUARANTINED(false, "See outboxctl quarantine list."),
    DISCARDED(false, "Discarded by an operator, so they were never sent."),
    EXPIRED(false, "Not verifiable: Kafka's retention or compaction may have removed them.");

    private final boolean isFinding;
    private final String meaning;

    Kind(boolean isFinding, String meaning) {
      this.isFinding = isFinding;
      this.meaning = meaning;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  record Total(String result, long events, String meaning) {}

  /**
   * One event that the report lists as an example. The component {@code record} gives the location
   * of the event's Kafka record, in the form {@code partition@offset}.
   */
  record Example(String result, String id, String topic, @Nullable String record, String detail) {}

  private final int limit;
  private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);
  private final List<Example> examples = new ArrayList<>();
  private long rows;
  private long records;
  private long uncompared;

  Report(int limit) {
    this.limit = limit;
  }

  void addPass(long passRows, long passRecords, long passUncompared) {
    uncompared += passUncompared;
    rows += passRows;
    records = Math.max(records, passRecords);
  }

  void count(Kind kind) {
    counts.merge(kind, 1L, Long::sum);
  }

  void add(Kind kind, Supplier<Example> example) {
    if (counts.merge(kind, 1L, Long::sum) <= limit) {
      examples.add(example.get());
    }
  }

  boolean hasFindings() {
    return counts.keySet().stream().anyMatch(kind -> kind.isFinding);
  }

  void print(Output output) {
    output.field("rows", rows);
    output.field("records", records);
    output.message("Compared %d retained rows with %d records.".formatted(rows, records));
    if (rows == 0) {
      output.warning(
          "No rows match. A transient event leaves no row to audit once it is delivered.");
    } else if (uncompared > 0) {
      output.warning(
          ("The headers of %d rows were not compared, because they are invalid or have too many different names."
                  + " [Hint: pass --connect if the connector excludes headers, or lower --rows-per-pass]")
              .formatted(uncompared));
    }
    long inFlight = counts.getOrDefault(Kind.IN_FLIGHT, 0L);
    if (inFlight > 0) {
      output.warning(
          ("%d events are not in Kafka and count as in flight, so the audit cannot tell whether they will arrive."
                  + " [Hint: check the relay with outboxctl status, and repeat the audit]")
              .formatted(inFlight));
    }
    List<Total> totals = new ArrayList<>();
    counts.forEach((kind, events) -> totals.add(new Total(kind.toString(), events, kind.meaning)));
    output.table("totals", totals);
    output.table("events", examples);
    if (!hasFindings()) {
      boolean isComplete = inFlight == 0 && uncompared == 0;
      output.message(isComplete ? "No findings." : "No findings in what was checked.");
    }
  }
}
