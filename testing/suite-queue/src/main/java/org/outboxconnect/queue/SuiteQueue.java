package org.outboxconnect.queue;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/** Runs every job that has not passed yet, a few at a time, and continues after failures. */
final class SuiteQueue {

  /** Each keeps its servers, also while {@link Admission} makes it wait. */
  private static final int WORKERS = Math.min(8, Runtime.getRuntime().availableProcessors() + 4);

  private static final Duration LIMIT = Duration.ofMinutes(20);

  private final Path folder;
  private final Duration limit;
  private final Report report;
  private final Admission admission = new Admission();

  SuiteQueue(Path folder, Duration limit, PrintStream out) {
    this.folder = folder;
    this.limit = limit;
    this.report = new Report(folder, out);
  }

  /**
   * Exits with 0 if every job passed. The working directory is the repository.
   *
   * @param args the folder that {@link SuiteRecorder} wrote to; the file of expected times; a
   *     regular expression that selects jobs by their IDs; then a name and a Bash command for each
   *     further job
   */
  public static void main(String[] args) throws Exception {
    Path root = Path.of("").toAbsolutePath();
    Path folder = root.resolve(args[0]);
    List<Suite> suites = new ArrayList<>(Suite.recorded(root, folder));
    if (suites.isEmpty()) {
      System.out.printf(
          "No integration tests are recorded in [%s]. [Hint: correct the build first]%n", folder);
      System.exit(1);
    }
    for (int name = 3; name < args.length; name += 2) {
      suites.add(Suite.ofCommand(root, args[name], args[name + 1]));
    }
    Pattern pattern = Pattern.compile(args[2]);
    suites.replaceAll(suite -> suite.matching(pattern));
    if (suites.stream().allMatch(suite -> suite.jobs().isEmpty())) {
      System.out.printf("No job matches [%s]. [Hint: [%s] lists the jobs]%n", pattern, args[1]);
      System.exit(1);
    }
    Runnable stopWorkers =
        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
    Runtime.getRuntime().addShutdownHook(new Thread(stopWorkers));
    Map<String, Double> times = Report.readTimes(Path.of(args[1]));
    System.exit(new SuiteQueue(folder, LIMIT, System.out).run(suites, times, WORKERS) ? 0 : 1);
  }

  /** Tells whether every job passed. */
  boolean run(List<Suite> suites, Map<String, Double> times, int workers)
      throws IOException, InterruptedException, ExecutionException {
    Set<String> passed = Report.readTimes(folder.resolve(Report.PASSED)).keySet();
    Schedule schedule = new Schedule(suites, times, passed, workers);
    ExecutorService threads = Executors.newFixedThreadPool(workers);
    try {
      Callable<Boolean> slot = () -> runSuites(schedule);
      for (Future<Boolean> finished : threads.invokeAll(Collections.nCopies(workers, slot))) {
        finished.get(); // throws what ended a slot early
      }
      return report.summarize();
    } finally {
      threads.shutdown();
    }
  }

  private boolean runSuites(Schedule schedule) throws IOException, InterruptedException {
    for (Optional<Suite> suite = schedule.join(); suite.isPresent(); suite = schedule.join()) {
      runJobs(schedule, suite.get());
    }
    return true;
  }

  private void runJobs(Schedule schedule, Suite suite) throws IOException, InterruptedException {
    try (Worker worker = new Worker(suite, limit)) {
      while (!worker.hasEnded()) {
        Optional<String> job = schedule.nextJob(suite);
        if (job.isEmpty()) {
          return;
        }
        admission.enter();
        try {
          report.add(worker.run(job.get(), folder.resolve("logs")));
        } finally {
          admission.leave();
        }
      }
    } finally {
      schedule.leave(suite);
    }
  }
}
