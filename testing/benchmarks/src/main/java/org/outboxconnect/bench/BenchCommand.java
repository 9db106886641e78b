package org.outboxconnect.bench;

import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.embedded.EmbeddedBenchmark;
import org.outboxconnect.bench.inbox.InboxBenchmark;
import org.outboxconnect.bench.inbox.InboxCostBenchmark;
import org.outboxconnect.bench.outboxctl.FindBenchmark;
import org.outboxconnect.bench.outboxctl.OutboxctlBenchmark;
import org.outboxconnect.bench.page.BenchmarkPage;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.PairedRuns;
import org.outboxconnect.bench.pairing.Report;
import org.outboxconnect.bench.pairing.ResultsFile;
import org.outboxconnect.bench.pipeline.BacklogBenchmark;
import org.outboxconnect.bench.pipeline.Contender;
import org.outboxconnect.bench.pipeline.DrainProfile;
import org.outboxconnect.bench.pipeline.LargeBenchmark;
import org.outboxconnect.bench.pipeline.PipelineBenchmark;
import org.outboxconnect.bench.pipeline.ReleaseProfile;
import org.outboxconnect.bench.polling.MongoBenchmark;
import org.outboxconnect.bench.polling.MySqlBenchmark;
import org.outboxconnect.bench.polling.PollingBenchmark;
import org.outboxconnect.bench.recovery.RecoveryBenchmark;
import org.outboxconnect.bench.relay.Shape;
import org.outboxconnect.bench.smt.SmtBenchmark;
import org.outboxconnect.bench.writer.WriterBenchmark;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The command behind {@code bench.sh}. Exit 0 good, 1 a bar was missed with {@code --check}, 2
 * usage, 3 the environment.
 */
@Command(
    name = "bench.sh",
    exitCodeOnExecutionException = 3,
    sortOptions = false,
    usageHelpWidth = 90,
    description = {
      "Measures ours against the alternative, in pairs, and prints ratios with their spread:",
      "  RATIO <name> <median> <min> <max> <pairs>",
      "  FIGURE <name> <median> <min> <max> <runs> <unit>",
      "Everything else goes to stderr. Finished runs are kept below testing/benchmarks/target:",
      "an interrupted benchmark resumes where it stopped, as long as the code is the same.",
      ""
    },
    footer = {
      "",
      "Exit codes: 0 good, 1 a ratio is worse than --check allows, 2 usage, 3 environment."
    })
final class BenchCommand implements Callable<Integer> {

  private static final List<String> BUILT =
      List.of("pipeline", "writer", "smt", "inbox", "polling", "embedded", "outboxctl", "recovery");
  private static final int BACKLOG = 200_000;
  private static final Map<String, Integer> EVENTS =
      Map.ofEntries(
          Map.entry("polling", 100_000),
          Map.entry("embedded", 20_000),
          Map.entry("writer", 20_000),
          Map.entry("smt", 50_000),
          Map.entry("inbox", 100_000),
          Map.entry("inbox_costs", 50_000),
          Map.entry("outboxctl", 2_000_000),
          Map.entry("outboxctl_find", 10_000_000),
          Map.entry("recovery", 300_000));

  private static final Map<String, Integer> PAIRS =
      Map.of("pipeline_conditions", 3, "pipeline_large", 3, "outboxctl", 3, "recovery", 3);

  /** Of JMH, with 20,000 records each. */
  private static final int ITERATIONS = 50;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "BENCHMARK",
      description = {
        "pipeline: drain of a backlog, latency at 500 and 5 events/s and CPU, against a"
            + " bare loop. Drain ratios: the higher, the better; latency ratios:"
            + " the lower, the better.",
        "writer: a transaction with one call of the writer, against hand-written statements"
            + " and a plain insert of the same arrays. A ratio a_vs_b_n is the time of a divided"
            + " by the time of b, with n events in a call: the lower, the better.",
        "smt: our transformations, time of the chain divided by that of EventRouter alone (JMH),"
            + " bytes that it allocates, and its share of the CPU time of a worker's task thread:"
            + " the lower, the better.",
        "inbox: backlogs that InboxConsumer applies with a record handler, beside a failing"
            + " partition, with parallel keys, from 100 partitions and after a takeover.",
        "polling: a backlog that the polling relay drains, against a loop that sends"
            + " row by row, and against the default CDC: the higher, the"
            + " better. The same drain while 100000 events, or as many as the backlog has if it is"
            + " smaller, are held behind a parked one. Latency at 500 events/s with NOTIFY and without, queries of an idle relay,"
            + " and the commit rate with NOTIFY for 1, 8 and 32 writers.",
        "embedded: a backlog that the embedded relay drains, against the polling connector, a"
            + " batch loop, Namastack, gruelbox and Spring Modulith: the higher, the better. Latency"
            + " at 200 events/s against the same libraries: the lower, the better. Also ten times the backlog with a heap of 128 MB.",
        "outboxctl: seconds for an audit with a heap of 256 MB, and events per second of a replay"
            + " through each relay, by the packaged jar.",
        "recovery: the drain from the table after a lost slot, and of held events, of ten times the backlog against the normal one: the higher, the better. Also the longest time of outboxctl status."
      })
  private String name = "";

  @Option(
      names = "--store",
      paramLabel = "STORE",
      description =
          "polling: mysql measures the embedded relay against a batch loop and after a million published rows, and the writer against a plain INSERT. mongodb measures it against a batch loop, and its latency. They need mysqld or mongod on the PATH.")
  private @Nullable String store;

  @Option(
      names = "--quick",
      description = "Few events and one pair: a smoke test, not a measurement.")
  private boolean quick;

  @Option(
      names = "--events",
      paramLabel = "N",
      description =
          "Events of a backlog, default 200000 (smt and --costs: 50000, inbox and polling: 100000, embedded: 20000, outboxctl:"
              + " 2000000, of which up to 100000 are replayed; recovery: 300000); writer: of a series with"
              + " ten in a call, default 20000, the other series make as many calls. JMH has its own"
              + " number.")
  private @Nullable Integer eventsOption;

  @Option(
      names = "--pairs",
      paramLabel = "N",
      description = "Counted pairs; default 5 (--conditions, --large, outboxctl and recovery: 3).")
  private @Nullable Integer pairsOption;

  @Option(
      names = "--check",
      description =
          "Exit 1 if a median ratio is worse than its limit, which leaves room for noise.")
  private boolean check;

  @Option(
      names = "--update-docs",
      description =
          "Store this run in testing/benchmarks/figures, and generate the tables and the chart"
              + " of docs/benchmarks.md from it.")
  private boolean updateDocs;

  @Option(
      names = "--backlogs",
      description =
          "pipeline: instead, the drains against tuned Debezium: single events, also after a lost slot, 100 events in each transaction, and structured payloads.")
  private boolean backlogs;

  @Option(
      names = "--conditions",
      description =
          "pipeline: instead, the drains against tuned Debezium with a round trip of 2 ms to the database, with retained rows, and with payloads of 100 kB.")
  private boolean conditions;

  @Option(
      names = "--large",
      description =
          "pipeline: instead, ten times the backlog, and a backlog beside a million held aggregates, against the normal one, all in a heap of 256 MB.")
  private boolean large;

  @Option(
      names = "--loops",
      description =
          "polling: instead, the drain against a batch loop, on our table and on an ordinary one.")
  private boolean loops;

  @Option(
      names = "--costs",
      description =
          "inbox: instead, the time of InboxConsumer with a batch handler and of an @Idempotent listener, divided by the time without an inbox or with a hand-written one: the lower, the better.")
  private boolean costs;

  @Option(
      names = "--find",
      description =
          "outboxctl: instead, seconds for find in a topic of 10000000 records over seven days, with a heap of 64 MB.")
  private boolean find;

  @Option(
      names = "--live",
      description =
          "pipeline: instead, latency and the database's CPU time against Debezium, at 500 events/s, and the drain of the one-table setup.")
  private boolean live;

  @Option(
      names = "--released",
      description = "With --live: only compare the full installation with the newest release.")
  private boolean released;

  @Option(
      names = "--drain",
      split = ",",
      paramLabel = "SIDE",
      description =
          "pipeline, for tuning: only drain these sides, --pairs times after a warm-up, and"
              + " print their times, CPU time per event by thread group, and the ratio of the first two. Sides: ours, debezium, bare,"
              + " exactly_once, plain_path, and released (the last release, from scripts/build-baseline.sh).")
  private List<Contender> drains = new ArrayList<>();

  @Option(
      names = "--shape",
      split = ",",
      paramLabel = "SHAPE",
      description =
          "With --drain: single (one event and one business row in each transaction, the default), batched (100 events in each), lost_slot (single, after our slot was dropped), structured, or those of --conditions: distant, retained and large_payload.")
  private List<Shape> shapes = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "With --drain: a further setting for our connectors.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this text.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean help;

  private int events;
  private int pairs;
  private final Path root = Path.of(System.getProperty("outbox.root", "."));

  public static void main(String[] args) {
    System.exit(commandLine().execute(args));
  }

  static CommandLine commandLine() {
    return new CommandLine(new BenchCommand())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler((failure, commandLine, parsed) -> {
          commandLine.getErr().println("The benchmark could not finish: " + failure);
          return commandLine.getCommandSpec().exitCodeOnExecutionException();
        });
  }

  @Override
  public Integer call() throws Exception {
    pairs = pairsOption != null ? pairsOption : PAIRS.getOrDefault(name + suffix("_"), 5);
    requireValidOptions();
    requireValidCombination();
    int usual = EVENTS.getOrDefault(name + suffix("_"), EVENTS.getOrDefault(name, BACKLOG));
    events = eventsOption == null ? usual : eventsOption;
    name = store == null ? name : name + "_" + store;
    return run();
  }

  private int run() throws Exception {
    CommittedFigures committed =
        new CommittedFigures(root.resolve("testing/benchmarks/figures"), name + suffix("_"));
    if (quick) {
      events = Math.min(events, 2_000);
      pairs = 1;
      System.out.println("QUICK");
    }
    if (released) {
      ReleaseProfile.print(root, pairs);
      return 0;
    } else if (!drains.isEmpty()) {
      DrainProfile.print(
          root, drains, settings, shapes.isEmpty() ? List.of(Shape.SINGLE) : shapes, events, pairs);
      return 0;
    }
    Report report = measure();
    report.lines().forEach(System.out::println);
    if (updateDocs) {
      committed.replace(report, pairs);
      BenchmarkPage.update(root);
    }
    List<String> missed = check ? report.missedBars() : List.of();
    missed.forEach(System.err::println);
    return missed.isEmpty() ? 0 : 1;
  }

  private void requireValidOptions() {
    if (!BUILT.contains(name)) {
      throw new ParameterException(
          spec.commandLine(), "Unknown benchmark [%s]: expected one of %s".formatted(name, BUILT));
    }
    if (eventsOption != null && eventsOption < 1) {
      throw new ParameterException(
          spec.commandLine(), "Expected at least 1 for --events, found %d".formatted(eventsOption));
    }
    if (pairs < 1) {
      throw new ParameterException(
          spec.commandLine(), "Expected at least 1 for --pairs, found %d".formatted(pairs));
    }
  }

  private void requireValidCombination() {
    if (store != null && !(List.of("mysql", "mongodb").contains(store) && name.equals("polling"))) {
      throw new ParameterException(
          spec.commandLine(), "Expected polling --store mysql or mongodb, or no --store");
    }
    if (updateDocs && (quick || eventsOption != null)) {
      throw new ParameterException(
          spec.commandLine(), "--update-docs needs a complete run: leave out --quick and --events");
    }
    if (parts().size() > 1) {
      throw new ParameterException(
          spec.commandLine(), "Expected one part of a benchmark, found %s".formatted(parts()));
    }
    if (loops && (!name.equals("polling") || store != null)) {
      throw new ParameterException(spec.commandLine(), "--loops needs polling without --store");
    }
    if (find && !name.equals("outboxctl")) {
      throw new ParameterException(spec.commandLine(), "--find needs outboxctl");
    }
    if (costs && !name.equals("inbox")) {
      throw new ParameterException(spec.commandLine(), "--costs needs inbox");
    }
    if (!loops && !find && !costs && !parts().isEmpty() && !name.equals("pipeline")) {
      throw new ParameterException(
          spec.commandLine(), "--%s needs pipeline".formatted(parts().getFirst()));
    }
    if (released && (!live || check || updateDocs)) {
      throw new ParameterException(
          spec.commandLine(), "--released needs --live without --check and --update-docs");
    }
    if (drains.isEmpty()
        ? (!settings.isEmpty() || !shapes.isEmpty())
        : (!name.equals("pipeline") || check || updateDocs)) {
      throw new ParameterException(
          spec.commandLine(),
          "--shape or --set needs --drain, which needs pipeline without --check and --update-docs");
    }
  }

  private Report measure() throws Exception {
    PrintStream progress = System.err;
    String setup =
        "%s events=%d state=%s"
            .formatted(name, events, System.getProperty("outbox.state", "unknown"));
    Path file =
        root.resolve("testing/benchmarks/target/results")
            .resolve(name + suffix("-") + (quick ? "-quick" : "") + ".txt");
    if (quick) {
      Files.deleteIfExists(file); // such a run always measures
    }
    ResultsFile results = ResultsFile.open(file, setup);
    progress.printf("results: %s (remove it to start over)%n", file);
    try (Benchmark benchmark = benchmark(progress)) {
      new PairedRuns(benchmark, results, progress).run(pairs);
      return new Report(benchmark.report(), results.read());
    }
  }

  private Benchmark benchmark(PrintStream progress) throws Exception {
    return switch (name + suffix("_")) {
      case "writer" -> new WriterBenchmark(root, events);
      case "inbox" -> new InboxBenchmark(root, events, progress);
      case "inbox_costs" -> new InboxCostBenchmark(events, progress);
      case "polling" -> new PollingBenchmark(root, events, PollingBenchmark.Scope.ALL, progress);
      case "polling_loops" ->
          new PollingBenchmark(root, events, PollingBenchmark.Scope.LOOPS, progress);
      case "polling_mysql" -> new MySqlBenchmark(events);
      case "polling_mongodb" -> new MongoBenchmark(events);
      case "embedded" -> new EmbeddedBenchmark(root, events, progress);
      case "outboxctl" -> new OutboxctlBenchmark(root, events, progress);
      case "outboxctl_find" -> new FindBenchmark(root, events, progress);
      case "recovery" -> new RecoveryBenchmark(root, events, progress);
      case "smt" -> new SmtBenchmark(root, events, quick ? 3 : ITERATIONS, progress);
      case "pipeline_backlogs" -> BacklogBenchmark.backlogs(root, events, progress);
      case "pipeline_conditions" -> BacklogBenchmark.conditions(root, events, progress);
      case "pipeline_large" -> new LargeBenchmark(root, events, pairs, progress);
      case "pipeline_live" ->
          new PipelineBenchmark(root, events, quick, PipelineBenchmark.Scope.LIVE, progress);
      default -> new PipelineBenchmark(root, events, quick, PipelineBenchmark.Scope.ALL, progress);
    };
  }

  /** What a part of a benchmark adds to the names of its files. */
  private String suffix(String separator) {
    return parts().isEmpty() ? "" : separator + parts().getFirst();
  }

  /** Returns the given options that choose a part of a benchmark, without their dashes. */
  private List<String> parts() {
    return Map.of(
            "backlogs",
            backlogs,
            "conditions",
            conditions,
            "costs",
            costs,
            "find",
            find,
            "large",
            large,
            "live",
            live,
            "loops",
            loops)
        .entrySet()
        .stream()
        .filter(Map.Entry::getValue)
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }
}
