package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.postgres.PostgresServer;

/** One run of the packaged {@code outboxctl spill}. Closing it kills the process. */
public final class SpillCommand implements AutoCloseable {

  /** The outcome for a slot that the command has dropped. */
  public static final String DROPPED = "dropped";

  private final Path out = Files.createTempFile(Path.of("target"), "spill", ".json");
  private final Path err = Files.createTempFile(Path.of("target"), "spill", ".log");
  private final Process process;

  private SpillCommand(CdcPipeline pipeline, String login, String options) throws IOException {
    PostgresServer server = pipeline.stack().postgres();
    // A fault may have changed the connector's password.
    String password =
        login.equals(CdcPipeline.RELAY)
            ? Files.readString(pipeline.stack().secretsFolder().resolve("db-password"))
            : CdcPipeline.PASSWORD;
    String url =
        "postgres://%s:%s@%s:%d/%s"
            .formatted(login, password, server.host(), server.port(), CdcPipeline.DATABASE);
    String arguments = "spill --yes --output json --url %s %s".formatted(url, options).strip();
    ProcessBuilder builder = new ProcessBuilder(Tools.command(Tools.OUTBOXCTL, arguments));
    builder.environment().keySet().removeIf(name -> name.matches("PG.*|OUTBOXCTL_.*"));
    process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
  }

  /** Runs it with the connector's login, and returns its JSON. */
  public static JsonNode run(CdcPipeline pipeline, int exitCode, String options) throws Exception {
    try (SpillCommand command = new SpillCommand(pipeline, CdcPipeline.RELAY, options)) {
      return command.finish(exitCode);
    }
  }

  /**
   * Drops every slot, and repeats that as a schedule would: a connector that has just stalled may
   * confirm once more.
   */
  public static void spill(CdcPipeline pipeline, String login) throws Exception {
    long deadline = System.nanoTime() + GENEROUS.toNanos();
    JsonNode result;
    do {
      pipeline.run(
          "SELECT pg_switch_wal()", "CHECKPOINT"); // so that the slot retains a WAL segment
      try (SpillCommand command = new SpillCommand(pipeline, login, "--wait 1s")) {
        result = command.finish(0);
      }
    } while (outcomes(result).contains("catching_up") && System.nanoTime() < deadline);
    assertThat(outcomes(result)).as("%s", result).containsOnly(DROPPED);
  }

  /** The outcome for each slot. */
  public static List<String> outcomes(JsonNode result) {
    return result.path("slots").findValuesAsText("outcome");
  }

  /** Waits for the end, and returns the JSON. */
  private JsonNode finish(int exitCode) throws Exception {
    boolean ended = process.waitFor(2 * GENEROUS.toSeconds(), TimeUnit.SECONDS);
    assertThat(ended).as("the command has ended after:%n%s", text()).isTrue();
    assertThat(process.exitValue()).as("exit code after:%n%s", text()).isEqualTo(exitCode);
    return new ObjectMapper().readTree(out.toFile());
  }

  private String text() throws IOException {
    return Files.readString(out) + Files.readString(err);
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    Files.delete(out);
    Files.delete(err);
  }
}
