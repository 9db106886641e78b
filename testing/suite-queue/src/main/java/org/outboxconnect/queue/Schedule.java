package org.outboxconnect.queue;

import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingDouble;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Hands out suites and their jobs, longest first. Safe for use by many threads. */
final class Schedule {

  private static final double UNLISTED_SECONDS = 1.5;

  /** A further worker has to start its own servers, which takes about this long. */
  private static final double START_SECONDS = 20;

  private final Map<String, Double> seconds;
  private final int slots;
  private final Map<Suite, Deque<String>> waiting = new LinkedHashMap<>();
  private final Map<Suite, Integer> workers = new HashMap<>();

  /**
   * Orders the jobs.
   *
   * @param seconds expected times, by job ID
   * @param done IDs of jobs to leave out
   * @param slots how many workers run at once
   */
  Schedule(List<Suite> suites, Map<String, Double> seconds, Set<String> done, int slots) {
    this.slots = slots;
    this.seconds = seconds;
    for (Suite suite : suites) {
      List<String> jobs =
          suite.jobs().stream()
              .filter(job -> !done.contains(suite.idOf(job)))
              .sorted(comparingDouble(job -> -secondsOf(suite, job)))
              .toList();
      waiting.put(suite, new ArrayDeque<>(jobs));
    }
  }

  /** The suite that a new worker should take; the caller must {@link #leave} it afterwards. */
  synchronized Optional<Suite> join() {
    double share =
        waiting.keySet().stream().mapToDouble(suite -> left(suite).getSum()).sum() / slots;
    // Spreads a long suite over the whole run, so that its waits overlap with the work of others.
    Comparator<Suite> isBehind =
        comparing(suite -> left(suite).getSum() >= share * workersOf(suite));
    Optional<Suite> longest =
        waiting.keySet().stream()
            .filter(suite -> left(suite).getCount() > 0)
            .filter(suite -> workersOf(suite) == 0 || secondsForNewWorker(suite) > START_SECONDS)
            .max(isBehind.thenComparingDouble(this::secondsForNewWorker));
    longest.ifPresent(suite -> workers.merge(suite, 1, Integer::sum));
    return longest;
  }

  synchronized Optional<String> nextJob(Suite suite) {
    return Optional.ofNullable(waiting.get(suite)).map(Deque::poll);
  }

  synchronized void leave(Suite suite) {
    workers.merge(suite, -1, Integer::sum);
  }

  private double secondsForNewWorker(Suite suite) {
    DoubleSummaryStatistics left = left(suite);
    return Math.max(left.getMax(), left.getSum() / (workersOf(suite) + 1));
  }

  private DoubleSummaryStatistics left(Suite suite) {
    return waiting.getOrDefault(suite, new ArrayDeque<>()).stream()
        .mapToDouble(job -> secondsOf(suite, job))
        .summaryStatistics();
  }

  private int workersOf(Suite suite) {
    return workers.getOrDefault(suite, 0);
  }

  private double secondsOf(Suite suite, String job) {
    return seconds.getOrDefault(suite.idOf(job), UNLISTED_SECONDS);
  }
}
