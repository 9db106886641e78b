package org.outboxconnect.bench.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.RunningRelay;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.process.Wait;

/** The same backlog without held events, and with one parked event for each of many aggregates. */
final class HeldDrain {

  static final String WITH = "with_held";
  static final String WITHOUT = "without_held";
  static final String LAG = "_slot_lag";
  static final String HEAP = "_heap";

  private static final int MAX_HELD = 1_000_000;
  private static final int TRANSACTION = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

  /** Keeps autovacuum from running during a drain. */
  private static final String VACUUM = "VACUUM ANALYZE outbox, outbox_held";

  private final EmbeddedStack stack;
  private final Connection connection;
  private final RunningRelay relay;
  private final Map<String, Double> values = new LinkedHashMap<>();

  private HeldDrain(EmbeddedStack stack, Connection connection, RunningRelay relay) {
    this.stack = stack;
    this.connection = connection;
    this.relay = relay;
  }

  /**
   * Holds a million events, or ten times a smaller backlog, and deletes them afterwards. Each side
   * drains twice, in an order that cancels a drift, and once after a full garbage collection.
   */
  static Map<String, Double> measure(EmbeddedStack stack, RunningRelay relay, int backlog)
      throws Exception {
    try (Connection connection =
            stack.postgres().dataSource(Contender.OURS.label()).getConnection();
        Statement statement = connection.createStatement()) {
      HeldDrain run = new HeldDrain(stack, connection, relay);
      try {
        run.drain(WITHOUT, backlog);
        run.measureLagAndHeap(WITHOUT);
        run.hold(Math.min(MAX_HELD, 10 * backlog));
        statement.execute(VACUUM);
        run.drain(WITH, backlog);
        run.drain(WITH, backlog);
        run.measureLagAndHeap(WITH);
      } finally {
        statement.execute("TRUNCATE outbox_held; DELETE FROM outbox");
      }
      statement.execute(VACUUM);
      run.settledLag();
      run.drain(WITHOUT, backlog);
      return run.values;
    }
  }

  private void drain(String prefix, int backlog) throws Exception {
    DrainClock clock = new DrainClock();
    CpuByGroup cpu = new CpuByGroup(stack, relay.pid());
    double rate = clock.eventsPerSecondUntil(relay.drain(backlog, clock.andThen(cpu)));
    values.merge(prefix + "_" + PipelineLines.DRAIN, rate, (a, b) -> 2 * a * b / (a + b));
    cpu.microsPerEvent()
        .forEach((group, micros) ->
            values.merge(prefix + "_" + group + "_cpu_us", micros, (a, b) -> (a + b) / 2));
  }

  private void measureLagAndHeap(String prefix) throws SQLException, IOException {
    values.put(prefix + LAG, (double) settledLag());
    values.put(prefix + HEAP, liveHeapBytes() / 1e6);
  }

  /** Makes the relay park events, whose topic accepts no record of their size. */
  private void hold(int events) throws SQLException {
    String type = "held-" + System.nanoTime();
    stack.broker().createTopic(type + ".events", 1, Map.of("max.message.bytes", "200"));
    for (int first = 1; first <= events; first += TRANSACTION) {
      number(
          "SELECT count(outbox_write('%s', n::text, 'Placed', to_jsonb(repeat('x', 498)))) FROM generate_series(%d, %d) AS n"
              .formatted(type, first, Math.min(events, first + TRANSACTION - 1)));
    }
    settledLag();
    long held = number("SELECT count(*) FROM outbox_held");
    if (held != events) {
      throw new IllegalStateException("Expected %d held events, found %d".formatted(events, held));
    }
  }

  /** The slot's lag in bytes, once it has confirmed all that is in the WAL now. */
  private long settledLag() throws SQLException {
    String confirmed =
        "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 'outbox'";
    String walEnd = "SELECT pg_current_wal_insert_lsn() - '0/0'";
    long end = number(walEnd);
    Wait.require("the slot to advance", TIMEOUT, () -> number(confirmed) >= end);
    return number("SELECT (%s) - (%s)".formatted(walEnd, confirmed));
  }

  /** A class histogram starts with a full garbage collection. */
  private long liveHeapBytes() throws IOException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process process =
        new ProcessBuilder(jcmd.toString(), Long.toString(relay.pid()), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    Matcher total = TOTAL.matcher(output);
    if (!total.find()) {
      throw new IOException("Expected a class histogram from jcmd, found [%s]".formatted(output));
    }
    return Long.parseLong(total.group(1));
  }

  private long number(String query) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      row.next();
      return row.getLong(1);
    }
  }
}
