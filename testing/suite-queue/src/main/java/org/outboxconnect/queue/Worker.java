package org.outboxconnect.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A process that runs jobs of one suite, one after another, so that they share its servers. It
 * reads a job's name from standard input, and ends the job's output with a verdict. A job without a
 * verdict has failed, whatever the exit code.
 */
final class Worker implements AutoCloseable {

  static final String CASE = "[queue] case ";
  static final String PASSED = "[queue] job passed";
  static final String FAILED = "[queue] job failed";

  private final Suite suite;
  private final Duration limit;
  private final Process process;
  private final PrintWriter input;
  private final BufferedReader output;
  private boolean hasEnded;

  /**
   * Starts the process.
   *
   * @param limit for each job, and for the process to exit; it is killed after that
   */
  Worker(Suite suite, Duration limit) throws IOException {
    this.suite = suite;
    this.limit = limit;
    this.process =
        new ProcessBuilder(suite.command())
            .directory(suite.directory().toFile())
            .redirectErrorStream(true)
            .start();
    this.input = new PrintWriter(process.outputWriter(UTF_8), true);
    this.output = process.inputReader(UTF_8);
  }

  boolean hasEnded() {
    return hasEnded;
  }

  /** Runs a job, and writes its output to a file below {@code logs}. */
  Result run(String job, Path logs) throws IOException {
    long start = System.nanoTime();
    Path file = logs.resolve(suite.idOf(job) + ".txt");
    Files.createDirectories(file.getParent());
    List<String> cases = new ArrayList<>();
    CompletableFuture<Boolean> timedOut = killAfterLimit();
    input.println(job);
    try (PrintWriter log = new PrintWriter(Files.newBufferedWriter(file), true)) {
      boolean hasPassed = awaitVerdict(log, cases);
      if (!timedOut.complete(false)) {
        hasEnded = true;
        log.println("Killed after %d s".formatted(limit.toSeconds()));
      } else if (hasEnded) {
        log.println("The process ended before the job had passed");
      }
      Duration time = Duration.ofNanos(System.nanoTime() - start);
      return new Result(suite.idOf(job), hasPassed, time, cases, file);
    }
  }

  private boolean awaitVerdict(PrintWriter log, List<String> cases) throws IOException {
    // A marker may follow a test's unfinished line.
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      log.println(line);
      if (line.contains(CASE)) {
        cases.add(line.substring(line.indexOf(CASE) + CASE.length()));
      } else if (line.contains(PASSED) || line.contains(FAILED)) {
        return line.contains(PASSED);
      }
    }
    hasEnded = true;
    return false;
  }

  private CompletableFuture<Boolean> killAfterLimit() {
    CompletableFuture<Boolean> timedOut = new CompletableFuture<>();
    CompletableFuture.delayedExecutor(limit.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> {
          if (timedOut.complete(true)) {
            List<ProcessHandle> descendants = process.descendants().toList();
            process.toHandle().destroyForcibly();
            descendants.forEach(ProcessHandle::destroyForcibly);
          }
        });
    return timedOut;
  }

  /** Returns when the process has exited, so that its servers no longer use the machine. */
  @Override
  public void close() throws IOException {
    CompletableFuture<Boolean> timedOut = killAfterLimit();
    input.close();
    output.transferTo(Writer.nullWriter());
    process.onExit().join();
    timedOut.complete(false);
  }
}
