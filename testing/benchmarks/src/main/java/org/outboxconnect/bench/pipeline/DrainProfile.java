package org.outboxconnect.bench.pipeline;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.bench.relay.DrainTimes;
import org.outboxconnect.bench.relay.Shape;

/** For tuning: drains only, with one line of CPU times for each. Round 0 is the warm-up. */
public final class DrainProfile {

  private DrainProfile() {}

  /**
   * Drains the relays in turn, and compares the first two. The settings are added to our
   * connectors.
   */
  public static void print(
      Path root,
      List<Contender> chosen,
      Map<String, String> settings,
      List<Shape> shapes,
      int backlog,
      int rounds)
      throws Exception {
    PrintStream progress = System.err;
    try (Contenders contenders = new Contenders(root, settings, progress)) {
      for (int round = 0; round <= rounds; round++) {
        for (Shape shape : shapes) {
          printRound(contenders, chosen, shape, backlog, round);
        }
      }
    }
  }

  private static void printRound(
      Contenders contenders, List<Contender> chosen, Shape shape, int backlog, int round)
      throws Exception {
    List<DrainTimes> times = new ArrayList<>();
    for (Contender contender : chosen) {
      Shape own = shape == Shape.LOST_SLOT && !contender.survivesLostSlot() ? Shape.SINGLE : shape;
      Contenders.Drain drain = contenders.drain(contender, own, backlog);
      print(round, contender, drain);
      times.add(drain.times());
    }
    if (times.size() > 1) {
      System.out.printf(
          Locale.ROOT,
          "PAIR  %d %s rate of %s / %s: %.2f to the end, %.2f until Kafka has the last event%n",
          round,
          shape,
          chosen.get(0).label(),
          chosen.get(1).label(),
          times.get(1).end() / times.get(0).end(),
          times.get(1).inKafka() / times.get(0).inKafka());
    }
  }

  private static void print(int round, Contender contender, Contenders.Drain drain) {
    DrainTimes times = drain.times();
    System.out.printf(
        Locale.ROOT,
        "DRAIN %d %-12s %6.0f events/s, seconds: first=%.2f in_kafka=%.2f deleted=%.2f end=%.2f, us/event:",
        round,
        contender.label(),
        times.rate(),
        times.first(),
        times.inKafka(),
        times.deleted(),
        times.end());
    drain
        .cpuMicros()
        .forEach((group, micros) -> System.out.printf(Locale.ROOT, " %s=%.1f", group, micros));
    System.out.println();
  }
}
