package org.outboxconnect.bench.outboxctl;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.BenchStack;
import org.outboxconnect.stack.EmbeddedStack;

/** Times the packaged jar. There is no rival: one side audits, and the other replays. */
public final class OutboxctlBenchmark implements Benchmark {

  private static final int MAX_REPLAYED = 100_000;
  private static final String AUDIT = "audit_seconds";
  private static final String CDC = "replay_cdc";
  private static final String POLLING = "replay_polling";

  private final int audited;
  private final int replayed;
  private final EmbeddedStack stack;
  private final RetainedOutbox history;
  private final RetainedOutbox cdc;
  private final RetainedOutbox polling;

  /** Starts the servers, and publishes the events that are audited and replayed. */
  public OutboxctlBenchmark(Path root, int events, PrintStream progress) throws Exception {
    audited = events;
    replayed = Math.min(events, MAX_REPLAYED);
    stack = BenchStack.start(root, progress);
    history = RetainedOutbox.cdc(root, stack, "outbox-cdc.json", "history");
    cdc = RetainedOutbox.cdc(root, stack, "outbox-cdc.json", "captured");
    polling = RetainedOutbox.polling(root, stack);
    try {
      progress.printf("publishing %d events%n", audited + 2 * replayed);
      prepare();
    } catch (Exception e) {
      stack.close();
      throw e;
    }
  }

  private void prepare() throws Exception {
    history.fill(audited);
    history.stopRelay(); // the next outbox needs the name of its slot
    polling.fill(replayed);
    cdc.fill(replayed);
    history.run("VACUUM ANALYZE outbox");
    history.run("CHECKPOINT");
  }

  @Override
  public List<Line> report() {
    return List.of(
        Figure.of(Side.STOCK, AUDIT, "s"),
        Figure.of(Side.OURS, CDC, "events_per_s"),
        Figure.of(Side.OURS, POLLING, "events_per_s"));
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    if (side == Side.OURS) {
      return Map.of(CDC, replay(cdc), POLLING, replay(polling));
    }
    // The audit runs in a new JVM, so it has nothing to warm up.
    return round == 0 ? Map.of() : Map.of(AUDIT, audit());
  }

  private double audit() throws Exception {
    long start = System.nanoTime();
    history.outboxctl("Compared %d retained rows".formatted(audited), "audit");
    return (System.nanoTime() - start) / 1e9;
  }

  private double replay(RetainedOutbox outbox) throws Exception {
    outbox.run(
        "DELETE FROM outbox WHERE jsonb_exists(headers, '__outbox.eventId') AND published_at IS NOT NULL");
    outbox.run("VACUUM ANALYZE outbox, outbox_replay_queue");
    long before = outbox.awaitRecords(0);
    long start = System.nanoTime();
    outbox.outboxctl(
        "handed %d events".formatted(replayed),
        "replay",
        "--all",
        "--again",
        "--not-compacted",
        "--rate=0",
        "--yes");
    outbox.awaitRecords(before + replayed);
    return replayed * 1e9 / (System.nanoTime() - start);
  }

  @Override
  public void close() {
    stack.close();
  }
}
