package org.outboxconnect.it.monitor;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** The packaged monitor as a process of its own, to be asked over HTTP. */
final class MonitorProgram implements AutoCloseable {

  private static final Path JAR =
      CdcPipeline.root().resolve("replication-slot-monitor/target/replication-slot-monitor.jar");
  private static final Pattern NUMBER =
      Pattern.compile("^(\\w+):\\s+(\\d+)(?: kB)?$", Pattern.MULTILINE);
  private static final String JAVA = ProcessHandle.current().info().command().orElse("java");
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ChildProcess process;
  private final URI address;
  private final Path config;
  private final HttpClient client = HttpClient.newHttpClient();

  private MonitorProgram(ChildProcess process, URI address, Path config) {
    this.config = config;
    this.process = process;
    this.address = address;
  }

  /**
   * Starts it, and returns when it has polled once.
   *
   * @param settings YAML without {@code listen}
   */
  static MonitorProgram start(WorkFolder folder, String settings) throws IOException {
    return start(folder, JAR, settings);
  }

  /** The same with a copy of the jar, which may have a folder {@code lib} beside it. */
  static MonitorProgram start(WorkFolder folder, Path jar, String settings) throws IOException {
    MonitorProgram program = start(folder, jar, settings, List.of("-Xmx32m"));
    program.awaitFirstPoll();
    return program;
  }

  /**
   * Starts it and returns at once.
   *
   * @param flags of the JVM
   */
  static MonitorProgram start(WorkFolder folder, String settings, List<String> flags)
      throws IOException {
    return start(folder, JAR, settings, flags);
  }

  private static MonitorProgram start(
      WorkFolder folder, Path jar, String settings, List<String> flags) throws IOException {
    int port = FreePorts.next();
    Path config =
        Files.writeString(
            folder.folder("monitor").resolve("monitor-%d.yml".formatted(port)),
            "listen: 127.0.0.1:%d%n%s".formatted(port, settings));
    List<String> command = new ArrayList<>();
    command.add(JAVA);
    command.addAll(flags);
    command.addAll(List.of("-jar", jar.toString(), "run", "--config", config.toString()));
    return new MonitorProgram(
        ChildProcess.start("monitor", command, Map.of(), folder.path(), folder.log("monitor")),
        URI.create("http://127.0.0.1:%d/".formatted(port)),
        config);
  }

  private void awaitFirstPoll() {
    boolean polled =
        Wait.until(
            CdcPipeline.GENEROUS,
            () -> process.isAlive() && scrape().contains("outbox_slot_verdict{"));
    if (!polled) {
      String log = process.logTail(50);
      close();
      throw new AssertionError("The monitor has shown no slot; its log ends with:\n" + log);
    }
  }

  static Path jar() {
    return JAR;
  }

  /** Host and port. */
  String address() {
    return address.getAuthority();
  }

  /**
   * Runs {@code check} with the same settings; returns a line with its exit code, and its output.
   */
  String check() throws IOException, InterruptedException {
    Process check =
        new ProcessBuilder(JAVA, "-jar", JAR.toString(), "check", "--config", config.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return "exit %d\n%s".formatted(check.waitFor(), output);
  }

  long pid() {
    return process.pid();
  }

  /** What Linux says of the process, by name: sizes in KiB, and how many threads. */
  Map<String, Long> processStatus() throws IOException {
    String status = Files.readString(Path.of("/proc/%d/status".formatted(process.pid())));
    return NUMBER
        .matcher(status)
        .results()
        .collect(Collectors.toMap(line -> line.group(1), line -> Long.valueOf(line.group(2))));
  }

  /** The text format of all metrics. */
  String scrape() throws IOException {
    return get("/metrics");
  }

  String get(String path) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(address.resolve(path))
            .timeout(TIMEOUT)
            .header("Accept", "text/plain")
            .build();
    try {
      HttpResponse<String> answer = client.send(request, BodyHandlers.ofString());
      if (answer.statusCode() != 200) {
        throw new IOException("Expected status 200, found " + answer.statusCode());
      }
      return answer.body();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException(interrupted);
    }
  }

  @Override
  public void close() {
    process.close();
  }
}
