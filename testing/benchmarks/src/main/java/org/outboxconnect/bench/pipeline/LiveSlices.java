package org.outboxconnect.bench.pipeline;

import static org.outboxconnect.bench.pipeline.Contender.LIVE_DEBEZIUM;
import static org.outboxconnect.bench.pipeline.Contender.ONE_TABLE;
import static org.outboxconnect.bench.pipeline.Contender.OURS;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.Moment;
import org.outboxconnect.bench.relay.RunningRelay;

/**
 * Our two setups and Debezium at a steady rate. They take turns in short slices, because the
 * machine's speed drifts within minutes. The others are stopped meanwhile, or their walsenders
 * would decode the same WAL.
 */
final class LiveSlices {

  static final String P50 = "_live_p50_ms";
  static final String DATABASE_CPU = "_database_cpu_us";
  static final String WAL = "_wal_bytes";

  static final String IDLE_CPU = "idle_database_cpu_ms";
  static final String IDLE_WAL = "idle_wal_mb";
  static final String IDLE_TRANSACTION_IDS = "idle_transaction_ids";

  private static final int SLICES = 5;

  private final Contenders contenders;
  private final int perSecond;
  private final int seconds;
  private final int eventsPerSlice;

  /** Each side runs for so many seconds in all. */
  LiveSlices(Contenders contenders, int perSecond, int seconds) {
    this.contenders = contenders;
    this.perSecond = perSecond;
    this.seconds = seconds;
    this.eventsPerSlice = perSecond * seconds / SLICES;
  }

  /**
   * Measures one pair.
   *
   * @param warmUpEvents how many events each relay gets first, so that cold JVMs compile the code
   *     for small requests. They compile the code for restarts only during the slices, so the
   *     caller must discard such a pair.
   */
  Map<Side, Map<String, Double>> measure(int warmUpEvents) throws Exception {
    return contenders.measure(
        OURS,
        ours -> {
          try (LiveDatabase database = contenders.openDatabase(OURS)) {
            Map<String, Double> idle = idleCost(database);
            warmUpAndStop(ours, warmUpEvents);
            return contenders.measure(
                ONE_TABLE,
                oneTable -> {
                  warmUpAndStop(oneTable, warmUpEvents);
                  return contenders.measure(
                      LIVE_DEBEZIUM,
                      rival -> {
                        warmUpAndStop(rival, warmUpEvents);
                        return takeTurns(database, ours, oneTable, rival, idle);
                      });
                });
          }
        });
  }

  private void warmUpAndStop(RunningRelay relay, int events) throws Exception {
    if (events > 0) {
      relay.warmUp(events, perSecond);
    }
    relay.stop();
  }

  /** Measures what our connector costs while nothing is written, per second or hour. */
  private Map<String, Double> idleCost(LiveDatabase database) throws Exception {
    Moment.await(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds) / 4); // past its start
    LiveDatabase.Clock clock = database.startClock();
    Moment.await(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
    LiveDatabase.Cost cost = clock.stop();
    double perHour = 3600.0 / seconds;
    return Map.of(
        IDLE_CPU, cost.cpuMicros() / 1e3 / seconds,
        IDLE_WAL, cost.walBytes() * perHour / 1e6,
        IDLE_TRANSACTION_IDS, cost.transactionIds() * perHour);
  }

  private Map<Side, Map<String, Double>> takeTurns(
      LiveDatabase database,
      RunningRelay ours,
      RunningRelay oneTable,
      RunningRelay rival,
      Map<String, Double> idle)
      throws Exception {
    Turns ofOurs = new Turns(OURS, ours, database);
    Turns ofOneTable = new Turns(ONE_TABLE, oneTable, database);
    Turns ofRival = new Turns(LIVE_DEBEZIUM, rival, database);
    for (int slice = 0; slice < SLICES; slice++) {
      for (Turns turns : List.of(ofOurs, ofOneTable, ofRival)) {
        resume(turns.relay);
        turns.slice();
        turns.relay.stop();
      }
    }
    Map<String, Double> values = new LinkedHashMap<>(idle);
    values.putAll(ofOurs.values(OURS.label()));
    values.putAll(ofOneTable.values(ONE_TABLE.label()));
    return Map.of(Side.OURS, values, Side.STOCK, ofRival.values(LIVE_DEBEZIUM.label()));
  }

  private void resume(RunningRelay relay) throws Exception {
    relay.resume();
    relay.warmUp(perSecond, perSecond);
  }

  /** The slices of one relay. */
  private final class Turns {

    private final Contender contender;
    private final RunningRelay relay;
    private final LiveDatabase database;
    private final List<Double> medians = new ArrayList<>();
    private final List<Double> walBytes = new ArrayList<>();
    private double cpuMicros;

    Turns(Contender contender, RunningRelay relay, LiveDatabase database) {
      this.contender = contender;
      this.relay = relay;
      this.database = database;
    }

    /** Measures one slice. Its cost includes the deletes of its own rows, and of no others. */
    void slice() throws Exception {
      database.awaitDeletes();
      LiveDatabase.Clock clock = database.startClock();
      medians.add(
          contenders
              .profiledLatency(contender, relay, eventsPerSlice, perSecond)
              .percentileMillis(50));
      database.awaitDeletes();
      LiveDatabase.Cost cost = clock.stop();
      cpuMicros += cost.cpuMicros();
      walBytes.add((double) cost.walBytes() / eventsPerSlice);
    }

    Map<String, Double> values(String prefix) {
      return Map.of(
          prefix + P50, median(medians),
          prefix + DATABASE_CPU, cpuMicros / (SLICES * eventsPerSlice),
          prefix + WAL, median(walBytes));
    }

    private static double median(List<Double> values) {
      return values.stream().sorted().toList().get(values.size() / 2);
    }
  }
}
