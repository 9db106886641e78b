package org.outboxconnect.relay.internal.engine;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides when a relay retries an event that is parked because an SMT or a converter failed.
 *
 * <p>A <i>real retry</i> hands the event to Kafka Connect to be sent. If a real retry fails, it can
 * stop or block the Connect task. So the event is first <i>probed</i>: another thread runs it
 * through the SMTs and converters without sending it. Such a probe is unrelated to the CDC relay's
 * test row, which is also called a probe. Probes are repeated as often as necessary, and the event
 * is sent only when it has passed a probe.
 *
 * <p>A real retry can still fail, because a probe can give a wrong result, and because a probe that
 * cannot be run counts as passed. Each such failure can stop or block the task, so the number of
 * real retries is limited. Not thread-safe.
 *
 * @param <K> identifies an event
 */
public final class ParkedRetries<K> {

  /**
   * The delays before the first, second and third real retry. They are chosen so that, if a fault
   * lasts up to a minute, the first or the second retry succeeds within a minute after the fault
   * has ended.
   */
  private static final List<Integer> DELAY_SECONDS = List.of(15, 45, 300);

  /**
   * The maximum number of real retries. After these have failed, the event waits for an operator.
   */
  public static final int MAX_RETRIES = DELAY_SECONDS.size();

  private static final long MIN_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The maximum number of running probes. Each keeps its event in memory. */
  private static final int MAX_PROBES = 32;

  private sealed interface State {}

  private record Waiting(long untilNanos) implements State {}

  private record Probing(CompletableFuture<Boolean> passes) implements State {}

  private record Passed() implements State {}

  private record Entry(long sinceNanos, State state) {}

  private final Map<K, Entry> entries = new LinkedHashMap<>();
  private final Ticker ticker;

  /** Creates an empty schedule. */
  public ParkedRetries(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Adds a parked event to the schedule. Does nothing if the event is already scheduled, has no
   * retry left, or was parked for a reason other than a failure in an SMT or a converter.
   */
  public void add(K event, String reason, int failedRetries) {
    if (Refusal.isReasonInChain(reason) && failedRetries < MAX_RETRIES) {
      long now = ticker.nanos();
      long delay = TimeUnit.SECONDS.toNanos(DELAY_SECONDS.get(Math.max(0, failedRetries)));
      entries.putIfAbsent(event, new Entry(now, new Waiting(now + delay)));
    }
  }

  /** Removes an event from the schedule. */
  public void remove(K event) {
    entries.remove(event);
  }

  /** Removes the events that are no longer parked from the schedule. */
  public void retain(Predicate<K> isParked) {
    entries.keySet().removeIf(isParked.negate());
  }

  /**
   * Records the results of the probes that have ended. An event that has passed becomes due for a
   * real retry. An event that has failed is probed again after a backoff.
   */
  public void collectProbes() {
    entries.replaceAll((event, entry) -> {
      if (entry.state instanceof Probing probing && probing.passes.isDone()) {
        return probing.passes.exceptionally(error -> false).join()
            ? new Entry(entry.sinceNanos, new Passed())
            : backedOff(entry);
      }
      return entry;
    });
  }

  /**
   * Returns the due events. The caller sends those that {@link #hasPassed have passed} a probe, and
   * probes the others.
   *
   * @param isReady returns false for an event that the caller cannot send yet, for example because
   *     an earlier event of its aggregate has to be sent first
   */
  public List<K> due(Predicate<K> isReady) {
    if (entries.isEmpty()) {
      return List.of();
    }
    long running = entries.values().stream().filter(each -> each.state instanceof Probing).count();
    return entries.entrySet().stream()
        .filter(each -> isDue(each.getValue().state) && isReady.test(each.getKey()))
        .limit(Math.max(0, MAX_PROBES - running))
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean isDue(State state) {
    return state instanceof Passed
        || (state instanceof Waiting waiting && ticker.nanos() - waiting.untilNanos >= 0);
  }

  /** Whether the event has passed its last probe, and has not been sent since. */
  public boolean hasPassed(K event) {
    Entry entry = entries.get(event);
    return entry != null && entry.state instanceof Passed;
  }

  /** Records that a probe of the event has begun. */
  public void probing(K event, CompletableFuture<Boolean> passes) {
    entries.computeIfPresent(
        event, (same, entry) -> new Entry(entry.sinceNanos, new Probing(passes)));
  }

  /**
   * Makes the event wait for a backoff, after which it must pass another probe before it is sent.
   */
  public void postpone(K event) {
    entries.computeIfPresent(event, (same, entry) -> backedOff(entry));
  }

  /**
   * Schedules the entry's next probe. The backoff is half of the time since the entry was added,
   * but stays between {@link #MIN_BACKOFF_NANOS} and {@link #MAX_BACKOFF_NANOS}. The backoff thus
   * grows with the duration of the fault that makes the probes fail. Once that fault has ended, the
   * event waits for at most half the fault's duration, or for the minimum backoff if that is
   * longer.
   */
  private Entry backedOff(Entry entry) {
    long now = ticker.nanos();
    long backoff = Math.max(MIN_BACKOFF_NANOS, (now - entry.sinceNanos) / 2);
    return new Entry(entry.sinceNanos, new Waiting(now + Math.min(backoff, MAX_BACKOFF_NANOS)));
  }
}
