package org.outboxconnect.bench.pipeline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.bench.relay.Shape;

/**
 * From commit to consumer: drain of a backlog, latency at a steady rate, and CPU. Our connectors
 * are one side of a pair; the bare loop or tuned Debezium is the other.
 */
public final class PipelineBenchmark implements Benchmark {

  private static final int BUSY_PER_SECOND = 500;
  private static final int QUIET_PER_SECOND = 5;
  private static final int SECONDS = 20;

  /** The JVMs compile the code for small requests only after thousands of them. */
  private static final int WARM_UP_SECONDS = 30;

  /** Each live relay runs this long before the discarded first pair. */
  private static final int LIVE_WARM_UP_SECONDS = 20;

  /** Exactly-once has servers of its own, which no other connector warms up. */
  private static final int WARM_UP_CONNECTORS = 4;

  /** Their rates differ by less than a single drain varies. */
  private static final List<Contender> CLOSE_RIVALS =
      List.of(Contender.OURS, Contender.ONE_TABLE, Contender.DEBEZIUM, Contender.EXACTLY_ONCE);

  private final Contenders contenders;
  private final int backlog;
  private final int busyPerSecond;
  private final int seconds;
  private final int closeDrains;
  private final Scope scope;
  private final LiveSlices live;

  /** One live run measures both sides. These are the values that were not yet requested. */
  private final Map<Side, Map<String, Double>> pendingLive = new EnumMap<>(Side.class);

  /** What a run measures. */
  public enum Scope {
    /** Drains and latency against the bare loop. */
    ALL,
    /** Latency and the database's CPU time against Debezium, and the one-table setup's drain. */
    LIVE
  }

  /**
   * Prepares the benchmark. The servers start with the first run.
   *
   * @param root root folder of the repository, with the plugin archive built
   * @param backlog events to drain in each run
   * @param quick lowers the rate, so that a busy machine can keep it
   * @param progress gets a line per step
   */
  public PipelineBenchmark(
      Path root, int backlog, boolean quick, Scope scope, PrintStream progress) {
    this.scope = scope;
    this.busyPerSecond = quick ? BUSY_PER_SECOND / 20 : BUSY_PER_SECOND;
    this.contenders = new Contenders(root, Map.of(), progress);
    this.seconds = quick ? 3 : SECONDS;
    this.closeDrains = quick ? 1 : 3;
    this.backlog = backlog;
    this.live = new LiveSlices(contenders, busyPerSecond, seconds);
  }

  @Override
  public List<Line> report() {
    return switch (scope) {
      case ALL -> PipelineLines.all();
      case LIVE -> PipelineLines.live();
    };
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    if (scope == Scope.LIVE) {
      values.putAll(live(side, round));
    }
    for (Contender contender : contendersOf(side)) {
      int connectors = round == 0 && contender == Contender.EXACTLY_ONCE ? WARM_UP_CONNECTORS : 1;
      for (int i = 0; i < connectors; i++) {
        values.putAll(contenders.measure(contender, relay -> measure(contender, relay, round)));
      }
    }
    return values;
  }

  private Map<String, Double> live(Side side, int round) throws Exception {
    if (!pendingLive.containsKey(side)) {
      int cold = Math.min(backlog, LIVE_WARM_UP_SECONDS * busyPerSecond);
      pendingLive.putAll(live.measure(round == 0 ? cold : 0));
    }
    return Objects.requireNonNull(pendingLive.remove(side));
  }

  private List<Contender> contendersOf(Side side) {
    return switch (scope) {
      case ALL -> PipelineLines.contenders(side);
      case LIVE -> List.of(side == Side.OURS ? Contender.ONE_TABLE : Contender.DEBEZIUM);
    };
  }

  private Map<String, Double> measure(Contender contender, RunningRelay relay, int round)
      throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    if (scope == Scope.ALL && List.of(Contender.OURS, Contender.BARE).contains(contender)) {
      busyRate(contender, relay, round, values);
      if (round > 0) {
        quietRate(contender, relay, values);
      }
    }
    for (int i = 0; round == 0 && i < warmUpBacklogs(); i++) {
      relay.drainThroughput(backlog); // as in the counted rounds, each restarts the connector
    }
    Contenders.Drain drain = medianDrain(contender, relay);
    values.put(
        contender.key(PipelineLines.DRAIN), drain.times().rateUntil(drain.times().deleted()));
    drain
        .cpuMicros()
        .forEach((group, micros) -> values.put(PipelineLines.cpuKey(contender, group), micros));
    return values;
  }

  private Contenders.Drain medianDrain(Contender contender, RunningRelay relay) throws Exception {
    int times = CLOSE_RIVALS.contains(contender) ? closeDrains : 1;
    List<Contenders.Drain> drains = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      drains.add(contenders.drain(contender, relay, Shape.BATCHED, backlog));
    }
    drains.sort(Comparator.comparingDouble(drain -> drain.times().rate()));
    return drains.get(times / 2);
  }

  /** Worker and broker each compile until they have relayed about two million events. */
  private int warmUpBacklogs() {
    return scope == Scope.ALL ? 1 : 3;
  }

  private void busyRate(
      Contender contender, RunningRelay relay, int round, Map<String, Double> values)
      throws Exception {
    relay.warmUp(
        Math.min(backlog, (round == 0 ? WARM_UP_SECONDS : 1) * busyPerSecond), busyPerSecond);
    if (round == 0) {
      return;
    }
    Latency busy =
        contenders.profiledLatency(contender, relay, seconds * busyPerSecond, busyPerSecond);
    values.put(contender.key(PipelineLines.P50), busy.percentileMillis(50));
    values.put(contender.key(PipelineLines.P99), busy.percentileMillis(99));
  }

  private void quietRate(Contender contender, RunningRelay relay, Map<String, Double> values)
      throws Exception {
    Latency quiet = relay.latency(seconds * QUIET_PER_SECOND, QUIET_PER_SECOND);
    values.put(contender.key(PipelineLines.QUIET_P50), quiet.percentileMillis(50));
    if (contender == Contender.OURS) {
      values.put(PipelineLines.IDLE_CPU, relay.idleCpuPercent());
    }
  }

  @Override
  public void close() {
    contenders.close();
  }
}
