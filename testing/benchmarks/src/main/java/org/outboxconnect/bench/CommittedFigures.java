package org.outboxconnect.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.bench.pairing.Report;

/** The report of one complete earlier run, from which the manual takes its figures. */
final class CommittedFigures {

  private final Path file;
  private final String benchmark;

  CommittedFigures(Path folder, String benchmark) {
    this.file = folder.resolve(benchmark + ".txt");
    this.benchmark = benchmark;
  }

  /** Makes this report the committed run. */
  void replace(Report report, int pairs) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add(
        "# %s, ./bench.sh %s --pairs %d, one complete run on %d cores, Java %d"
            .formatted(
                LocalDate.now(ZoneOffset.UTC),
                benchmark.replaceFirst("_(mysql|mongodb)", " --store $1").replace("_", " --"),
                pairs,
                Runtime.getRuntime().availableProcessors(),
                Runtime.version().feature()));
    lines.addAll(report.lines());
    Files.write(file, lines);
  }
}
