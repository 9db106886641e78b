package org.outboxconnect.bench.outboxctl;

import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.bench.relay.ConnectorControl;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.EventWriters;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.stack.EmbeddedStack;

/** A backlog that is spilled before the connector returns, against one that stays in the slot. */
public final class SpillBenchmark implements Benchmark {

  private static final int LARGE_FACTOR = 10;
  private static final int HEAP_MEGABYTES = 128;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final Figure WRITE = Figure.of(Side.OURS, "write_seconds", "s");
  private static final Figure SPILL = Figure.of(Side.OURS, "spill_seconds", "s");
  private static final Figure MEMORY = Figure.of(Side.OURS, "spill_memory", "mb");
  private static final Figure LARGE_SPILL = Figure.of(Side.OURS, "large_spill_seconds", "s");
  private static final Figure LARGE_MEMORY = Figure.of(Side.OURS, "large_spill_memory", "mb");
  private static final Figure SPILLED = Figure.of(Side.OURS, "spilled_drain", "events_per_s");
  private static final Figure STREAMED = Figure.of(Side.STOCK, "streamed_drain", "events_per_s");

  private final int events;
  private final EmbeddedStack stack;
  private final OursSide outbox;
  private final PackagedJar outboxctl;
  private int connectors;

  /** Starts the servers. */
  public SpillBenchmark(Path root, int events, PrintStream progress) throws Exception {
    this.events = events;
    stack = BenchStack.start(root, progress);
    outbox = new OursSide(root.resolve("connector-configs/outbox-cdc.json"));
    outboxctl = new PackagedJar(root, stack, outbox.database(), HEAP_MEGABYTES);
    try {
      outbox.install(stack.postgres());
    } catch (SQLException e) {
      stack.close();
      throw e;
    }
  }

  @Override
  public List<Line> report() {
    return List.of(
        Ratio.of("spill_vs_write", SPILL, WRITE, Better.LOWER).withBar(3),
        Ratio.of("large_spill_vs_spill", LARGE_SPILL, SPILL, Better.LOWER).withBar(12),
        Ratio.of("spilled_vs_streamed_drain", SPILLED, STREAMED, Better.HIGHER).withBar(0.3),
        WRITE,
        SPILL,
        LARGE_SPILL,
        MEMORY,
        LARGE_MEMORY,
        SPILLED,
        STREAMED);
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    Map<String, Double> values = new LinkedHashMap<>();
    try (Backlog backlog = new Backlog(events)) {
      values.put(WRITE.key(), backlog.write());
      if (side == Side.OURS) {
        spill(SPILL, MEMORY, values);
      }
      values.put((side == Side.OURS ? SPILLED : STREAMED).key(), backlog.drain());
    }
    if (side == Side.OURS && round == 1) { // once: it takes as long as all other runs
      try (Backlog backlog = new Backlog(events * LARGE_FACTOR)) {
        backlog.write();
        spill(LARGE_SPILL, LARGE_MEMORY, values);
      }
    }
    return values;
  }

  private void spill(Figure time, Figure memory, Map<String, Double> values) throws Exception {
    PackagedJar.Cost cost = outboxctl.run("\"spilled\"", "spill", "--yes", "--output=json");
    values.put(time.key(), cost.seconds());
    values.put(memory.key(), cost.peakMegabytes());
  }

  @Override
  public void close() {
    stack.close();
  }

  /** A new slot, connector and topic. */
  private final class Backlog implements AutoCloseable {

    private final int size;
    private final String name = "spill-" + ++connectors;
    private final ConnectorControl connector = new ConnectorControl(stack, outbox, name);
    private final TopicReader reader;

    Backlog(int size) throws Exception {
      this.size = size;
      outbox.reset(stack.postgres());
      stack.broker().createTopic(outbox.topic(name), 1);
      connector.start();
      reader = new TopicReader(stack.broker().bootstrapServers(), outbox.topic(name), 1);
    }

    /** Stops the connector after its first event, and returns the seconds of one writer. */
    double write() throws Exception {
      try (Connection service = outbox.connect(stack.postgres())) {
        EventWriters writer = new EventWriters(outbox, name, List.of(service));
        writer.backlog(0, 1);
        reader.readUntil(1, TIMEOUT, sequence -> {});
        connector.stop();
        outbox.awaitIdle(stack.postgres());
        long start = System.nanoTime();
        writer.backlog(1, size);
        return (System.nanoTime() - start) / 1e9;
      }
    }

    /** Events per second. */
    double drain() throws Exception {
      DrainClock clock = new DrainClock();
      connector.resume();
      reader.readUntil(size + 1, TIMEOUT, clock);
      return clock.eventsPerSecond();
    }

    @Override
    public void close() throws SQLException {
      reader.close();
      connector.remove();
      outbox.clean(stack.postgres());
      try (Connection connection = stack.postgres().dataSource(outbox.database()).getConnection();
          Statement statement = connection.createStatement()) {
        statement.execute("TRUNCATE outbox, outbox_held, outbox_spills");
        statement.execute("CHECKPOINT");
      }
    }
  }
}
