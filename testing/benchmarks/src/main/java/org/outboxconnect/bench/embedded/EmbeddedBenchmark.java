package org.outboxconnect.bench.embedded;

import static org.outboxconnect.bench.embedded.Contender.PARTITIONS;

import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.polling.BatchLoopRun;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.bench.relay.ConnectorControl;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.EventWriters;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.PollingSide;
import org.outboxconnect.bench.relay.RelayControl;
import org.outboxconnect.bench.relay.RelayRun;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.process.ChildProcess;

/**
 * The embedded relay against the polling connector, a batch loop and other libraries. All drain the
 * same backlog after the same warm-up, and the libraries get the same steady rate as the relay.
 */
public final class EmbeddedBenchmark implements Benchmark {

  private static final int PER_SECOND = 200;
  private static final int SECONDS = 5;

  /** Small requests are compiled only after many of them. */
  private static final int WARM_UP_EVENTS = 5_000;

  private static final int WARM_UP_PER_SECOND = 1_000;

  private final int backlog;
  private final EmbeddedStack stack;
  private final PollingSide side;
  private final InProcessRelay relay;
  private final Map<Rival, RivalJvm> rivals = new EnumMap<>(Rival.class);
  private int runs;

  /** Starts the servers, and builds the rivals. */
  public EmbeddedBenchmark(Path root, int backlog, PrintStream progress) throws Exception {
    this.backlog = backlog;
    side = new PollingSide(root.resolve("connector-configs/outbox-polling.json"), 1, false);
    List<String> classPath = RivalJvm.build(root);
    stack = BenchStack.start(root, progress);
    try {
      side.install(stack.postgres());
      relay = new InProcessRelay(stack, side.database());
      for (Rival rival : Rival.values()) {
        rivals.put(rival, new RivalJvm(rival, classPath, stack));
      }
    } catch (Exception e) {
      rivals.values().forEach(RivalJvm::close);
      stack.close();
      throw e;
    }
  }

  @Override
  public List<Line> report() {
    return EmbeddedLines.all();
  }

  @Override
  public Map<String, Double> run(Side turn, int round) throws Exception {
    return turn == Side.OURS ? ours(round) : others(round);
  }

  private Map<String, Double> ours(int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    Contender embedded = contender(name -> relay);
    latency(embedded, round).ifPresent(latency -> put(latency, EmbeddedLines.EMBEDDED, values));
    values.put(EmbeddedLines.EMBEDDED.rate().key(), drain(embedded, round));
    values.put(
        EmbeddedLines.CONNECT.key(),
        drain(contender(name -> new ConnectorControl(stack, side, name)), round));
    if (round == 1) {
      values.put(EmbeddedLines.TENFOLD.key(), tenfold());
    }
    return values;
  }

  private Contender contender(Function<String, RelayControl> control) {
    return new Contender() {
      @Override
      public <T> T measure(String name, Measurement<T> measurement) throws Exception {
        return new RelayRun(stack, side, name, control.apply(name), PARTITIONS)
            .measure(measurement::of);
      }
    };
  }

  private Map<String, Double> others(int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    values.put(
        EmbeddedLines.BATCH_LOOP.key(),
        afterWarmUp(
            round,
            () -> new BatchLoopRun(stack, side, nextName(), PARTITIONS).drainThroughput(backlog)));
    side.reset(stack.postgres()); // leaves autovacuum nothing to do meanwhile
    for (Map.Entry<Rival, RivalJvm> entry : rivals.entrySet()) {
      Rival rival = entry.getKey();
      RivalJvm jvm = entry.getValue();
      EmbeddedLines.Figures figures = EmbeddedLines.of(rival);
      latency(RunningRival.contender(stack, jvm, rival.steadyRate()), round)
          .ifPresent(latency -> {
            put(latency, figures, values);
            values.merge(
                EmbeddedLines.BEST_RIVAL_P50.key(), latency.percentileMillis(50), Math::min);
          });
      double rate = drain(RunningRival.contender(stack, jvm, rival.backlog()), round);
      values.put(figures.rate().key(), rate);
      values.merge(EmbeddedLines.BEST_RIVAL.key(), rate, Math::max);
    }
    return values;
  }

  private double drain(Contender contender, int round) throws Exception {
    return afterWarmUp(
        round, () -> contender.measure(nextName(), running -> running.drainThroughput(backlog)));
  }

  /** The round that does not count drains twice: one backlog leaves much code uncompiled. */
  private static double afterWarmUp(int round, Callable<Double> drain) throws Exception {
    if (round == 0) {
      drain.call();
    }
    return drain.call();
  }

  /** The round that does not count only warms up, because a cold JVM may miss the rate. */
  private Optional<Latency> latency(Contender contender, int round) throws Exception {
    return contender.measure(
        nextName(),
        running -> {
          if (round == 0) {
            running.warmUp(Math.min(backlog, WARM_UP_EVENTS), WARM_UP_PER_SECOND);
            return Optional.empty();
          }
          running.warmUp(PER_SECOND, PER_SECOND); // connections and statements are new
          return Optional.of(running.latency(Math.min(backlog, SECONDS * PER_SECOND), PER_SECOND));
        });
  }

  private static void put(
      Latency latency, EmbeddedLines.Figures figures, Map<String, Double> values) {
    values.put(figures.p50().key(), latency.percentileMillis(50));
    values.put(figures.p99().key(), latency.percentileMillis(99));
  }

  @SuppressWarnings("try") // the child works in the background
  private double tenfold() throws Exception {
    String type = nextName();
    side.reset(stack.postgres());
    stack.broker().createTopic(side.topic(type), PARTITIONS);
    try (Connection first = side.connect(stack.postgres());
        Connection second = side.connect(stack.postgres())) {
      new EventWriters(side, type, List.of(first, second)).backlog(0, 10 * backlog);
    }
    DrainClock clock = new DrainClock();
    try (TopicReader reader =
            new TopicReader(stack.broker().bootstrapServers(), side.topic(type), PARTITIONS);
        ChildProcess child =
            ChildProcess.start(
                "relay",
                relay.command(128),
                Map.of(),
                Path.of("").toAbsolutePath(),
                stack.workFolder().log("relay"))) {
      reader.readUntil(10 * backlog, Duration.ofMinutes(10), clock);
    }
    side.clean(stack.postgres());
    return clock.eventsPerSecond();
  }

  private String nextName() {
    return "run_" + ++runs;
  }

  @Override
  public void close() {
    rivals.values().forEach(RivalJvm::close);
    stack.close();
  }
}
