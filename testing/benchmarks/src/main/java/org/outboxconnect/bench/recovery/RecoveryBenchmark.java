package org.outboxconnect.bench.recovery;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.stack.EmbeddedStack;

/** Drains each kind of backlog on one worker. Our side has ten times the events of the other. */
public final class RecoveryBenchmark implements Benchmark {

  private static final Side LARGE = Side.OURS;
  private static final Side NORMAL = Side.STOCK;
  private static final Figure LONGEST_STATUS = Figure.of(LARGE, "longest_status_seconds", "s");

  /** Any drain has collapsed below this rate, in events per second. */
  private static final double COLLAPSED_RATE = 1_000;

  /** A large drain has also collapsed below this share of the latest normal one's rate. */
  private static final double COLLAPSED_SHARE = 0.2;

  private final Map<Kind, Double> normalRates = new EnumMap<>(Kind.class);
  private final Path root;
  private final int events;
  private final PrintStream progress;
  private @Nullable EmbeddedStack stack;
  private int outages;

  /** Prepares the benchmark for a normal backlog of this many events. */
  public RecoveryBenchmark(Path root, int events, PrintStream progress) {
    this.root = root;
    this.events = events;
    this.progress = progress;
  }

  @Override
  public List<Line> report() {
    return List.of(
        largeVsNormal(Kind.TABLE).withBar(0.6),
        largeVsNormal(Kind.HELD),
        drain(NORMAL, Kind.TABLE),
        drain(LARGE, Kind.TABLE),
        drain(NORMAL, Kind.HELD),
        drain(LARGE, Kind.HELD),
        firstEvent(NORMAL, Kind.TABLE),
        firstEvent(LARGE, Kind.TABLE),
        firstEvent(NORMAL, Kind.HELD),
        firstEvent(LARGE, Kind.HELD),
        LONGEST_STATUS);
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    if (stack == null) {
      stack = BenchStack.start(root, progress);
    }
    Map<String, Double> values = new LinkedHashMap<>();
    for (Kind kind : Kind.values()) {
      int size = size(side, round);
      try (Outage outage = new Outage(root, stack, kind.label() + "_backlog_" + ++outages);
          Monitor monitor = new Monitor(root, stack.postgres(), outage.name())) {
        new Backlog(outage, size).prepare(kind);
        monitor.requireRunning();
        StatusCalls status = new StatusCalls(outage.outboxctl());
        try (status) {
          status.start();
          Drain.Result result = new Drain(outage, size, progress).run(lowestRate(side, kind));
          if (side == NORMAL) {
            normalRates.put(kind, result.eventsPerSecond());
          }
          values.put(drain(side, kind).key(), result.eventsPerSecond());
          values.put(firstEvent(side, kind).key(), result.firstEventSeconds());
        }
        monitor.requireRunning();
        values.merge(LONGEST_STATUS.key(), status.longestSeconds(), Math::max);
      }
    }
    return values;
  }

  private double lowestRate(Side side, Kind kind) {
    if (side == NORMAL) {
      return COLLAPSED_RATE;
    }
    return Math.max(COLLAPSED_RATE, COLLAPSED_SHARE * normalRates.getOrDefault(kind, 0.0));
  }

  private int size(Side side, int round) {
    if (round == 0) {
      return Math.max(1, events / 4);
    }
    return side == LARGE ? Math.multiplyExact(events, 10) : events;
  }

  private static Ratio largeVsNormal(Kind kind) {
    return Ratio.of(
        label(LARGE, kind) + "_vs_" + label(NORMAL, kind),
        drain(LARGE, kind),
        drain(NORMAL, kind),
        Ratio.Better.HIGHER);
  }

  private static Figure drain(Side side, Kind kind) {
    return Figure.of(side, label(side, kind) + "_drain", "events_per_s");
  }

  private static Figure firstEvent(Side side, Kind kind) {
    return Figure.of(side, label(side, kind) + "_first_event_seconds", "s");
  }

  private static String label(Side side, Kind kind) {
    return side == LARGE ? "large_" + kind.label() : kind.label();
  }

  @Override
  public void close() {
    if (stack != null) {
      stack.close();
    }
  }
}
