package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;

/** The manual's table of what each role sees, generated from real samples. */
final class PrivilegeTable {

  private static final Path PAGE =
      Path.of(System.getProperty("outbox.root", "..")).resolve("docs/operations/monitoring.md");
  private static final String BEGIN = "<!-- begin: what each role sees, written by ProbesIT -->\n";
  private static final String END = "<!-- end: what each role sees -->";

  /**
   * A row.
   *
   * @param what is read
   * @param readings by which it is
   */
  private record Line(String what, Function<ServerSample, List<Reading<?>>> readings) {

    String cell(ServerSample sample) {
      return readings.apply(sample).stream().allMatch(each -> each.value().isPresent())
          ? "yes"
          : "no";
    }
  }

  private static final List<Line> LINES =
      List.of(
          new Line("slots, the server's LSN and role", sample -> List.of()),
          new Line(
              "server identity, settings and last checkpoint",
              sample ->
                  List.of(
                      sample.around().identity(),
                      sample.around().settings(),
                      sample.around().checkpoint())),
          new Line(
              "prepared transactions, decoding statistics, archiver",
              sample ->
                  List.of(
                      sample.around().prepared(),
                      sample.around().statistics(),
                      sample.around().archiver())),
          new Line(
              "publication and row counts of an outbox",
              sample -> List.of(outbox(sample).publication(), outbox(sample).statistics())),
          new Line(
              "a connector's state and last status update",
              sample -> List.of(slot(sample).sender())),
          new Line("open transactions", sample -> List.of(sample.around().writers())),
          new Line("size of the WAL directory", sample -> List.of(sample.around().walDirectory())),
          new Line("unpublished rows of an outbox", sample -> List.of(outbox(sample).waiting())));

  private PrivilegeTable() {}

  private static OutboxSample outbox(ServerSample sample) {
    return sample.outboxes().get(0);
  }

  private static SlotSample slot(ServerSample sample) {
    return sample.slot("outbox").orElseThrow();
  }

  /** Compares the page with what the three roles have seen, or writes it when asked to. */
  static void check(ServerSample plain, ServerSample reader, ServerSample monitor) {
    String table = table(List.of(plain, reader, monitor));
    try {
      String page = Files.readString(PAGE);
      if (Boolean.getBoolean("outbox.regenerate")) {
        Files.writeString(PAGE, page.replace(block(page), table));
      }
      assertThat(block(Files.readString(PAGE))).isEqualTo(table);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static String block(String page) {
    return page.substring(page.indexOf(BEGIN) + BEGIN.length(), page.indexOf(END));
  }

  private static String table(List<ServerSample> roles) {
    StringBuilder table =
        new StringBuilder(
            "| | any role with LOGIN | `pg_read_all_stats` | `pg_monitor` |\n|---|---|---|---|\n");
    for (Line line : LINES) {
      table.append("| %s".formatted(line.what()));
      roles.forEach(role -> table.append(" | %s".formatted(line.cell(role))));
      table.append(" |\n");
    }
    return table.toString();
  }
}
