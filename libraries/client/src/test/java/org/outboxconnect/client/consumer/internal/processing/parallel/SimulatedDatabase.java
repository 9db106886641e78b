package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedLog.Logged;

/**
 * The consumer's tables. It checks the guarantees at each commit, and can return to an earlier one.
 */
final class SimulatedDatabase {

  /** The tables after one commit. */
  static final class Tables {
    final Set<Integer> inbox = new HashSet<>();
    final Set<Logged> parked = new LinkedHashSet<>();
    final Map<Logged, RetryState> attempts = new HashMap<>();

    /** How many noted calls of each record have not ended. */
    final Map<Logged, Integer> calls = new HashMap<>();

    /** From {@code finished_to} to {@code started_to}. */
    final Map<TopicPartition, Range> progress = new HashMap<>();

    Tables copy() {
      Tables copy = new Tables();
      copy.inbox.addAll(inbox);
      copy.parked.addAll(parked);
      copy.attempts.putAll(attempts);
      copy.calls.putAll(calls);
      copy.progress.putAll(progress);
      return copy;
    }
  }

  private final SimulatedLog log;
  private final List<Tables> history = new ArrayList<>();
  Tables tables = new Tables();

  SimulatedDatabase(SimulatedLog log) {
    this.log = log;
  }

  /** Makes the current state one that a restore can return to. */
  void keep() {
    history.add(tables.copy());
  }

  void restore(Random random) {
    if (!history.isEmpty()) {
      int back = random.nextInt(Math.min(history.size(), random.nextBoolean() ? 4 : 30));
      tables = history.get(history.size() - 1 - back).copy();
      history.subList(history.size() - back, history.size()).clear();
    }
  }

  Range progress(TopicPartition partition) {
    return tables.progress.getOrDefault(partition, new Range(0, 0));
  }

  boolean hasRow(Logged record) {
    return tables.inbox.contains(record.event().id());
  }

  boolean hasAttempts(Logged record) {
    return tables.attempts.containsKey(record);
  }

  RecordHistory historyOf(Logged record) {
    return new RecordHistory(
        tables.attempts.getOrDefault(record, RetryState.UNTRIED),
        tables.calls.getOrDefault(record, 0));
  }

  /** Adds to a record's attempts, and sets its last error. */
  void count(Logged record, int change, String error) {
    int attempts = historyOf(record).state().attempts() + change;
    tables.attempts.compute(
        record, (same, old) -> attempts > 0 ? new RetryState(attempts, error) : null);
  }

  boolean isSettled(Logged record) {
    return hasRow(record)
        || tables.parked.contains(record)
        || record.event().handling() == SimulatedLog.Handling.FILTERED;
  }

  boolean isKeyParkedBefore(Logged record) {
    return record.event().key() != null
        && tables.parked.stream()
            .anyMatch(other ->
                record.event().key().equals(other.event().key())
                    && other.offset() < record.offset());
  }

  /** Commits a record's effect and its inbox row. */
  void apply(Logged record) {
    for (Logged earlier : log.earlierOfKey(record)) {
      // Records without a key do not wait for a dead letter.
      boolean isDone =
          isSettled(earlier)
              && (hasRow(earlier)
                  || record.event().key() == null
                  || earlier.event().handling() == SimulatedLog.Handling.FILTERED);
      require(isDone, "Out of order: %s is applied before %s", record, earlier);
    }
    require(tables.inbox.add(record.event().id()), "Applied twice: %s", record);
  }

  void finish(TopicPartition partition, long end) {
    for (Logged record : log.between(partition, 0, end)) {
      require(isSettled(record), "The progress passes the unfinished %s", record);
    }
    Range row = progress(partition);
    tables.progress.put(partition, new Range(Math.max(row.first(), end), Math.max(row.end(), end)));
  }

  void mark(TopicPartition partition, long end) {
    long finishedTo = progress(partition).first();
    tables.progress.put(partition, new Range(finishedTo, Math.max(finishedTo, end)));
  }

  /**
   * Applies the dead letters that would succeed now. The manual asks to repeat it after a restore.
   */
  void redrive(Set<TopicPartition> partitions, long now) {
    List<Logged> letters = new ArrayList<>(tables.parked);
    letters.sort((a, b) -> Long.compare(a.offset(), b.offset()));
    for (Logged letter : letters) {
      boolean isFiltered = letter.event().handling() == SimulatedLog.Handling.FILTERED;
      if (partitions.contains(letter.partition())
          && !isKeyParkedBefore(letter)
          && (hasRow(letter) || isFiltered || succeeds(letter, now))) {
        if (!hasRow(letter) && !isFiltered) {
          apply(letter);
        }
        tables.parked.remove(letter);
        history.clear();
      }
    }
  }

  static boolean succeeds(Logged record, long now) {
    return record.event().handling() == SimulatedLog.Handling.SUCCEEDS
        || record.event().handling() == SimulatedLog.Handling.FAILS_AHEAD
        || (record.event().handling() == SimulatedLog.Handling.FAILS_AT_FIRST
            && now >= record.event().failsUntil());
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  static void require(boolean condition, String message, Object... arguments) {
    if (!condition) {
      throw new AssertionError(message.formatted(arguments));
    }
  }
}
