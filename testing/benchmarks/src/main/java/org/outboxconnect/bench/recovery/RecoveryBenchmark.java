package org.outboxconnect.bench.recovery;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Report;
import org.outboxconnect.bench.pairing.ResultsFile;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.stack.EmbeddedStack;

/** Drains each kind of backlog once, on one worker. The large ones take too long for pairs. */
public final class RecoveryBenchmark {

  /** In events per second. */
  private static final double COLLAPSED_RATE = 100;

  /** A large drain has also collapsed below this share of the small one's rate. */
  private static final double COLLAPSED_SHARE = 0.2;

  private final Path root;
  private final int events;
  private final ResultsFile results;
  private final PrintStream progress;
  private final Map<String, Double> values = new HashMap<>();
  private final Set<Kind> warm = EnumSet.noneOf(Kind.class);

  /** Continues after the backlogs that the results already have. */
  public RecoveryBenchmark(Path root, int events, ResultsFile results, PrintStream progress)
      throws IOException {
    this.root = root;
    this.events = events;
    this.results = results;
    this.progress = progress;
    results.read().forEach(run -> values.putAll(run.values()));
  }

  /** Measures these kinds, and prints each result as progress as soon as it exists. */
  public Report run(List<Kind> kinds) throws Exception {
    Set<Kind> missing = EnumSet.copyOf(kinds);
    missing.removeIf(kind -> values.containsKey(RecoveryLines.drain(kind).key()));
    if (!missing.isEmpty()) {
      try (EmbeddedStack stack = BenchStack.start(root, progress)) {
        for (Kind kind : missing) {
          warmUp(stack, kind.small());
          measure(stack, kind);
        }
      }
    }
    return report();
  }

  private void warmUp(EmbeddedStack stack, Kind kind) throws Exception {
    if (!warm.add(kind)) {
      return;
    }
    int size = Math.max(1, events / 10);
    try (Outage outage = new Outage(root, stack, "warm_up_" + kind.label())) {
      prepare(outage, kind, size);
      if (new Drain(outage, size, progress).run(COLLAPSED_RATE).undelivered() > 0) {
        throw new VoidRunException(
            "the warm-up of [%s] did not deliver every event".formatted(kind.label()));
      }
    }
  }

  private void measure(EmbeddedStack stack, Kind kind) throws Exception {
    int size = kind.size(events);
    try (Outage outage = new Outage(root, stack, kind.label() + "_backlog");
        Monitor monitor = new Monitor(root, stack.postgres(), outage.name())) {
      prepare(outage, kind, size);
      monitor.requireRunning();
      StatusCalls status = new StatusCalls(outage.outboxctl(), progress);
      try (status) {
        status.start();
        drain(outage, kind, size);
      }
      monitor.requireRunning();
      recordStatus(kind, status);
      results.append(new ResultsFile.Run(1, Side.OURS, values));
    }
  }

  private void prepare(Outage outage, Kind kind, int size) throws Exception {
    long start = System.nanoTime();
    new Backlog(outage, size).prepare(kind);
    progress.printf(
        "%s: prepared %d events in %.0f s%n",
        outage.name(), size, (System.nanoTime() - start) / 1e9);
  }

  private void drain(Outage outage, Kind kind, int size) {
    double lowestRate =
        Math.max(COLLAPSED_RATE, COLLAPSED_SHARE * value(RecoveryLines.drain(kind.small())));
    Drain.Result result = new Drain(outage, size, progress).run(lowestRate);
    record(RecoveryLines.drain(kind), result.eventsPerSecond());
    record(RecoveryLines.firstEvent(kind), result.firstEventSeconds());
    record(RecoveryLines.UNDELIVERED, value(RecoveryLines.UNDELIVERED) + result.undelivered());
  }

  private void recordStatus(Kind kind, StatusCalls status) {
    double seconds = status.longestSeconds();
    record(RecoveryLines.status(kind), seconds);
    record(RecoveryLines.LONGEST_STATUS, Math.max(value(RecoveryLines.LONGEST_STATUS), seconds));
    record(RecoveryLines.FAILED_STATUS, value(RecoveryLines.FAILED_STATUS) + status.failures());
  }

  private double value(Figure figure) {
    return values.getOrDefault(figure.key(), 0.0);
  }

  private void record(Figure figure, double value) {
    List<String> printed = report().lines();
    values.put(figure.key(), value);
    report().lines().stream().filter(line -> !printed.contains(line)).forEach(progress::println);
  }

  private Report report() {
    return new Report(RecoveryLines.of(values), List.of(new ResultsFile.Run(1, Side.OURS, values)));
  }
}
