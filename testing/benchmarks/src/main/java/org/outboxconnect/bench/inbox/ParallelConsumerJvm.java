package org.outboxconnect.bench.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.outboxconnect.bench.embedded.RivalJvm;
import org.outboxconnect.stack.process.JavaCommand;

/** The process of Confluent's Parallel Consumer. It stays warm between runs, and idle. */
final class ParallelConsumerJvm implements AutoCloseable {

  private static final String KAFKA_3 =
      "testing/benchmarks/rivals/target/kafka-3/kafka-clients.jar";

  private final Process process;
  private final PrintStream commands;
  private final BufferedReader replies;

  ParallelConsumerJvm(Path root, InboxServers servers) throws IOException, InterruptedException {
    String classPath =
        RivalJvm.build(root).stream()
            .map(jar ->
                jar.contains("kafka-clients")
                    ? root.resolve(KAFKA_3).toAbsolutePath().toString()
                    : jar)
            .collect(Collectors.joining(File.pathSeparator));
    List<String> command =
        JavaCommand.of(classPath, "org.outboxconnect.rivals.ParallelConsumerProcess")
            .fullSpeed(true)
            .heapMegabytes(1024)
            .arguments(servers.addresses());
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    commands = new PrintStream(process.getOutputStream(), true, UTF_8);
    replies = process.inputReader(UTF_8);
  }

  /** Applies the keyed backlog in a new group, and returns the events per second. */
  double drain(String group, int events, int threads) throws IOException {
    commands.println("%s %s %d %d".formatted(InboxServers.KEYED, group, events, threads));
    for (String line; (line = replies.readLine()) != null; ) {
      if (line.startsWith("nanos ")) {
        return events * 1e9 / Long.parseLong(line.substring("nanos ".length()));
      }
    }
    throw new IOException("The process of the Parallel Consumer has ended");
  }

  @Override
  public void close() {
    process.destroy();
  }
}
