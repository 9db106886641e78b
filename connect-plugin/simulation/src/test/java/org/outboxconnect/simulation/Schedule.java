package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.relay.internal.engine.Ticker;

/** The only source of chance and time, and the record of what has happened. */
final class Schedule implements Ticker {

  private static final long START_MICROS = 1_800_000_000_000_000L;

  /** Something that can happen, and how likely it is to be next. */
  record Action(int weight, Runnable run) {}

  private final SplittableRandom random;
  private final List<String> steps = new ArrayList<>();
  private long nanos;

  /** Whether polls and passes read all that waits. Tiny batches find races, but cost time. */
  boolean fillsBatches;

  Schedule(long seed) {
    this.random = new SplittableRandom(seed);
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long epochMillis() {
    return START_MICROS / 1_000 + TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  @Override
  public long blockFor(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    return 0;
  }

  /** The server's clock, which never shows the same time twice. */
  long micros() {
    nanos += 1_000;
    return START_MICROS + nanos / 1_000;
  }

  boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  int between(int least, int most) {
    return random.nextInt(least, most + 1);
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void runOneOf(List<Action> actions) {
    int total = 0;
    for (Action action : actions) {
      total += action.weight;
    }
    int left = random.nextInt(total);
    for (Action action : actions) {
      left -= action.weight;
      if (left < 0) {
        action.run.run();
        return;
      }
    }
  }

  Runnable noted(String step, Runnable action) {
    return () -> {
      note(step);
      action.run();
    };
  }

  void note(String step) {
    steps.add(step);
  }

  List<String> steps() {
    return steps;
  }
}
