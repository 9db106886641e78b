package org.outboxconnect.bench.pipeline;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.bare.BareLoopProcess;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.bench.relay.ConnectorControl;
import org.outboxconnect.bench.relay.DrainTimes;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.OneTableSide;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.bench.relay.RelayControl;
import org.outboxconnect.bench.relay.RelayRun;
import org.outboxconnect.bench.relay.RelaySide;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.bench.relay.Shape;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * The servers and relays of the pipeline benchmark. Only one relay runs at a time. They share one
 * stack, except for exactly-once, which is a setting of the worker.
 */
final class Contenders implements AutoCloseable {

  /** As many as the connector creates. */
  private static final int PARTITIONS = 6;

  private final Path root;
  private final Map<String, String> settings;
  private final PrintStream progress;
  private final Map<Contender, RelaySide> sides = new EnumMap<>(Contender.class);
  private @Nullable EmbeddedStack shared;
  private @Nullable EmbeddedStack exactlyOnce;
  private @Nullable BareLoopProcess bareLoop;
  private int runs;

  /** Starts nothing until a relay needs it. The settings are added to our connectors. */
  Contenders(Path root, Map<String, String> settings, PrintStream progress) {
    this.root = root;
    this.settings = Map.copyOf(settings);
    this.progress = progress;
  }

  /** Starts the relay on a new slot and topic, measures, and removes the relay. */
  <T> T measure(Contender contender, RelayRun.Measurement<T> measurement) throws Exception {
    EmbeddedStack stack = stack(contender);
    RelaySide side = sides.get(contender);
    if (side == null) {
      side = side(contender);
      side.install(stack.postgres());
      sides.put(contender, side);
    }
    // Connect keeps offsets by connector name, so each run needs its own.
    String name = "run-" + ++runs;
    RelayControl control =
        contender == Contender.BARE
            ? bareLoop(stack, side)
            : new ConnectorControl(stack, side, name);
    return new RelayRun(stack, side, name, control, PARTITIONS).measure(measurement);
  }

  /**
   * Drains a backlog, and returns its times and the CPU times. With our default connector, both run
   * until the slot has passed the backlog.
   */
  Drain drain(Contender contender, RunningRelay relay, Shape shape, int backlog) throws Exception {
    CpuByGroup cpu = new CpuByGroup(stack(contender), relay.pid());
    DrainTimes times = relay.timedDrain(shape, backlog, contender == Contender.OURS, cpu);
    return new Drain(times, cpu.microsPerEvent());
  }

  /** Opens a connection to the database of a relay. The caller closes it. */
  LiveDatabase openDatabase(Contender contender) throws IOException, SQLException {
    return new LiveDatabase(stack(contender).postgres(), contender.label());
  }

  /**
   * Measures latency at a steady rate, and prints the CPU time of each group of threads beside it.
   * That profile shows why a measurement was slow.
   */
  Latency profiledLatency(Contender contender, RunningRelay relay, int events, int perSecond)
      throws Exception {
    CpuByGroup threads = new CpuByGroup(stack(contender), relay.pid());
    LongStream.range(0, events).forEach(threads);
    Latency latency = relay.latency(events, perSecond);
    StringBuilder profile = new StringBuilder();
    threads
        .microsPerEvent()
        .forEach((group, micros) -> profile.append(" %s=%d".formatted(group, Math.round(micros))));
    progress.printf(
        Locale.ROOT,
        "%s: p50 %.2f ms; CPU time in us per event:%s%n",
        contender.label(),
        latency.percentileMillis(50),
        profile);
    return latency;
  }

  /** Drains with and without held events, in a run of its own. */
  Map<String, Double> drainWithHeld(int backlog) throws Exception {
    return measure(
        Contender.OURS, relay -> HeldDrain.measure(stack(Contender.OURS), relay, backlog));
  }

  private RelaySide side(Contender contender) {
    return switch (contender) {
      case OURS, BARE, PLAIN_PATH -> ours(contender, "outbox-cdc.json");
      case EXACTLY_ONCE -> ours(contender, "outbox-cdc-exactly-once.json");
      case ONE_TABLE -> new OneTableSide(root);
      case DEBEZIUM, LIVE_DEBEZIUM ->
          new StockSide(
              contender.label(),
              root.resolve("testing/benchmarks/debezium-tuned.json"),
              file -> with(file, ownSettings(contender)));
    };
  }

  private RelaySide ours(Contender contender, String file) {
    return new OursSide(
        contender.label(),
        root.resolve("connector-configs").resolve(file),
        packaged -> with(with(packaged, ownSettings(contender)), settings));
  }

  private static Map<String, String> ownSettings(Contender contender) {
    return switch (contender) {
      case PLAIN_PATH -> Map.of("fast.path.enabled", "false");
      case LIVE_DEBEZIUM -> Map.of("poll.interval.ms", "1", "producer.override.linger.ms", "0");
      default -> Map.of();
    };
  }

  private static ConnectorFile with(ConnectorFile packaged, Map<String, String> settings) {
    ConnectorFile changed = packaged;
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      changed = changed.with(setting.getKey(), setting.getValue());
    }
    return changed;
  }

  private EmbeddedStack stack(Contender contender) throws IOException {
    if (contender == Contender.EXACTLY_ONCE) {
      if (exactlyOnce == null) {
        exactlyOnce = BenchStack.startExactlyOnce(root, progress);
      }
      return exactlyOnce;
    }
    if (shared == null) {
      shared = BenchStack.start(root, progress);
    }
    return shared;
  }

  private BareLoopProcess bareLoop(EmbeddedStack stack, RelaySide side) throws IOException {
    if (bareLoop == null) {
      bareLoop = new BareLoopProcess(stack, side.database());
    }
    return bareLoop;
  }

  @Override
  @SuppressWarnings("try") // closes whichever were started, even if one fails
  public void close() {
    try (EmbeddedStack first = shared;
        EmbeddedStack second = exactlyOnce;
        BareLoopProcess loop = bareLoop) {
      sides.clear();
    }
  }

  /**
   * One drained backlog, with microseconds of CPU per event for each group of {@link CpuByGroup}.
   */
  record Drain(DrainTimes times, Map<String, Double> cpuMicros) {}
}
