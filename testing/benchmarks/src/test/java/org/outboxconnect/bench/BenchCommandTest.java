package org.outboxconnect.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;

/** What the command says before it starts anything. */
class BenchCommandTest {

  private final StringWriter err = new StringWriter();

  @Test
  void should_refuse_a_benchmark_that_does_not_exist() {
    assertThat(run("everything")).isEqualTo(2);
    assertThat(err.toString())
        .contains(
            "[everything]",
            "[pipeline, writer, smt, inbox, polling, embedded, outboxctl, recovery]");
  }

  @Test
  void should_refuse_no_events_and_no_pairs() {
    assertThat(run("pipeline", "--events", "0")).isEqualTo(2);
    assertThat(run("pipeline", "--pairs", "0")).isEqualTo(2);
    assertThat(err.toString()).contains("at least 1 for --events", "at least 1 for --pairs");
  }

  @Test
  void should_refuse_to_publish_a_partial_or_tuned_run() {
    assertThat(run("pipeline", "--update-docs", "--quick")).isEqualTo(2);
    assertThat(run("pipeline", "--update-docs", "--drain", "ours,bare")).isEqualTo(2);
    assertThat(run("pipeline", "--set", "max.batch.size=1")).isEqualTo(2);
    assertThat(err.toString()).contains("needs a complete run", "--set needs --drain");
  }

  @Test
  void should_refuse_two_parts_and_a_part_of_another_benchmark() {
    assertThat(run("pipeline", "--large", "--backlogs")).isEqualTo(2);
    assertThat(run("pipeline", "--loops")).isEqualTo(2);
    assertThat(run("polling", "--conditions")).isEqualTo(2);
    assertThat(run("pipeline", "--costs")).isEqualTo(2);
    assertThat(err.toString())
        .contains("[backlogs, large]", "--loops needs polling", "--conditions needs pipeline")
        .contains("--costs needs inbox");
  }

  @Test
  void should_show_in_the_script_the_options_that_it_has() throws Exception {
    Path benchmarks = Path.of(System.getProperty("outbox.root"), "testing/benchmarks");
    String usage = BenchCommand.commandLine().getUsageMessage(Ansi.OFF);
    Files.writeString(benchmarks.resolve("target/usage.txt"), usage);

    assertThat(Files.readString(benchmarks.resolve("usage.txt")))
        .as("text of --help. [Hint: cp testing/benchmarks/target/usage.txt testing/benchmarks/]")
        .isEqualTo(usage);
  }

  private int run(String... arguments) {
    CommandLine commandLine = BenchCommand.commandLine();
    return commandLine.setErr(new PrintWriter(err, true)).execute(arguments);
  }
}
