package org.outboxconnect.bench.pairing;

import static java.util.Objects.requireNonNull;

import java.util.OptionalDouble;

/**
 * A value that each run of one side measures.
 *
 * @param name name in the report, for example {@code drain_throughput_ours}
 * @param side whose runs have it
 * @param key its key among the values of a run
 * @param unit for example {@code events_per_s}
 * @param countsFailures whether anything but zero fails a check
 */
public record Figure(String name, Side side, String key, String unit, boolean countsFailures)
    implements Line {

  /** Refuses nulls. */
  public Figure {
    requireNonNull(name, "name");
    requireNonNull(side, "side");
    requireNonNull(key, "key");
    requireNonNull(unit, "unit");
  }

  /** A figure that promises nothing. */
  public Figure(String name, Side side, String key, String unit) {
    this(name, side, key, unit, false);
  }

  /** A figure of which only one side has one: its key is its name. */
  public static Figure of(Side side, String name, String unit) {
    return new Figure(name, side, name, unit);
  }

  /** The same as a count of failures. */
  public Figure asFailures() {
    return new Figure(name, side, key, unit, true);
  }

  @Override
  public Ratio.Better better() {
    return Ratio.Better.LOWER;
  }

  /** Times and rates depend on the machine, so they have none. */
  @Override
  public OptionalDouble bar() {
    return countsFailures ? OptionalDouble.of(0) : OptionalDouble.empty();
  }
}
