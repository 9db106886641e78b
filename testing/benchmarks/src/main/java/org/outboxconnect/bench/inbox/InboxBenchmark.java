package org.outboxconnect.bench.inbox;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.pairing.VoidRunException;

/**
 * What remembering messages costs: {@code InboxConsumer} drains a backlog in batches, and so does a
 * loop without an inbox, with the same handler in the same transactions. Twice each: with a handler
 * that sends the rows of a batch together, where the inbox shows most, and with one that sends each
 * row by itself.
 */
public final class InboxBenchmark implements Benchmark {

  private static final String RATE = "events_per_s";
  private static final String BATCH_HANDLER = "batch_handler";
  private static final String RECORD_HANDLER = "record_handler";

  private static final Figure INBOX =
      new Figure("inbox_events_per_s", Side.OURS, BATCH_HANDLER, RATE);
  private static final Figure NONE =
      new Figure("none_events_per_s", Side.STOCK, BATCH_HANDLER, RATE);
  private static final Figure INBOX_RECORD =
      new Figure("inbox_record_handler_events_per_s", Side.OURS, RECORD_HANDLER, RATE);
  private static final Figure NONE_RECORD =
      new Figure("none_record_handler_events_per_s", Side.STOCK, RECORD_HANDLER, RATE);

  private static final String FIVE_PARTITIONS = "five_partitions";
  private static final Figure WITH_POISON =
      new Figure("healthy_with_poison_events_per_s", Side.OURS, FIVE_PARTITIONS, RATE);
  private static final Figure WITHOUT_POISON =
      new Figure("healthy_without_poison_events_per_s", Side.STOCK, FIVE_PARTITIONS, RATE);

  private static final String LISTENER = "listener";
  private static final Figure IDEMPOTENT =
      new Figure("idempotent_listener_events_per_s", Side.OURS, LISTENER, RATE);
  private static final Figure PLAIN =
      new Figure("plain_listener_events_per_s", Side.STOCK, LISTENER, RATE);
  private static final String OWN_INBOX = "own_inbox";
  private static final Figure HANDWRITTEN =
      new Figure("handwritten_inbox_events_per_s", Side.STOCK, OWN_INBOX, RATE);
  private static final int THREADS = 32;
  private static final String SLOW_HANDLER = "slow_handler";
  private static final String FAILING_KEY = "failing_key";
  private static final String RIVAL = "parallel_consumer";
  private static final Figure PARALLEL =
      new Figure("parallel_events_per_s", Side.OURS, SLOW_HANDLER, RATE);
  private static final Figure WITH_FAILING_KEY =
      new Figure("parallel_with_failing_key_events_per_s", Side.OURS, FAILING_KEY, RATE);
  private static final Figure SERIAL =
      new Figure("serial_events_per_s", Side.STOCK, SLOW_HANDLER, RATE);
  private static final Figure PARALLEL_CONSUMER =
      new Figure("parallel_consumer_events_per_s", Side.STOCK, RIVAL, RATE);

  /** A failing key must not make the consumer reach its read-ahead limit. */
  private static final int MAX_KEYED_EVENTS = 15_000;

  private static final double HIGHEST_COST_OF_ANNOTATION = 3.5;

  /** With fewer, the healthy partitions can be finished before the sixth is read. */
  private static final int SMOKE_TEST_EVENTS = 20_000;

  private static final double HIGHEST_COST_OF_POISON = 1.6;
  private static final double HIGHEST_COST = 2.2;

  private final int events;
  private final InboxServers servers;
  private final ParallelConsumerJvm rival;
  private final List<ManyPartitions> manyPartitions;
  private final Takeover takeover;
  private int runs;

  /**
   * Starts the servers and fills the topic.
   *
   * @param root the repository, which has the rival's module
   * @param events events of the backlog
   * @param progress gets a line per step
   */
  public InboxBenchmark(Path root, int events, PrintStream progress)
      throws SQLException, IOException, InterruptedException {
    this.events = events;
    this.servers = new InboxServers(events, progress);
    this.rival = new ParallelConsumerJvm(root, servers);
    // With parallel keys, each record has its own transaction, so a smaller backlog takes longer.
    this.manyPartitions =
        List.of(
            new ManyPartitions(servers, "serial", 0, events),
            new ManyPartitions(servers, "parallel", 16, events * 2 / 5));
    this.takeover = new Takeover(servers, events);
  }

  @Override
  public List<Line> report() {
    List<Line> lines = new ArrayList<>(costs());
    manyPartitions.forEach(each -> lines.addAll(each.report()));
    lines.addAll(takeover.report());
    return lines;
  }

  private static List<Line> costs() {
    return List.of(
        cost("inbox_vs_none", INBOX, NONE).withBar(HIGHEST_COST),
        INBOX,
        NONE,
        cost("inbox_vs_none_record_handler", INBOX_RECORD, NONE_RECORD),
        INBOX_RECORD,
        NONE_RECORD,
        cost("idempotent_vs_plain_listener", IDEMPOTENT, PLAIN).withBar(HIGHEST_COST_OF_ANNOTATION),
        cost("idempotent_vs_handwritten_inbox", IDEMPOTENT, HANDWRITTEN).withBar(1.8),
        IDEMPOTENT,
        PLAIN,
        HANDWRITTEN,
        cost("healthy_with_poison_vs_without", WITH_POISON, WITHOUT_POISON)
            .withBar(HIGHEST_COST_OF_POISON),
        WITH_POISON,
        WITHOUT_POISON,
        Ratio.of("parallel_vs_serial", PARALLEL, SERIAL, Better.HIGHER).withBar(20),
        Ratio.of("parallel_with_failing_key_vs_without", WITH_FAILING_KEY, PARALLEL, Better.HIGHER)
            .withBar(0.85),
        Ratio.of("parallel_vs_parallel_consumer", PARALLEL, PARALLEL_CONSUMER, Better.HIGHER)
            .withBar(0.85),
        PARALLEL,
        WITH_FAILING_KEY,
        SERIAL,
        PARALLEL_CONSUMER);
  }

  /** Time with, divided by time without: the rates the other way round. */
  private static Ratio cost(String name, Figure with, Figure without) {
    return Ratio.of(name, without, with, Better.LOWER);
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    values.put(BATCH_HANDLER, drain(side, Shipments::insertTogether));
    values.put(RECORD_HANDLER, drain(side, Shipments::insertOneByOne));
    values.put(FIVE_PARTITIONS, drainFivePartitions(side == Side.OURS));
    if (side == Side.OURS) {
      values.put(LISTENER, drainWithListener(SpringListeners.WithAnnotation.class));
    } else {
      values.put(LISTENER, drainWithListener(SpringListeners.Plain.class));
      values.put(OWN_INBOX, drainWithListener(SpringListeners.Handwritten.class));
    }
    int keyed = Math.min(MAX_KEYED_EVENTS, events / InboxServers.SHORT_DIVISOR);
    if (side == Side.OURS) {
      values.put(SLOW_HANDLER, drainSlowly(keyed, THREADS, null));
      int ofFailingKey = events / InboxServers.SHORT_DIVISOR / InboxServers.KEYS + 1;
      values.put(FAILING_KEY, drainSlowly(keyed - ofFailingKey, THREADS, "key-0"));
    } else {
      values.put(SLOW_HANDLER, drainSlowly(Math.max(1, keyed / THREADS), 0, null));
      servers.reset();
      values.put(RIVAL, rival.drain("drain-" + ++runs, keyed, THREADS));
      requireEffects(keyed);
    }
    for (ManyPartitions each : manyPartitions) {
      values.putAll(each.run(side, "drain-" + ++runs));
    }
    if (side == Side.OURS) {
      values.putAll(takeover.run("takeover-" + ++runs));
    }
    return values;
  }

  private double drainSlowly(int records, int threads, @Nullable String failingKey)
      throws Exception {
    servers.reset();
    Drain drain = new Drain(records);
    new WithInbox(servers).runSlow("drain-" + ++runs, drain, threads, failingKey);
    requireEffects(records);
    return drain.eventsPerSecond();
  }

  private void requireEffects(int records) throws SQLException, VoidRunException {
    if (servers.effects() < records || servers.inboxRows() != servers.effects()) {
      throw new VoidRunException(
          "%d effects and %d inbox rows for %d records"
              .formatted(servers.effects(), servers.inboxRows(), records));
    }
  }

  private double drainWithListener(Class<? extends SpringListeners.Plain> listener)
      throws Exception {
    servers.reset();
    int records = events / InboxServers.SHORT_DIVISOR;
    Drain drain = new Drain(records);
    SpringListeners.run(servers, "drain-" + ++runs, drain, listener);
    boolean hasInbox = listener != SpringListeners.Plain.class;
    if (servers.effects() != records || servers.inboxRows() != (hasInbox ? records : 0)) {
      throw new VoidRunException(
          "%d effects and %d inbox rows for %d records"
              .formatted(servers.effects(), servers.inboxRows(), records));
    }
    return drain.eventsPerSecond();
  }

  private double drainFivePartitions(boolean hasPoison) throws Exception {
    servers.reset();
    Drain drain = new Drain(events);
    int failures = new WithInbox(servers).runFivePartitions("drain-" + ++runs, drain, hasPoison);
    if (servers.effects() != events || (hasPoison && failures == 0 && events > SMOKE_TEST_EVENTS)) {
      throw new VoidRunException(
          "%d of %d effects, and %d failures".formatted(servers.effects(), events, failures));
    }
    return drain.eventsPerSecond();
  }

  private double drain(Side side, Shipments.Handler handler) throws Exception {
    servers.reset();
    Drain drain = new Drain(events);
    String name = "drain-%d".formatted(++runs);
    switch (side) {
      case OURS -> new WithInbox(servers).run(name, drain, handler);
      case STOCK -> new WithoutInbox(servers).run(name, drain, handler);
    }
    long effects = servers.effects();
    if (effects != events) {
      throw new IllegalStateException(
          "Expected the effects of %d events, found %d".formatted(events, effects));
    }
    return drain.eventsPerSecond();
  }

  @Override
  public void close() {
    rival.close();
    servers.close();
  }
}
