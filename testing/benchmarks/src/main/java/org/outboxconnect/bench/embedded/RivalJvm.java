package org.outboxconnect.bench.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.JavaCommand;

/** The process of one other library. It stays warm between runs, and idle. */
public final class RivalJvm implements AutoCloseable {

  private static final String MODULE = "testing/benchmarks/rivals";
  private static final int TIMEOUT_MINUTES = 10;

  private final Rival rival;
  private final Process process;
  private final PrintStream commands;
  private final AtomicLong requests = new AtomicLong();
  private final Map<String, CompletableFuture<Long>> pending = new ConcurrentHashMap<>();
  private volatile boolean ended;

  /**
   * Starts the process.
   *
   * @param classPath from {@link #build}
   */
  RivalJvm(Rival rival, List<String> classPath, EmbeddedStack stack) throws IOException {
    this.rival = rival;
    PostgresServer server = stack.postgres();
    // Spring Boot would start every library that is on the class path.
    String own =
        classPath.stream()
            .filter(entry -> !isOfAnotherLibrary(Path.of(entry)))
            .collect(Collectors.joining(File.pathSeparator));
    List<String> command =
        JavaCommand.of(own, "org.outboxconnect.rivals.RivalProcess")
            .fullSpeed(true)
            .heapMegabytes(1024)
            .arguments(
                rival.label(), server.user(), server.password(), stack.broker().bootstrapServers());
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    commands = new PrintStream(process.getOutputStream(), true, UTF_8);
    Thread reader = new Thread(this::readReplies, rival.label() + "-replies");
    reader.setDaemon(true);
    reader.start();
  }

  /** Compiles the module of the other libraries, and returns its class path. */
  public static List<String> build(Path root) throws IOException, InterruptedException {
    Path module = root.resolve(MODULE).toAbsolutePath();
    Process build =
        new ProcessBuilder("mvn", "-B", "-q", "-f", module.resolve("pom.xml").toString(), "compile")
            .directory(root.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(build.getInputStream().readAllBytes(), UTF_8);
    if (build.waitFor() != 0) {
      throw new IOException("Cannot build %s:%n%s".formatted(MODULE, output));
    }
    String jars = Files.readString(module.resolve("target/run.classpath")).strip();
    List<String> classPath = new ArrayList<>(List.of(module.resolve("target/classes").toString()));
    classPath.addAll(List.of(jars.split(File.pathSeparator, -1)));
    return classPath;
  }

  private boolean isOfAnotherLibrary(Path entry) {
    String file = entry.getFileName().toString();
    return Arrays.stream(Rival.values())
        .anyMatch(other -> other != rival && file.contains(other.label()));
  }

  /** Sends a command of {@code RivalProcess}, and returns the time at which it was done. */
  long ask(String command) throws Exception {
    String request = Long.toString(requests.incrementAndGet());
    CompletableFuture<Long> reply = new CompletableFuture<>();
    pending.put(request, reply);
    if (ended) {
      throw endOfProcess();
    }
    long sent = System.nanoTime();
    commands.println(request + " " + command);
    long done = reply.get(TIMEOUT_MINUTES, TimeUnit.MINUTES);
    // Java does not promise that processes share this clock, although they do on common systems.
    if (done - sent < 0 || System.nanoTime() - done < 0) {
      throw new IOException("The process of %s has another clock".formatted(rival.label()));
    }
    return done;
  }

  private void readReplies() {
    IOException end = endOfProcess();
    try (BufferedReader replies = process.inputReader(UTF_8)) {
      for (String line; (line = replies.readLine()) != null; ) {
        String[] words = line.split(" ", -1);
        CompletableFuture<Long> reply = pending.remove(words[0]);
        if (reply != null) {
          reply.complete(Long.parseLong(words[1]));
        }
      }
    } catch (IOException e) {
      end.addSuppressed(e);
    }
    ended = true;
    pending.values().forEach(reply -> reply.completeExceptionally(end));
  }

  private IOException endOfProcess() {
    return new IOException("The process of %s has ended".formatted(rival.label()));
  }

  @Override
  public void close() {
    process.destroy();
  }
}
