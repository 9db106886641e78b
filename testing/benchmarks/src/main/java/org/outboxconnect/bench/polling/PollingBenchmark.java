package org.outboxconnect.bench.polling;

import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.pairing.Spread;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.bench.relay.EventWriters;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.Moment;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.bench.relay.PollingSide;
import org.outboxconnect.bench.relay.RelayRun;
import org.outboxconnect.bench.relay.RelaySide;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.stack.EmbeddedStack;

/**
 * The polling relay drains a backlog, and so do the loops that teams write in its place, to the
 * same broker. Beside it: the other relay, a drain beside held events, latency at a steady rate,
 * queries of an idle relay, and what NOTIFY costs writers.
 */
public final class PollingBenchmark implements Benchmark {

  private static final int PER_SECOND = 500;
  private static final int SECONDS = 5;
  private static final int WRITERS = 4;
  private static final int HELD = 100_000;
  private static final int PASSES = 3;

  /** Longer than the relay takes to slow down, and than a session keeps its counters to itself. */
  private static final Duration IDLE = Duration.ofSeconds(20);

  /** Broker and worker compile what small requests need only after some ten thousand of them. */
  private static final int WARM_UP_LATENCY_RUNS = 6;

  private static final int WARM_UP_BACKLOG = 200_000;

  /** The rates still rise during the first million events. */
  private static final int WARM_UP_DRAINS = 3;

  private final Scope scope;
  private final int backlog;
  private final int latencyEvents;
  private final PollingSide polling;
  private final PollingSide fourTasks;
  private final PollingSide notified;
  private final RelaySide cdc;
  private final EmbeddedStack stack;
  private int runs;

  /** What a run measures. */
  public enum Scope {
    /** Everything but the batch loops. */
    ALL,
    /** The drain against the batch loops. */
    LOOPS
  }

  /**
   * Starts the servers and installs the schema.
   *
   * @param root root folder of the repository, with the plugin archive built
   * @param backlog events to drain in each run
   * @param progress gets a line per step
   */
  public PollingBenchmark(Path root, int backlog, Scope scope, PrintStream progress)
      throws Exception {
    this.scope = scope;
    this.backlog = backlog;
    this.latencyEvents = Math.min(backlog, SECONDS * PER_SECOND);
    Path configs = root.resolve("connector-configs");
    Path file = configs.resolve("outbox-polling.json");
    polling = new PollingSide(file, 1, false);
    fourTasks = new PollingSide(file, 4, false);
    notified = new PollingSide(file, 1, true);
    cdc = new OursSide(configs.resolve("outbox-cdc.json"));
    stack = BenchStack.start(root, progress);
    try {
      polling.install(stack.postgres()); // all of them have one database
      cdc.install(stack.postgres());
    } catch (Exception e) {
      stack.close();
      throw e;
    }
  }

  @Override
  public List<Line> report() {
    return scope == Scope.LOOPS ? PollingLines.loops() : PollingLines.all();
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    int events = round == 0 ? Math.min(backlog, WARM_UP_BACKLOG) : backlog;
    int times = round == 0 ? WARM_UP_DRAINS : 1;
    if (scope == Scope.LOOPS) {
      return side == Side.OURS ? takeTurns(loopDrains(events), round, times) : Map.of();
    }
    switch (side) {
      case OURS -> {
        values.putAll(takeTurns(relayDrains(events), round, PASSES));
        for (int i = 0; i < times; i++) {
          values.put(PollingLines.CDC, measure(cdc, relay -> relay.drainThroughput(events)));
        }
        steadyRate(round, values);
        if (round > 0) {
          notifyCost(values);
        }
      }
      case STOCK ->
          values.put(PollingLines.ROW_LOOP, loop(PlainLoop.ROW_BY_ROW, LoopTable.OUTBOX, events));
    }
    return values;
  }

  private List<Drain> loopDrains(int events) {
    return List.of(
        new Drain(
            PollingLines.BATCH_LOOP, () -> loop(PlainLoop.IN_BATCHES, LoopTable.OUTBOX, events)),
        drain(PollingLines.DRAIN, polling, events),
        new Drain(
            PollingLines.PLAIN_TABLE_LOOP,
            () -> loop(PlainLoop.IN_BATCHES, LoopTable.ORDINARY, events)));
  }

  private List<Drain> relayDrains(int events) {
    return List.of(
        drain(PollingLines.DRAIN, polling, events),
        new Drain(PollingLines.DRAIN_WITH_HELD, () -> drainWithHeld(events)),
        drain(PollingLines.DRAIN_4_TASKS, fourTasks, events));
  }

  private Drain drain(String key, PollingSide side, int events) {
    return new Drain(key, () -> measure(side, relay -> relay.drainThroughput(events)));
  }

  /**
   * The drains whose rates are close take turns, because the machine's speed changes within
   * minutes. Each pass begins with the next kind, and each kind gives the median of its rates.
   */
  private static Map<String, Double> takeTurns(List<Drain> kinds, int round, int passes)
      throws Exception {
    Map<String, List<Double>> rates = new LinkedHashMap<>();
    for (int pass = 0; pass < passes; pass++) {
      int first = round + pass;
      for (int i = 0; i < kinds.size(); i++) {
        Drain kind = kinds.get((first + i) % kinds.size());
        rates.computeIfAbsent(kind.key(), key -> new ArrayList<>()).add(kind.rate().call());
      }
    }
    Map<String, Double> values = new LinkedHashMap<>();
    rates.forEach((key, all) -> values.put(key, Spread.of(all).median()));
    return values;
  }

  private record Drain(String key, Callable<Double> rate) {}

  private double drainWithHeld(int events) throws Exception {
    String name = nextName();
    PollingSide side = polling.withMaxRecordBytes(HeldEvents.MAX_RECORD_BYTES);
    HeldEvents held = new HeldEvents(stack.postgres(), side, name, Math.min(events, HELD));
    return new RelayRun(stack, side, name).measure(relay -> held.drainThroughput(relay, events));
  }

  private void steadyRate(int round, Map<String, Double> values) throws Exception {
    int times = round == 0 ? WARM_UP_LATENCY_RUNS : 1;
    measure(
        notified,
        relay -> {
          for (int i = 0; i < times; i++) {
            latency(relay, PollingLines.P50, PollingLines.P99, values);
          }
          if (round == 1) { // it takes long and hardly varies
            values.put(PollingLines.IDLE, idleQueriesPerSecond());
          }
          return values;
        });
    measure(
        polling,
        relay -> {
          latency(relay, PollingLines.P50_WITHOUT_NOTIFY, PollingLines.P99_WITHOUT_NOTIFY, values);
          return values;
        });
  }

  private void notifyCost(Map<String, Double> values) throws Exception {
    NotifyCost cost = new NotifyCost(stack.postgres());
    for (int writers : PollingLines.WRITERS) {
      values.put(
          PollingLines.writers(writers, true).key(), cost.transactionsPerSecond(notified, writers));
      values.put(
          PollingLines.writers(writers, false).key(), cost.transactionsPerSecond(polling, writers));
    }
  }

  private void latency(RunningRelay relay, String p50, String p99, Map<String, Double> values)
      throws Exception {
    Latency latency = relay.latency(latencyEvents, PER_SECOND);
    values.put(p50, latency.percentileMillis(50));
    values.put(p99, latency.percentileMillis(99));
  }

  private double idleQueriesPerSecond() throws Exception {
    Moment.await(System.nanoTime() + IDLE.toNanos());
    long before = PollingSide.transactions(stack.postgres());
    long begin = System.nanoTime();
    Moment.await(begin + IDLE.toNanos());
    long queries = PollingSide.transactions(stack.postgres()) - before;
    return queries * 1e9 / (System.nanoTime() - begin);
  }

  private <T> T measure(RelaySide side, RelayRun.Measurement<T> measurement) throws Exception {
    return new RelayRun(stack, side, nextName()).measure(measurement);
  }

  /** A name of its own for each run: Connect keeps offsets by connector name. */
  private String nextName() {
    return "run-%d".formatted(++runs);
  }

  /** Somebody reads the topic meanwhile, as with the relay. */
  private double loop(PlainLoop loop, LoopTable table, int events) throws Exception {
    polling.reset(stack.postgres());
    String topic = "loop-%d".formatted(++runs);
    stack.broker().createTopic(topic, 1);
    String bootstrapServers = stack.broker().bootstrapServers();
    ExecutorService thread = Executors.newSingleThreadExecutor();
    AtomicBoolean running = new AtomicBoolean(true);
    List<Connection> connections = new ArrayList<>();
    try (TopicReader reader = new TopicReader(bootstrapServers, topic, 1)) {
      for (int i = 0; i < WRITERS; i++) {
        connections.add(polling.connect(stack.postgres()));
      }
      new EventWriters(polling, topic, connections).backlog(0, Math.min(events, loop.enoughRows()));
      table.takeBacklog(connections.get(0));
      Future<?> reading = thread.submit(() -> reader.readWhile(running::get));
      double rate = loop.eventsPerSecond(connections.get(0), bootstrapServers, topic);
      running.set(false);
      reading.get();
      table.remove(connections.get(0));
      return rate;
    } finally {
      running.set(false);
      thread.shutdown();
      for (Connection connection : connections) {
        connection.close();
      }
    }
  }

  @Override
  public void close() {
    stack.close();
  }
}
