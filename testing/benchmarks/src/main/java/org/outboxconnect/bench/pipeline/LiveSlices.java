package org.outboxconnect.bench.pipeline;

import static org.outboxconnect.bench.pipeline.Contender.LIVE_DEBEZIUM;
import static org.outboxconnect.bench.pipeline.Contender.OURS;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.RunningRelay;

/**
 * Our connector and Debezium at a steady rate. They take turns in short slices, because the
 * machine's speed drifts within minutes. The other one is stopped meanwhile, or its walsender would
 * decode the same WAL.
 */
final class LiveSlices {

  static final String P50 = "live_p50_ms";
  static final String DATABASE_CPU = "database_cpu_us";

  private static final int SLICES = 5;

  private final Contenders contenders;
  private final int perSecond;
  private final int eventsPerSlice;
  private final PrintStream progress;

  /** Each side runs for so many seconds in all. */
  LiveSlices(Contenders contenders, int perSecond, int seconds, PrintStream progress) {
    this.contenders = contenders;
    this.perSecond = perSecond;
    this.eventsPerSlice = perSecond * seconds / SLICES;
    this.progress = progress;
  }

  /** Measures one pair. */
  Map<Side, Map<String, Double>> measure() throws Exception {
    return withBoth(
        (ours, rival) -> {
          for (int slice = 0; slice < SLICES; slice++) {
            ours.slice();
            rival.slice();
          }
          return Map.of(Side.OURS, ours.values(), Side.STOCK, rival.values());
        });
  }

  /** Lets the JVMs compile the code for small requests, which takes thousands of them. */
  Map<Side, Map<String, Double>> warmUp(int events) throws Exception {
    return withBoth(
        (ours, rival) -> {
          ours.warmUp(events);
          rival.warmUp(events);
          return Map.of(Side.OURS, Map.of(), Side.STOCK, Map.of());
        });
  }

  private interface Work {
    Map<Side, Map<String, Double>> with(Turns ours, Turns rival) throws Exception;
  }

  private Map<Side, Map<String, Double>> withBoth(Work work) throws Exception {
    return contenders.measure(
        OURS,
        ours -> {
          ours.stop();
          return contenders.measure(
              LIVE_DEBEZIUM,
              rival -> {
                rival.stop();
                return work.with(new Turns(OURS, ours), new Turns(LIVE_DEBEZIUM, rival));
              });
        });
  }

  /** The slices of one relay, which is stopped between them. */
  private final class Turns {

    private final Contender contender;
    private final RunningRelay relay;
    private final List<Double> medians = new ArrayList<>();
    private double cpuMicros;

    Turns(Contender contender, RunningRelay relay) {
      this.contender = contender;
      this.relay = relay;
    }

    void warmUp(int events) throws Exception {
      relay.resume();
      relay.warmUp(events, perSecond);
      relay.stop();
    }

    void slice() throws Exception {
      relay.resume();
      relay.warmUp(perSecond, perSecond);
      DatabaseCpu cpu = contenders.startDatabaseClock(contender);
      medians.add(relay.latency(eventsPerSlice, perSecond).percentileMillis(50));
      cpuMicros += cpu.micros();
      relay.stop();
    }

    Map<String, Double> values() {
      progress.printf(
          "%s: p50 of each slice in ms: %s%n",
          contender.label(),
          medians.stream().map(millis -> String.format(Locale.ROOT, "%.2f", millis)).toList());
      return Map.of(
          contender.key(P50),
          medians.stream().sorted().toList().get(SLICES / 2),
          contender.key(DATABASE_CPU),
          cpuMicros / (SLICES * eventsPerSlice));
    }
  }
}
