package org.outboxconnect.it.failure;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.outboxconnect.client.OutboxMode;

/**
 * What became of each event that a writer has sent to the database. An aggregate has one writer at
 * a time, so its events are told in commit order. Safe for use by many threads.
 */
public final class Ledger {

  private final List<Written> committed = new ArrayList<>();
  private final Set<UUID> rolledBack = new HashSet<>();
  private final List<Transaction> transactions = new ArrayList<>();
  private final Map<UUID, Excuse> excused = new HashMap<>();
  private final Set<UUID> unordered = new HashSet<>();

  /**
   * A transaction that tried to commit.
   *
   * @param mark the row that it left in table {@code transactions}
   * @param end when its writer learned the outcome
   * @param committed false if the connection broke, and the server then had no such commit
   */
  record Transaction(
      UUID mark,
      OutboxMode mode,
      Instant begin,
      Instant end,
      boolean committed,
      List<Written> events) {}

  /** These were part of a transaction that is known to have committed; in their order there. */
  synchronized void committed(List<Written> events) {
    committed.addAll(events);
  }

  synchronized void ended(Transaction transaction) {
    transactions.add(transaction);
    if (transaction.committed) {
      committed(transaction.events);
    } else {
      rolledBack(transaction.events);
    }
  }

  /** These are known never to be committed. */
  synchronized void rolledBack(List<Written> events) {
    events.forEach(event -> rolledBack.add(event.id()));
  }

  /** Commits whose mark is no longer there are gone: their events must not arrive. */
  synchronized int goneWithout(Set<UUID> marks) {
    Set<UUID> gone = events(each -> each.committed && !marks.contains(each.mark));
    committed.removeIf(event -> gone.contains(event.id()));
    rolledBack.addAll(gone);
    return gone.size();
  }

  /** The events of some transactions. */
  synchronized Set<UUID> events(Predicate<Transaction> wanted) {
    return transactions.stream()
        .filter(wanted)
        .flatMap(transaction -> transaction.events.stream())
        .map(Written::id)
        .collect(Collectors.toSet());
  }

  /** Commits that broke off since then may have succeeded on a server that no longer exists. */
  synchronized Set<UUID> reopenFailedCommits(Instant since) {
    Set<UUID> ids = events(each -> !each.committed && !each.end.isBefore(since));
    transactions.stream()
        .flatMap(transaction -> transaction.events.stream())
        .filter(event -> ids.contains(event.id()) && rolledBack.remove(event.id()))
        .forEach(committed::add);
    unordered.addAll(ids);
    return ids;
  }

  /** These may be missing. */
  synchronized void excuse(Set<UUID> ids, Excuse excuse) {
    ids.forEach(id -> excused.putIfAbsent(id, excuse));
  }

  /** The events that have to arrive. */
  synchronized Set<UUID> expected() {
    return committed.stream()
        .map(Written::id)
        .filter(id -> !excused.containsKey(id))
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** The first transactions with one of these events, for an error message. */
  synchronized List<Transaction> describe(Set<UUID> ids) {
    return transactions.stream()
        .filter(each -> each.events.stream().anyMatch(event -> ids.contains(event.id())))
        .limit(3)
        .toList();
  }

  synchronized Written last() {
    return committed.getLast();
  }

  synchronized int committedEvents() {
    return committed.size();
  }

  synchronized Entries entries() {
    return new Entries(committed, rolledBack, excused, unordered);
  }

  /** A copy of the ledger. */
  public record Entries(
      List<Written> committed,
      Set<UUID> rolledBack,
      Map<UUID, Excuse> excused,
      Set<UUID> unordered) {
    public Entries {
      committed = List.copyOf(committed);
      rolledBack = Set.copyOf(rolledBack);
      excused = Map.copyOf(excused);
      unordered = Set.copyOf(unordered);
    }

    public Entries(List<Written> committed, Set<UUID> rolledBack) {
      this(committed, rolledBack, Map.of(), Set.of());
    }
  }
}
