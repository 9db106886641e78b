package org.outboxconnect.bench.page;

import java.util.List;
import org.outboxconnect.bench.pairing.Spread;

/** A bar chart of the pipeline benchmark's drain rates. */
final class DrainChart {

  private static final int LEFT = 280;
  private static final int LONGEST = 340;
  private static final int ROW = 32;
  private static final String OURS = "#1f6feb";
  private static final String OTHER = "#8c959f";
  private static final List<Bar> BARS =
      List.of(
          new Bar("Single events: Outbox Connect", "ours_single_drain", OURS),
          new Bar("Single events: the same, lost slot", "ours_lost_slot_drain", OURS),
          new Bar("Single events: tuned Debezium", "debezium_single_drain", OTHER),
          new Bar("100 per transaction: Outbox Connect", "ours_batched_drain", OURS),
          new Bar("100 per transaction: tuned Debezium", "debezium_batched_drain", OTHER));

  private DrainChart() {}

  static String svg(StoredRun run) {
    double fastest = BARS.stream().mapToDouble(bar -> bar.rate(run)).max().orElseThrow();
    StringBuilder svg =
        new StringBuilder(
            """
            <svg xmlns="http://www.w3.org/2000/svg" width="700" height="215" font-family="sans-serif" font-size="14">
            <rect width="700" height="215" fill="#fff"/>
            <text x="12" y="24" font-weight="bold">Draining a backlog: events per second, median</text>
            """);
    for (int i = 0; i < BARS.size(); i++) {
      Bar bar = BARS.get(i);
      double rate = bar.rate(run);
      long width = rate == 0 ? 0 : Math.round(LONGEST * rate / fastest);
      int top = 42 + i * ROW;
      svg.append(text(12, top, bar.label()));
      svg.append(
          "<rect x=\"%s\" y=\"%s\" width=\"%s\" height=\"22\" fill=\"%s\"/>\n"
              .formatted(LEFT, top, width, bar.colour()));
      svg.append(text(LEFT + width + 8, top, rate == 0 ? "not measured" : StoredRun.number(rate)));
    }
    return svg.append("</svg>\n").toString();
  }

  private static String text(long left, int top, String text) {
    return "<text x=\"%s\" y=\"%s\">%s</text>\n".formatted(left, top + 16, text);
  }

  private record Bar(String label, String figure, String colour) {

    double rate(StoredRun run) {
      Spread result = run.results().get(figure);
      return result == null ? 0 : result.median();
    }
  }
}
