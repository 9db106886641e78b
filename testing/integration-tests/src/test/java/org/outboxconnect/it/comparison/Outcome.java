package org.outboxconnect.it.comparison;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.outboxconnect.it.comparison.Situation.HealthyPartitions;
import org.outboxconnect.it.failure.Checker;
import org.outboxconnect.it.failure.Difference;
import org.outboxconnect.it.failure.Ledger;
import org.outboxconnect.it.failure.Seen;
import org.outboxconnect.it.failure.Written;

/**
 * What one situation has cost one side.
 *
 * @param lost committed events that have not arrived, and that the operator has not given up
 * @param withheld events that the operator has given up
 * @param healthyDelay the longest time from commit to consumer on the healthy topic; an event that
 *     has never arrived has none
 * @param healthyPartitionsDelay the same on the healthy partitions of the affected topic; empty if
 *     it has none
 * @param resumedAfter the longest wait of any event after the fault and the operator's last command
 * @param disorder what is wrong with the first deliveries, apart from missing ones
 */
record Outcome(
    long lost,
    int withheld,
    Duration healthyDelay,
    Optional<Duration> healthyPartitionsDelay,
    List<String> commands,
    Duration resumedAfter,
    Optional<Difference> disorder) {

  /** Compares the ledger with a side's arrivals, for a fault between two times. */
  static Outcome of(
      Side side, Service service, HealthyPartitions partitions, Instant start, Instant end) {
    Set<UUID> givenUp = side.operator().givenUp();
    List<Service.Commit> commits = service.commits();
    List<Service.Commit> delivered = commits.stream().filter(side::hasDelivered).toList();
    List<Service.Commit> healthy =
        delivered.stream().filter(c -> c.aggregate().type().equals(Service.HEALTHY)).toList();
    List<Service.Commit> ofHealthyPartitions =
        delivered.stream().filter(c -> partitions.include(c.aggregate())).toList();
    return new Outcome(
        commits.stream().filter(c -> !delivered.contains(c) && !givenUp.contains(c.id())).count(),
        givenUp.size(),
        longestWait(side, healthy, start),
        partitions == HealthyPartitions.NONE
            ? Optional.empty()
            : Optional.of(longestWait(side, ofHealthyPartitions, start)),
        side.operator().commands(),
        longestWait(side, delivered, side.operator().lastCommandOr(end)),
        disorder(side, delivered, service.inDoubt()));
  }

  /** Counts only the part of each wait that lies after the given time. */
  private static Duration longestWait(Side side, List<Service.Commit> delivered, Instant from) {
    return delivered.stream()
        .map(commit ->
            Duration.between(
                commit.at().isAfter(from) ? commit.at() : from, side.arrival(commit).orElseThrow()))
        .filter(wait -> !wait.isNegative())
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  private static Optional<Difference> disorder(
      Side side, List<Service.Commit> delivered, Set<UUID> inDoubt) {
    List<Written> written =
        delivered.stream().map(commit -> new Written(commit.id(), commit.aggregate())).toList();
    List<Seen> records =
        Stream.of(Service.AFFECTED, Service.HEALTHY)
            .flatMap(type -> side.arrivals(type).firsts().stream())
            .filter(record -> !inDoubt.contains(record.id()))
            .toList();
    return new Checker(new Ledger.Entries(written, Set.of())).delivery(records);
  }
}
