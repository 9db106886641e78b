package org.outboxconnect.bench.pipeline;

import static org.outboxconnect.bench.pipeline.Contender.BARE;
import static org.outboxconnect.bench.pipeline.Contender.DEBEZIUM;
import static org.outboxconnect.bench.pipeline.Contender.EXACTLY_ONCE;
import static org.outboxconnect.bench.pipeline.Contender.LIVE_DEBEZIUM;
import static org.outboxconnect.bench.pipeline.Contender.ONE_TABLE;
import static org.outboxconnect.bench.pipeline.Contender.OURS;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;

/** What the pipeline benchmark reports, with the targets, and the keys under which runs give it. */
final class PipelineLines {

  /** The rate with a hundred events in each transaction, until the rows are deleted. */
  static final String DRAIN = "drain";

  static final String P50 = "p50_ms";
  static final String P99 = "p99_ms";
  static final String QUIET_P50 = "quiet_p50_ms";
  static final String IDLE_CPU = "default_idle_cpu_percent";

  private static final String RATE = "events_per_s";

  private PipelineLines() {}

  /** The relays of one side of a pair, in the order in which they run. */
  static List<Contender> contenders(Side side) {
    return side == Side.OURS ? List.of(OURS, EXACTLY_ONCE) : List.of(BARE);
  }

  static String cpuKey(Contender contender, String group) {
    return contender.key(group + "_cpu_us");
  }

  static List<Line> all() {
    List<Line> lines = new ArrayList<>(comparisons());
    for (Contender contender : List.of(OURS, BARE, EXACTLY_ONCE)) {
      lines.add(drain(contender));
      lines.add(cpu(contender, CpuByGroup.WORKER));
    }
    for (String latency : List.of(P50, P99, QUIET_P50)) {
      lines.add(figure(OURS, latency, "ms"));
      lines.add(figure(BARE, latency, "ms"));
    }
    // Only exactly-once reads a backlog through the slot, as every connector does at a steady rate.
    for (String group : List.of("coordinator", "task", CpuByGroup.WALSENDER, CpuByGroup.BROKER)) {
      lines.add(cpu(EXACTLY_ONCE, group));
    }
    return lines.stream().distinct().toList();
  }

  /** What {@code --live} reports. */
  static List<Line> live() {
    String ours = OURS.label();
    String oneTable = ONE_TABLE.label();
    List<Line> lines =
        new ArrayList<>(
            List.of(
                liveRatio("live_database_cpu", ours, LiveSlices.DATABASE_CPU).withBar(1.6),
                liveRatio("live_one_table_database_cpu", oneTable, LiveSlices.DATABASE_CPU)
                    .withBar(1.3),
                liveRatio("live_wal", ours, LiveSlices.WAL).withBar(1.35),
                liveRatio("live_one_table_wal", oneTable, LiveSlices.WAL),
                liveRatio("live_p50", ours, LiveSlices.P50).withBar(1.5),
                liveRatio("live_one_table_p50", oneTable, LiveSlices.P50).withBar(1.5),
                faster("one_table_drain_vs_tuned_debezium", drain(ONE_TABLE), drain(DEBEZIUM))
                    .withBar(0.85),
                drain(ONE_TABLE),
                drain(DEBEZIUM)));
    for (String value : List.of(LiveSlices.DATABASE_CPU, LiveSlices.WAL, LiveSlices.P50)) {
      for (String prefix : List.of(ours, oneTable)) {
        lines.add(liveFigure(Side.OURS, prefix, value));
      }
      lines.add(liveFigure(Side.STOCK, LIVE_DEBEZIUM.label(), value));
    }
    lines.add(Figure.of(Side.OURS, LiveSlices.IDLE_CPU, "ms_per_s"));
    lines.add(Figure.of(Side.OURS, LiveSlices.IDLE_WAL, "mb_per_hour"));
    lines.add(Figure.of(Side.OURS, LiveSlices.IDLE_TRANSACTION_IDS, "per_hour"));
    return lines;
  }

  private static Ratio liveRatio(String name, String prefix, String value) {
    return Ratio.of(
        name + "_vs_debezium",
        liveFigure(Side.OURS, prefix, value),
        liveFigure(Side.STOCK, LIVE_DEBEZIUM.label(), value),
        Better.LOWER);
  }

  private static Figure liveFigure(Side side, String prefix, String value) {
    String unit =
        switch (value) {
          case LiveSlices.DATABASE_CPU -> "us_per_event";
          case LiveSlices.WAL -> "bytes_per_event";
          default -> "ms";
        };
    return Figure.of(side, prefix + value, unit);
  }

  private static List<Line> comparisons() {
    return List.of(
        faster("drain_vs_bare_loop", drain(OURS), drain(BARE)),
        latency("p99_vs_bare_loop", P99),
        latency("quiet_p50_vs_bare_loop", QUIET_P50).withBar(2.1),
        Figure.of(Side.OURS, IDLE_CPU, "percent"),
        faster("exactly_once_throughput", drain(EXACTLY_ONCE), drain(OURS)).withBar(0.7));
  }

  private static Ratio faster(String name, Figure dividend, Figure divisor) {
    return Ratio.of(name, dividend, divisor, Better.HIGHER);
  }

  private static Ratio latency(String name, String key) {
    return Ratio.of(name, figure(OURS, key, "ms"), figure(BARE, key, "ms"), Better.LOWER);
  }

  private static Figure drain(Contender contender) {
    return figure(contender, DRAIN, RATE);
  }

  private static Figure cpu(Contender contender, String group) {
    return Figure.of(side(contender), cpuKey(contender, group), "us_per_event");
  }

  private static Figure figure(Contender contender, String key, String unit) {
    return Figure.of(side(contender), contender.key(key), unit);
  }

  private static Side side(Contender contender) {
    return contender == ONE_TABLE || contenders(Side.OURS).contains(contender)
        ? Side.OURS
        : Side.STOCK;
  }
}
