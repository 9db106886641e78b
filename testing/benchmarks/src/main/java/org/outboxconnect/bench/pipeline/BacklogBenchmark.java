package org.outboxconnect.bench.pipeline;

import static org.outboxconnect.bench.pipeline.Contender.DEBEZIUM;
import static org.outboxconnect.bench.pipeline.Contender.OURS;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.Shape;

/**
 * Our drains against those of tuned Debezium. Our side's run has both, so that compared drains
 * follow each other. Every second pair reverses their order.
 */
public final class BacklogBenchmark implements Benchmark {

  private static final String RATE = "events_per_s";

  private final Contenders contenders;
  private final int backlog;
  private final List<Turn> turns;
  private final List<Line> lines;

  private BacklogBenchmark(
      Path root, int backlog, PrintStream progress, List<Turn> turns, List<Line> lines) {
    this.contenders = new Contenders(root, Map.of(), progress);
    this.backlog = backlog;
    this.turns = turns;
    this.lines = new ArrayList<>(lines);
    turns.forEach(turn -> this.lines.add(turn.rate()));
  }

  /** Compares the kinds of transaction, and a lost slot. */
  public static BacklogBenchmark backlogs(Path root, int backlog, PrintStream progress) {
    Turn ours = new Turn(OURS, Shape.SINGLE);
    Turn rival = new Turn(DEBEZIUM, Shape.SINGLE);
    Turn lostSlot = new Turn(OURS, Shape.LOST_SLOT);
    List<Line> lines = new ArrayList<>();
    lines.add(versus("drain", Shape.SINGLE).withBar(1.8));
    lines.add(versus("arrival", ours.arrival(), rival.rate()));
    lines.add(versus("table_drain", lostSlot.rate(), rival.rate()).withBar(1.8));
    lines.add(versus("batched_drain", Shape.BATCHED).withBar(1.35));
    lines.add(versus("structured_drain", Shape.STRUCTURED).withBar(1.8));
    for (String group : List.of(CpuByGroup.WORKER, CpuByGroup.BROKER, CpuByGroup.POSTGRES)) {
      lines.addAll(List.of(ours.cpu(group), rival.cpu(group)));
    }
    lines.add(ours.arrival());
    List<Turn> turns = new ArrayList<>(List.of(ours, rival, lostSlot));
    turns.addAll(bothSides(Shape.BATCHED, Shape.STRUCTURED));
    return new BacklogBenchmark(root, backlog, progress, turns, lines);
  }

  /** Compares a distant database, retained rows and large payloads. */
  public static BacklogBenchmark conditions(Path root, int backlog, PrintStream progress) {
    return new BacklogBenchmark(
        root,
        backlog,
        progress,
        bothSides(Shape.DISTANT, Shape.RETAINED, Shape.LARGE_PAYLOAD),
        List.of(
            versus("distant_drain", Shape.DISTANT),
            versus("retained_drain", Shape.RETAINED),
            versus("large_payload_drain", Shape.LARGE_PAYLOAD)));
  }

  private static List<Turn> bothSides(Shape... shapes) {
    List<Turn> turns = new ArrayList<>();
    for (Shape shape : shapes) {
      turns.addAll(List.of(new Turn(OURS, shape), new Turn(DEBEZIUM, shape)));
    }
    return turns;
  }

  private static Ratio versus(String name, Shape shape) {
    return versus(name, new Turn(OURS, shape).rate(), new Turn(DEBEZIUM, shape).rate());
  }

  private static Ratio versus(String name, Figure ours, Figure rival) {
    return Ratio.of(name + "_vs_tuned_debezium", ours, rival, Ratio.Better.HIGHER);
  }

  @Override
  public List<Line> report() {
    return lines;
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    if (round == 0) {
      contenders.warmUp(side == Side.OURS ? OURS : DEBEZIUM, backlog);
    } else if (side == Side.OURS) {
      for (Turn turn : round % 2 == 1 ? turns : turns.reversed()) {
        Contenders.Drain drain = contenders.drain(turn.contender(), turn.shape(), backlog);
        values.put(turn.rate().key(), drain.times().rate());
        values.put(turn.arrival().key(), drain.times().rateUntil(drain.times().inKafka()));
        drain.cpuMicros().forEach((group, micros) -> values.put(turn.cpu(group).key(), micros));
      }
    }
    return values;
  }

  @Override
  public void close() {
    contenders.close();
  }

  /** One drain of a pair, and its figures. */
  private record Turn(Contender contender, Shape shape) {

    Figure rate() {
      return figure("drain", RATE);
    }

    Figure arrival() {
      return figure("arrival", RATE);
    }

    Figure cpu(String group) {
      return figure(group + "_cpu_us", "us_per_event");
    }

    private Figure figure(String value, String unit) {
      String name = shape.name().toLowerCase(Locale.ROOT) + "_" + value;
      return Figure.of(Side.OURS, contender.key(name), unit);
    }
  }
}
