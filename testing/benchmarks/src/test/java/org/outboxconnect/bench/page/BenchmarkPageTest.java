package org.outboxconnect.bench.page;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Report;
import org.outboxconnect.bench.pairing.ResultsFile;
import org.outboxconnect.bench.pairing.Side;

class BenchmarkPageTest {

  @Test
  void should_fill_in_results() {
    Report report =
        new Report(
            List.of(Figure.of(Side.OURS, "rate", "per_s"), Figure.of(Side.OURS, "p50", "ms")),
            List.of(
                new ResultsFile.Run(1, Side.OURS, Map.of("rate", 4000.0, "p50", 1.0)),
                new ResultsFile.Run(2, Side.OURS, Map.of("rate", 5000.0, "p50", 2.0))));
    List<String> stored = new ArrayList<>(List.of("# today"));
    stored.addAll(report.lines());
    String section = "Run: old\n| A | `rate` | 1 | 2 |\n| B | `p50` |\n| C | `gone` | 1 | |";

    assertThat(BenchmarkPage.fill(section, StoredRun.parse(stored)).lines())
        .containsExactly(
            "Run: today.",
            "| A | `rate` | 4,500 | 4,000 to 5,000 |",
            "| B | `p50` | 1.50 | 1.00 to 2.00 |",
            "| C | `gone` | not measured | |");
  }

  @Test
  void should_scale_the_bars_to_the_fastest_relay() {
    StoredRun run =
        StoredRun.parse(
            List.of(
                "# today",
                "FIGURE ours_single_drain 500 1 900 5 x",
                "FIGURE debezium_single_drain 1000 1 2000 5 x"));

    assertThat(DrainChart.svg(run))
        .containsSubsequence(
            "Outbox Connect", "width=\"170\"", "Debezium", "width=\"340\"", "1,000");
  }

  @Test
  void should_show_the_committed_runs() throws Exception {
    Path root = Path.of(System.getProperty("outbox.root"));
    if (Boolean.getBoolean("outbox.regenerate")) {
      BenchmarkPage.update(root);
    }

    BenchmarkPage.generate(root)
        .forEach((file, text) ->
            assertThat(file)
                .as("%s [Hint: run this test with -Doutbox.regenerate=true]", file)
                .content(UTF_8)
                .isEqualTo(text));
  }
}
