package org.outboxconnect.bench.outboxctl;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.postgres.PostgresServer;

/** Runs {@code outboxctl.jar} against one database. */
public record PackagedJar(Path root, EmbeddedStack stack, String database, int heapMegabytes) {

  private static final Pattern PEAK = Pattern.compile("VmHWM:\\s*(\\d+) kB");

  /** From the start of the JVM to its end. */
  public record Cost(double seconds, double peakMegabytes) {}

  /** Requires success and an expected output. */
  public Cost run(String expected, String... arguments) throws IOException, InterruptedException {
    return execute(0, expected, arguments);
  }

  /** Also accepts the exit code for findings. */
  public Cost runWithFindings(String expected, String... arguments)
      throws IOException, InterruptedException {
    return execute(1, expected, arguments);
  }

  private Cost execute(int highestExitCode, String expected, String... arguments)
      throws IOException, InterruptedException {
    Path log = root.resolve("testing/benchmarks/target/outboxctl-%s.log".formatted(arguments[0]));
    long start = System.nanoTime();
    Process process = command(arguments).redirectOutput(log.toFile()).start();
    double peak = 0;
    do {
      peak = Math.max(peak, peakMegabytes(process));
    } while (!process.waitFor(50, TimeUnit.MILLISECONDS));
    double seconds = (System.nanoTime() - start) / 1e9;
    if (process.exitValue() > highestExitCode || !Files.readString(log).contains(expected)) {
      throw new IOException("outboxctl did not report [%s]; see %s".formatted(expected, log));
    }
    return new Cost(seconds, peak);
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

  /** The largest resident size so far, or 0 once the process has ended. */
  private static double peakMegabytes(Process process) {
    try {
      Matcher peak = PEAK.matcher(Files.readString(Path.of("/proc/" + process.pid(), "status")));
      return peak.find() ? Long.parseLong(peak.group(1)) / 1024.0 : 0;
    } catch (IOException ended) {
      return 0;
    }
  }
}
