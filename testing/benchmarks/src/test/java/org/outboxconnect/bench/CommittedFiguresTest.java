package org.outboxconnect.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Report;
import org.outboxconnect.bench.pairing.ResultsFile;
import org.outboxconnect.bench.pairing.Side;

class CommittedFiguresTest {

  @TempDir private Path folder;

  @Test
  void should_store_a_run() throws Exception {
    Figure lost = Figure.of(Side.OURS, "lost", "events");
    Report report =
        new Report(List.of(lost), List.of(new ResultsFile.Run(1, Side.OURS, Map.of("lost", 7.0))));

    new CommittedFigures(folder, "pipeline").replace(report, 1);

    assertThat(Files.readAllLines(folder.resolve("pipeline.txt")))
        .endsWith("FIGURE lost 7.000 7.000 7.000 1 events");
  }

  @Test
  void should_name_only_what_is_worse_than_its_limit() {
    Figure ours = new Figure("ours", Side.OURS, "time", "us");
    Figure stock = new Figure("stock", Side.STOCK, "time", "us");
    Report report =
        new Report(
            List.of(
                Ratio.of("met", ours, stock, Ratio.Better.LOWER).withBar(1.5),
                Ratio.of("cost", ours, stock, Ratio.Better.LOWER).withBar(1.4),
                Ratio.of("rate", ours, stock, Ratio.Better.HIGHER).withBar(2),
                ours,
                stock),
            List.of(
                new ResultsFile.Run(1, Side.OURS, Map.of("time", 3.0)),
                new ResultsFile.Run(1, Side.STOCK, Map.of("time", 2.0))));

    assertThat(report.missedBars())
        .extracting(sentence -> sentence.split(":", -1)[0])
        .containsExactly("cost", "rate");
  }
}
