package org.outboxconnect.bench.outboxctl;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.postgres.PostgresServer;

/** Runs {@code outboxctl.jar} against one database. */
public record PackagedJar(Path root, EmbeddedStack stack, String database, int heapMegabytes) {

  /** Requires success and an expected output. */
  public void run(String expected, String... arguments) throws IOException, InterruptedException {
    execute(0, expected, arguments);
  }

  /** Also accepts the exit code for findings. */
  public void runWithFindings(String expected, String... arguments)
      throws IOException, InterruptedException {
    execute(1, expected, arguments);
  }

  private void execute(int highestExitCode, String expected, String... arguments)
      throws IOException, InterruptedException {
    Path log = root.resolve("testing/benchmarks/target/outboxctl-%s.log".formatted(arguments[0]));
    Process process = command(arguments).redirectOutput(log.toFile()).start();
    if (process.waitFor() > highestExitCode || !Files.readString(log).contains(expected)) {
      throw new IOException("outboxctl did not report [%s]; see %s".formatted(expected, log));
    }
  }

  private ProcessBuilder command(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-Xmx%dm".formatted(heapMegabytes));
    if (arguments[0].equals("status")) {
      command.add("-XX:TieredStopAtLevel=1"); // as the launcher does
    }
    command.addAll(List.of("-jar", root + "/operations/target/outboxctl.jar"));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--bootstrap-server", stack.broker().bootstrapServers()));
    ProcessBuilder process = new ProcessBuilder(command).redirectErrorStream(true);
    process.environment().keySet().removeIf(key -> key.matches("PG.*|OUTBOXCTL_.*"));
    process.environment().put("OUTBOXCTL_URL", url(stack.postgres()));
    return process;
  }

  private String url(PostgresServer server) {
    return "postgres://%s:%s@%s:%d/%s"
        .formatted(server.user(), server.password(), server.host(), server.port(), database);
  }
}
