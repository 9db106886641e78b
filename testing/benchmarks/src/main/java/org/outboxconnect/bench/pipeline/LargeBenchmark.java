package org.outboxconnect.bench.pipeline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.bench.relay.Shape;

/**
 * Ten times the backlog, and a backlog beside a million held aggregates, against the normal one, on
 * a worker with a small heap. Holding takes minutes, so the first counted run measures all pairs.
 */
public final class LargeBenchmark implements Benchmark {

  private static final int HEAP_MEGABYTES = 256;
  private static final Figure NORMAL = Figure.of(Side.OURS, "normal_drain", "events_per_s");
  private static final Figure LARGE = Figure.of(Side.OURS, "large_drain", "events_per_s");
  private static final Figure WITH_HELD = Figure.of(Side.OURS, "with_held_drain", "events_per_s");

  private final Contenders contenders;
  private final int backlog;
  private final int pairs;
  private List<Map<String, Double>> measured = List.of();

  /** Prepares the benchmark, which holds five times as many events as the backlog has. */
  public LargeBenchmark(Path root, int backlog, int pairs, PrintStream progress) {
    this.contenders = new Contenders(root, Map.of(), HEAP_MEGABYTES, progress);
    this.backlog = backlog;
    this.pairs = pairs;
  }

  @Override
  public List<Line> report() {
    return List.of(
        Ratio.of("large_backlog_throughput", LARGE, NORMAL, Ratio.Better.HIGHER).withBar(0.75),
        Ratio.of("drain_with_held_vs_without", WITH_HELD, NORMAL, Ratio.Better.HIGHER)
            .withBar(0.75),
        NORMAL,
        LARGE,
        WITH_HELD);
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    if (side == Side.STOCK || round == 0) {
      return Map.of();
    }
    if (measured.isEmpty()) {
      contenders.warmUp(Contender.OURS, backlog);
      measured = contenders.measure(Contender.HELD, this::measurePairs);
    }
    return measured.get(round - 1);
  }

  private List<Map<String, Double>> measurePairs(RunningRelay held) throws Exception {
    held.measureStartUp(); // before holding, so that a start that the held events delay counts
    HeldSide.hold(contenders.stack(Contender.HELD), 5 * backlog);
    held.stop();
    List<Figure> order = List.of(WITH_HELD, NORMAL, LARGE);
    List<Map<String, Double>> all = new ArrayList<>();
    for (int pair = 1; pair <= pairs; pair++) {
      Map<String, Double> rates = new LinkedHashMap<>();
      for (Figure figure : pair % 2 == 1 ? order : order.reversed()) {
        rates.put(figure.key(), drain(figure, held).times().rate());
      }
      all.add(rates);
    }
    return all;
  }

  private Contenders.Drain drain(Figure figure, RunningRelay held) throws Exception {
    if (!figure.equals(WITH_HELD)) {
      int events = figure.equals(LARGE) ? 10 * backlog : backlog;
      return contenders.drain(Contender.OURS, Shape.BATCHED, events);
    }
    held.resume();
    HeldSide.awaitSlot(contenders.stack(Contender.HELD).postgres());
    Contenders.Drain drain = contenders.drain(Contender.HELD, held, Shape.BATCHED, backlog);
    held.stop();
    return drain;
  }

  @Override
  public void close() {
    contenders.close();
  }
}
