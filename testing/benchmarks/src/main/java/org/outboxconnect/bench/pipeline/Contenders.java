package org.outboxconnect.bench.pipeline;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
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
import org.outboxconnect.bench.relay.ReleasedSide;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.bench.relay.Shape;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * The servers and relays of the pipeline benchmark. Only one relay runs at a time. They share one
 * stack, except for exactly-once and the release, which need other workers.
 */
final class Contenders implements AutoCloseable {

  /** As many as the connector creates. */
  private static final int PARTITIONS = 6;

  private static final int HEAP_MEGABYTES = 1024;
  private static final Duration ONE_WAY = Duration.ofMillis(1);

  private final Path root;
  private final int heapMegabytes;
  private final Map<String, String> settings;
  private final PrintStream progress;
  private final Map<Contender, RelaySide> sides = new EnumMap<>(Contender.class);
  private @Nullable EmbeddedStack shared;
  private @Nullable EmbeddedStack exactlyOnce;
  private @Nullable EmbeddedStack released;
  private @Nullable BareLoopProcess bareLoop;
  private int runs;

  /** Starts nothing until a relay needs it. The settings are added to our connectors. */
  Contenders(Path root, Map<String, String> settings, PrintStream progress) {
    this(root, settings, HEAP_MEGABYTES, progress);
  }

  /** With another heap for the shared worker. */
  Contenders(Path root, Map<String, String> settings, int heapMegabytes, PrintStream progress) {
    this.root = root;
    this.heapMegabytes = heapMegabytes;
    this.settings = Map.copyOf(settings);
    this.progress = progress;
  }

  /** Starts the relay on a new slot and topic, measures, and removes the relay. */
  <T> T measure(Contender contender, RelayRun.Measurement<T> measurement) throws Exception {
    return measure(contender, UnaryOperator.identity(), measurement);
  }

  private <T> T measure(
      Contender contender, UnaryOperator<ConnectorFile> change, RelayRun.Measurement<T> measurement)
      throws Exception {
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
            : new ConnectorControl(stack, side, name, change);
    return new RelayRun(stack, side, name, control, PARTITIONS).measure(measurement);
  }

  /** Drains ten backlogs' worth of events. The JVMs compile during the first two million. */
  void warmUp(Contender contender, int backlog) throws Exception {
    for (int i = 0; i < 2; i++) {
      drain(contender, Shape.BATCHED, 5 * backlog);
    }
  }

  /** Drains one backlog from a new slot, which has no WAL of other drains to read. */
  Drain drain(Contender contender, Shape shape, int backlog) throws Exception {
    RelayRun.Measurement<Drain> drain = relay -> drain(contender, relay, shape, backlog);
    if (shape != Shape.DISTANT) {
      return measure(contender, drain);
    }
    PostgresServer postgres = stack(contender).postgres();
    try (TcpProxy proxy = TcpProxy.to(postgres.host(), postgres.port())) {
      proxy.delay(ONE_WAY);
      return measure(
          contender,
          file ->
              file.with("database.hostname", proxy.host())
                  .with("database.port", Integer.toString(proxy.port())),
          drain);
    }
  }

  /**
   * Drains a backlog, and returns its times and the CPU times. With our default connector, both run
   * until the slot has passed the backlog. Large payloads come through the slot, which then only
   * waits for the worker's next commit of offsets, as Debezium's does.
   */
  Drain drain(Contender contender, RunningRelay relay, Shape shape, int backlog) throws Exception {
    CpuByGroup cpu = new CpuByGroup(stack(contender), relay.pid());
    boolean awaitsSlot =
        (contender == Contender.OURS || contender == Contender.HELD)
            && shape != Shape.LARGE_PAYLOAD;
    DrainTimes times = relay.timedDrain(shape, shape.events(backlog), awaitsSlot, cpu);
    Drain drain = new Drain(times, cpu.microsPerEvent());
    progress.printf(
        "%tT %s %s: %s%n", LocalTime.now(ZoneOffset.UTC), contender.label(), shape, times);
    return drain;
  }

  /** Opens a connection to the database of a relay. The caller closes it. */
  LiveDatabase openDatabase(Contender contender) throws IOException, SQLException {
    return new LiveDatabase(stack(contender).postgres(), contender.label());
  }

  void addIdleOutboxes(Contender contender, int count) throws IOException, SQLException {
    ((OursSide) side(contender)).addIdleOutboxes(stack(contender).postgres(), count);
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

  private Path release() throws IOException {
    Path compatibility = root.resolve("testing/compatibility");
    String version =
        Files.readAllLines(compatibility.resolve("releases.txt")).getLast().split(" ", 2)[0];
    Path release = compatibility.resolve("target/baseline").resolve(version);
    if (!Files.isDirectory(release)) {
      throw new IOException(
          "Expected a release in [%s], found none. [Hint: scripts/build-baseline.sh %s]"
              .formatted(release, version));
    }
    return release;
  }

  private RelaySide side(Contender contender) throws IOException {
    return switch (contender) {
      case OURS, BARE, PLAIN_PATH -> ours(contender, "outbox-cdc.json");
      case EXACTLY_ONCE -> ours(contender, "outbox-cdc-exactly-once.json");
      case HELD -> new HeldSide(root.resolve("connector-configs/outbox-cdc.json"));
      case RELEASED -> new ReleasedSide(contender.label(), release());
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

  EmbeddedStack stack(Contender contender) throws IOException {
    if (contender == Contender.RELEASED) {
      if (released == null) {
        released = BenchStack.startReleased(release(), progress);
      }
      return released;
    }
    if (contender == Contender.EXACTLY_ONCE) {
      if (exactlyOnce == null) {
        exactlyOnce = BenchStack.startExactlyOnce(root, progress);
      }
      return exactlyOnce;
    }
    if (shared == null) {
      shared = BenchStack.start(root, heapMegabytes, progress);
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
        EmbeddedStack third = released;
        BareLoopProcess loop = bareLoop) {
      sides.clear();
    }
  }

  /**
   * One drained backlog, with microseconds of CPU per event for each group of {@link CpuByGroup}.
   */
  record Drain(DrainTimes times, Map<String, Double> cpuMicros) {}
}
