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
import org.outboxconnect.stack.process.Wait;

/** One run of the packaged {@code outboxctl spill}. Closing it kills the process. */
public final class SpillCommand implements AutoCloseable {

  private final Path out = Files.createTempFile(Path.of("target"), "spill", ".json");
  private final Path err = Files.createTempFile(Path.of("target"), "spill", ".log");
  private final Process process;

  SpillCommand(CdcPipeline pipeline, String login, String options) throws IOException {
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

  /** Starts it with the connector's login. */
  public static SpillCommand start(CdcPipeline pipeline, String options) throws IOException {
    return new SpillCommand(pipeline, CdcPipeline.RELAY, options);
  }

  /** Runs it to its end, and returns its JSON. */
  public static JsonNode run(CdcPipeline pipeline, int exitCode, String options) throws Exception {
    try (SpillCommand command = start(pipeline, options)) {
      return command.finish(exitCode);
    }
  }

  /** Spills every slot, which nobody may be reading, and returns the number of events. */
  public static long spill(CdcPipeline pipeline) throws Exception {
    JsonNode result = run(pipeline, 0, "");
    assertThat(outcomes(result)).as("%s", result).containsOnly("spilled");
    return events(result);
  }

  /** Repeats it as a schedule would: a connector that has just stalled may confirm once more. */
  public static long takeSlot(CdcPipeline pipeline, String login) throws Exception {
    long deadline = System.nanoTime() + GENEROUS.toNanos();
    JsonNode result;
    do {
      try (SpillCommand command = new SpillCommand(pipeline, login, "--wait 1s")) {
        result = command.finish(0);
      }
    } while (outcomes(result).contains("catching_up") && System.nanoTime() < deadline);
    assertThat(outcomes(result)).as("%s", result).containsOnly("spilled");
    return events(result);
  }

  /** The outcome for each slot. */
  public static List<String> outcomes(JsonNode result) {
    return result.path("slots").findValuesAsText("outcome");
  }

  /** The events of all slots. */
  public static long events(JsonNode result) {
    return result.path("slots").findValues("events").stream().mapToLong(JsonNode::asLong).sum();
  }

  /** Waits until the connector has sent and deleted all spilled rows. */
  public static void awaitDrained(CdcPipeline pipeline) {
    Wait.require(
        "the spilled rows to be deleted",
        GENEROUS,
        () -> pipeline.watch("SELECT 1 FROM outbox_held WHERE state = 'spilled'").isEmpty());
  }

  /** Waits for the end, and returns the JSON. */
  public JsonNode finish(int exitCode) throws Exception {
    boolean ended = process.waitFor(2 * GENEROUS.toSeconds(), TimeUnit.SECONDS);
    assertThat(ended).as("the command has ended after:%n%s", text()).isTrue();
    assertThat(process.exitValue()).as("exit code after:%n%s", text()).isEqualTo(exitCode);
    return new ObjectMapper().readTree(out.toFile());
  }

  boolean isAlive() {
    return process.isAlive();
  }

  String text() throws IOException {
    return Files.readString(out) + Files.readString(err);
  }

  /** Kills it, and returns when it is gone. */
  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public void close() throws IOException {
    kill();
    Files.delete(out);
    Files.delete(err);
  }
}
