package org.outboxconnect.bench.pipeline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.bench.relay.RunningRelay;

/** Compares our latency and PostgreSQL's cost at a steady rate with those of the newest release. */
public final class ReleaseProfile {

  private static final int PER_SECOND = 500;
  private static final int WARM_UP_EVENTS = 40 * PER_SECOND;
  private static final int EVENTS = 5 * PER_SECOND;

  private static final int MANY_OUTBOXES = 50;

  private record Turn(double p50Millis, LiveDatabase.Cost cost) {}

  private ReleaseProfile() {}

  /** Each side has servers of its own, so the other one only idles during a turn. */
  public static void print(Path root, int pairs) throws Exception {
    PrintStream progress = System.err;
    try (Contenders contenders = new Contenders(root, Map.of(), progress)) {
      contenders.measure(
          Contender.OURS,
          ours ->
              contenders.measure(
                  Contender.RELEASED,
                  released -> {
                    for (int added : List.of(0, MANY_OUTBOXES - 1)) {
                      contenders.addIdleOutboxes(Contender.OURS, added);
                      contenders.addIdleOutboxes(Contender.RELEASED, added);
                      ours.warmUp(WARM_UP_EVENTS, PER_SECOND);
                      released.warmUp(WARM_UP_EVENTS, PER_SECOND);
                      for (int pair = 1; pair <= pairs; pair++) {
                        print(
                            pair,
                            1 + added,
                            turn(contenders, Contender.OURS, ours),
                            turn(contenders, Contender.RELEASED, released));
                      }
                    }
                    return pairs;
                  }));
    }
  }

  private static Turn turn(Contenders contenders, Contender contender, RunningRelay relay)
      throws Exception {
    try (LiveDatabase database = contenders.openDatabase(contender)) {
      database.awaitDeletes();
      LiveDatabase.Clock clock = database.startClock();
      double p50 =
          contenders.profiledLatency(contender, relay, EVENTS, PER_SECOND).percentileMillis(50);
      database.awaitDeletes();
      return new Turn(p50, clock.stop());
    }
  }

  private static void print(int pair, int outboxes, Turn ours, Turn released) {
    System.out.printf(
        Locale.ROOT,
        "PAIR  %d with %d outboxes, ours / released: p50 latency %.2f ms / %.2f ms, PostgreSQL's CPU time %.2f, WAL %.3f%n",
        pair,
        outboxes,
        ours.p50Millis,
        released.p50Millis,
        ours.cost.cpuMicros() / released.cost.cpuMicros(),
        (double) ours.cost.walBytes() / released.cost.walBytes());
  }
}
