package org.outboxconnect.bench.embedded;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;

/** What the embedded benchmark reports, with the bars. */
final class EmbeddedLines {

  static final Figures EMBEDDED = figures(Side.OURS, "embedded");
  static final Figure CONNECT = rate(Side.OURS, "connect");
  static final Figure TENFOLD = rate(Side.OURS, "tenfold_in_128_mb");
  static final Figure BATCH_LOOP = rate(Side.STOCK, "batch_loop");
  static final Figure BEST_RIVAL = rate(Side.STOCK, "best_rival");
  static final Figure BEST_RIVAL_P50 = Figure.of(Side.STOCK, "best_rival_p50_ms", "ms");

  /** What is measured of our relay and of each library. */
  record Figures(Figure rate, Figure p50, Figure p99) {}

  private EmbeddedLines() {}

  static List<Line> all() {
    Figure ours = EMBEDDED.rate();
    List<Line> lines =
        new ArrayList<>(
            List.of(
                Ratio.of("embedded_vs_best_rival", ours, BEST_RIVAL, Better.HIGHER).withBar(5),
                Ratio.of("embedded_p50_vs_best_rival", EMBEDDED.p50(), BEST_RIVAL_P50, Better.LOWER)
                    .withBar(2.3),
                Ratio.of("embedded_vs_batch_loop", ours, BATCH_LOOP, Better.HIGHER),
                Ratio.of("embedded_vs_connect", ours, CONNECT, Better.HIGHER).withBar(1),
                ours,
                EMBEDDED.p50(),
                EMBEDDED.p99(),
                CONNECT,
                BATCH_LOOP,
                TENFOLD));
    for (Rival rival : Rival.values()) {
      Figures figures = of(rival);
      lines.addAll(List.of(figures.rate(), figures.p50(), figures.p99()));
    }
    lines.addAll(List.of(BEST_RIVAL, BEST_RIVAL_P50));
    return lines;
  }

  static Figures of(Rival rival) {
    return figures(Side.STOCK, rival.label());
  }

  private static Figures figures(Side side, String name) {
    return new Figures(
        rate(side, name),
        Figure.of(side, name + "_p50_ms", "ms"),
        Figure.of(side, name + "_p99_ms", "ms"));
  }

  private static Figure rate(Side side, String name) {
    return Figure.of(side, name + "_events_per_s", "events_per_s");
  }
}
