package org.outboxconnect.bench.pipeline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.RunningRelay;

/**
 * From commit to consumer: drain of a backlog, latency at a steady rate, and CPU. Our connectors
 * are one side of a pair; tuned Debezium and the bare loop are the other.
 */
public final class PipelineBenchmark implements Benchmark {

  private static final int BUSY_PER_SECOND = 500;
  private static final int QUIET_PER_SECOND = 5;
  private static final int SECONDS = 20;

  /** The JVMs compile the code for small requests only after thousands of them. */
  private static final int WARM_UP_SECONDS = 15;

  /** Writing one event per transaction is slow, so that backlog is this many times smaller. */
  private static final int SINGLE_EVENT_DIVISOR = 5;

  private static final int LARGE_BACKLOG_FACTOR = 10;
  private static final int LARGE_BACKLOG_ROUNDS = 3;

  private final Contenders contenders;
  private final int backlog;
  private final int busyPerSecond;
  private final int seconds;
  private final boolean heldOnly;

  /**
   * Prepares the benchmark. The servers start with the first run.
   *
   * @param root root folder of the repository, with the plugin archive built
   * @param backlog events to drain in each run
   * @param quick lowers the rate, so that a busy machine can keep it
   * @param heldOnly measures only the drains against Debezium and with held events
   * @param progress gets a line per step
   */
  public PipelineBenchmark(
      Path root, int backlog, boolean quick, boolean heldOnly, PrintStream progress) {
    this.heldOnly = heldOnly;
    this.busyPerSecond = quick ? BUSY_PER_SECOND / 20 : BUSY_PER_SECOND;
    this.contenders = new Contenders(root, Map.of(), progress);
    this.seconds = quick ? 3 : SECONDS;
    this.backlog = backlog;
  }

  @Override
  public List<Line> report() {
    return heldOnly ? PipelineLines.heldOnly() : PipelineLines.all();
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    List<Contender> all = PipelineLines.contenders(side);
    for (Contender contender : heldOnly ? all.subList(0, 1) : all) {
      values.putAll(contenders.measure(contender, relay -> measure(contender, relay, round)));
    }
    if (side == Side.OURS) {
      values.putAll(contenders.drainWithHeld(backlog));
    }
    return values;
  }

  private Map<String, Double> measure(Contender contender, RunningRelay relay, int round)
      throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    if (!heldOnly
        && List.of(Contender.OURS, Contender.DIRECT, Contender.BARE).contains(contender)) {
      steadyRates(contender, relay, round, values);
    }
    for (int i = 0; round == 0 && i < warmUpBacklogs(contender); i++) {
      relay.drainThroughput(backlog); // as in the counted rounds, each restarts the connector
    }
    Contenders.Drain drain = contenders.drain(contender, relay, backlog);
    values.put(contender.key(PipelineLines.DRAIN), drain.eventsPerSecond());
    drain
        .cpuMicros()
        .forEach((group, micros) -> values.put(PipelineLines.cpuKey(contender, group), micros));
    if (!heldOnly && contender == Contender.OURS) {
      int singleEvents = Math.max(2, backlog / SINGLE_EVENT_DIVISOR);
      values.put(
          contender.key(PipelineLines.SINGLE_EVENT_DRAIN),
          relay.singleEventDrainThroughput(singleEvents));
      if (round >= 1 && round <= LARGE_BACKLOG_ROUNDS) {
        values.put(
            contender.key(PipelineLines.LARGE_DRAIN),
            relay.drainThroughput(backlog * LARGE_BACKLOG_FACTOR));
      }
    }
    return values;
  }

  /** Worker and broker each compile until they have relayed about 1.5 million events. */
  private static int warmUpBacklogs(Contender contender) {
    return contender == Contender.EXACTLY_ONCE ? 9 : 3; // the others share their servers
  }

  private void steadyRates(
      Contender contender, RunningRelay relay, int round, Map<String, Double> values)
      throws Exception {
    relay.warmUp(
        Math.min(backlog, (round == 0 ? WARM_UP_SECONDS : 1) * busyPerSecond), busyPerSecond);
    if (round == 0) {
      return;
    }
    Latency busy = relay.latency(seconds * busyPerSecond, busyPerSecond);
    values.put(contender.key(PipelineLines.P50), busy.percentileMillis(50));
    values.put(contender.key(PipelineLines.P99), busy.percentileMillis(99));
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
