package org.outboxconnect.it.failure;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.outboxconnect.it.failure.Difference.Kind;

/**
 * Compares what was committed with what a consumer got. The promise: each committed event at least
 * once, none that was rolled back, first occurrences of one aggregate in commit order, and exactly
 * one effect of each. An excused event may be missing if a possible gap was reported for it.
 */
public final class Checker {

  private final List<Written> committed;
  private final Set<UUID> rolledBack;
  private final Map<UUID, Excuse> excused;
  private final Set<UUID> unordered;
  private final Map<UUID, Aggregate> aggregates = new HashMap<>();

  public Checker(Ledger.Entries entries) {
    committed = entries.committed();
    rolledBack = entries.rolledBack();
    excused = entries.excused();
    unordered = entries.unordered();
    committed.forEach(event -> aggregates.put(event.id(), event.aggregate()));
  }

  /** What is wrong with the records, if anything; of one aggregate they are in order of offsets. */
  public Optional<Difference> delivery(List<Seen> records) {
    return foreign(records)
        .or(() -> scattered(records))
        .or(() -> lost(records))
        .or(() -> unreported(records))
        .or(() -> reordered(records));
  }

  /** What is wrong with the rows that were marked as published, if anything. */
  static Optional<Difference> marks(Set<UUID> marked, List<Seen> records) {
    Set<UUID> got = ids(records);
    return marked.stream()
        .filter(id -> !got.contains(id))
        .min(UUID::compareTo)
        .flatMap(id -> difference(Kind.MARKED_UNDELIVERED, "%s has no record".formatted(id)));
  }

  /** How many excused events are missing. */
  long losses(List<Seen> records) {
    return missing(records).stream().filter(event -> excused.containsKey(event.id())).count();
  }

  /** What is wrong with the effects, if anything; the number of them by event. */
  public Optional<Difference> effect(Map<UUID, Integer> effects) {
    for (Written event : committed) {
      int times = effects.getOrDefault(event.id(), 0);
      if (times != 1) {
        Kind kind = times == 0 ? Kind.NOT_APPLIED : Kind.APPLIED_TWICE;
        return difference(
            kind, "%s of %s has %d effects".formatted(event.id(), event.aggregate(), times));
      }
    }
    return effects.keySet().stream()
        .filter(id -> !aggregates.containsKey(id))
        .min(UUID::compareTo)
        .flatMap(id -> difference(Kind.APPLIED_GHOST, "%s was not committed".formatted(id)));
  }

  private Optional<Difference> foreign(List<Seen> records) {
    for (Seen record : records) {
      Aggregate expected = aggregates.get(record.id());
      if (expected == null) {
        return rolledBack.contains(record.id())
            ? difference(Kind.GHOST, "%s was rolled back".formatted(record))
            : difference(Kind.UNKNOWN, "%s was written by nobody".formatted(record));
      }
      if (!expected.equals(record.aggregate())) {
        return difference(Kind.MISROUTED, "%s is an event of %s".formatted(record, expected));
      }
    }
    return Optional.empty();
  }

  private static Optional<Difference> scattered(List<Seen> records) {
    Map<Aggregate, Seen> first = new HashMap<>();
    for (Seen record : records) {
      Seen other = first.putIfAbsent(record.aggregate(), record);
      if (other != null && other.partition() != record.partition()) {
        return difference(Kind.SCATTERED, "%s and %s".formatted(other, record));
      }
    }
    return Optional.empty();
  }

  private Optional<Difference> lost(List<Seen> records) {
    List<Written> missing =
        missing(records).stream().filter(event -> !excused.containsKey(event.id())).toList();
    return missing.stream()
        .findFirst()
        .flatMap(event ->
            difference(
                Kind.LOST,
                "%s of %s, number %d of its aggregate; %d of %d are missing"
                    .formatted(
                        event.id(),
                        event.aggregate(),
                        numberInAggregate(event),
                        missing.size(),
                        committed.size())));
  }

  private Optional<Difference> unreported(List<Seen> records) {
    for (Written event : missing(records)) {
      Excuse excuse = excused.get(event.id());
      if (excuse.reportedGap().isEmpty()) {
        return difference(Kind.LOST_UNREPORTED, "%s, %s".formatted(event, excuse));
      }
    }
    return Optional.empty();
  }

  private List<Written> missing(List<Seen> records) {
    Set<UUID> got = ids(records);
    return committed.stream().filter(event -> !got.contains(event.id())).toList();
  }

  private static Set<UUID> ids(List<Seen> records) {
    return records.stream().map(Seen::id).collect(Collectors.toSet());
  }

  private Optional<Difference> reordered(List<Seen> records) {
    Map<Aggregate, Set<UUID>> firsts = new HashMap<>();
    for (Seen record : records) {
      firsts.computeIfAbsent(record.aggregate(), any -> new LinkedHashSet<>()).add(record.id());
    }
    for (Map.Entry<Aggregate, List<UUID>> expected : commitOrder().entrySet()) {
      Set<UUID> arrived = firsts.getOrDefault(expected.getKey(), Set.of());
      List<UUID> found = arrived.stream().filter(id -> !unordered.contains(id)).toList();
      expected.getValue().removeIf(id -> unordered.contains(id) || !arrived.contains(id));
      for (int i = 0; i < found.size(); i++) {
        if (!found.get(i).equals(expected.getValue().get(i))) {
          return difference(
              Kind.REORDERED,
              "number %d of %s is %s, expected %s"
                  .formatted(i + 1, expected.getKey(), found.get(i), expected.getValue().get(i)));
        }
      }
    }
    return Optional.empty();
  }

  private Map<Aggregate, List<UUID>> commitOrder() {
    Map<Aggregate, List<UUID>> order = new LinkedHashMap<>();
    committed.forEach(event ->
        order.computeIfAbsent(event.aggregate(), any -> new ArrayList<>()).add(event.id()));
    return order;
  }

  private int numberInAggregate(Written event) {
    return commitOrder().get(event.aggregate()).indexOf(event.id()) + 1;
  }

  private static Optional<Difference> difference(Kind kind, String text) {
    return Optional.of(new Difference(kind, text));
  }
}
