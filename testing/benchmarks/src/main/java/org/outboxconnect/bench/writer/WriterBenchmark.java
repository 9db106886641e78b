package org.outboxconnect.bench.writer;

import static org.outboxconnect.bench.pairing.Ratio.Better.LOWER;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.Moment;
import org.outboxconnect.bench.writer.Series.Phase;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;

/**
 * What a transaction with one call of {@code OutboxWriter} costs, beside hand-written statements on
 * ordinary tables, and beside one plain insert into an outbox. A round interleaves the series of
 * both sides in short slices, so that changes in the machine's speed affect them equally.
 */
public final class WriterBenchmark implements Benchmark {

  private static final int SLICES = 50;

  /** Long transactions give their median with a tenth as many. */
  private static final int LONG_SHARE = 10;

  /** The connections of a quiet series. */
  private static final int POOL = 20;

  /** The connections of a concurrent series. Each makes as many calls as a busy series. */
  private static final int WRITERS = 8;

  /** A quiet series takes a second for each slice, so it has one for so many other transactions. */
  private static final int QUIET_SHARE = 125;

  /** The driver and the server keep their plans after five executions. */
  private static final int WARM_UP_WRITES = 10;

  private final int transactions;
  private final WriterDatabase database;
  private final TemplateSend template;
  private final List<Series> ours;
  private final List<Series> stock;

  /** The side of the last round whose values were not yet requested. */
  private final Map<Side, Map<String, Double>> pending = new EnumMap<>(Side.class);

  /**
   * Starts the server and connects.
   *
   * @param root the repository, which has the SQL file of the one-table setup
   * @param events events that a series of ten in a call writes in a run; there are as many calls in
   *     a series of one
   */
  public WriterBenchmark(Path root, int events) throws IOException, SQLException {
    transactions = Math.max(SLICES, events / 10);
    database = new WriterDatabase(root);
    template = new TemplateSend(database);
    Call transientRows = writer(OutboxMode.TRANSIENT, "outbox");
    Call retained = writer(OutboxMode.RETAINED, WriterDatabase.RETAINED);
    Call insert = new PlainInsert(WriterDatabase.PLAIN);
    NaivePairs insertOnly = new NaivePairs(WriterDatabase.INSERT_ONLY);
    Call handwritten = new NaivePairs(WriterDatabase.HANDWRITTEN);
    ours =
        List.of(
            series("transient_1", 1, transientRows),
            oneTable("one_table_1"),
            series("template_1", 1, template),
            series("transient_10", 10, transientRows),
            series("transient_100", 100, transientRows),
            series("retained_1", 1, retained),
            series("adopted_1", 1, new PlainInsert(WriterDatabase.ADOPTED)),
            order("order", transientRows),
            pooled("eight_writers_1", Phase.CONCURRENT, transientRows, database::connect),
            pooled("quiet_1", Phase.QUIET, transientRows, database::connect));
    stock =
        List.of(
            series("handwritten_1", 1, handwritten),
            series(
                "plain_insert_1",
                1,
                (connection, one) -> insertOnly.insert(connection, one.get(0))),
            series("insert_1", 1, insert),
            series("spring_insert_1", 1, new SpringInsert(database)),
            series("insert_10", 10, insert),
            series("insert_100", 100, insert),
            order("handwritten_order", handwritten),
            pooled("eight_handwritten_1", Phase.CONCURRENT, handwritten, database::connect),
            pooled("quiet_handwritten_1", Phase.QUIET, handwritten, database::connect));
  }

  private static Call writer(OutboxMode mode, String table) {
    OutboxWriter writer = OutboxWriter.builder().mode(mode).table(table).build();
    return writer::appendAll;
  }

  /** The flush of a durable commit would hide most of the difference. */
  private Series series(String name, int batch, Call call) throws SQLException {
    Phase phase = batch > 10 ? Phase.LONG : Phase.BUSY;
    return new Series(name, phase, batch, false, call, List.of(database.connect()), database);
  }

  private interface Connections {
    Connection open() throws SQLException;
  }

  /** One event in a call, on as many connections as the phase needs. */
  private Series pooled(String name, Phase phase, Call call, Connections source)
      throws SQLException {
    List<Connection> pool = new ArrayList<>();
    int size =
        switch (phase) {
          case BUSY, LONG -> 1;
          case QUIET -> POOL;
          case CONCURRENT -> WRITERS;
        };
    while (pool.size() < size) {
      pool.add(source.open());
    }
    return new Series(name, phase, 1, false, call, pool, database);
  }

  /** One event in a call, with the writer's option and the table of the one-table setup. */
  private Series oneTable(String name) throws SQLException {
    OutboxWriter writer = OutboxWriter.builder().oneTable().build();
    return pooled(name, Phase.BUSY, writer::appendAll, database::connectToOneTable);
  }

  /** What a service sees: the event among other statements, over a network, with a flush. */
  private Series order(String name, Call event) throws SQLException {
    return new Series(
        name, Phase.LONG, 1, true, new Order(event), List.of(database.connectFromAfar()), database);
  }

  @Override
  public List<Line> report() {
    Figure handwrittenOrder = micros(Side.STOCK, "handwritten_order");
    List<Line> lines =
        new ArrayList<>(
            List.of(
                Ratio.of(
                        "order_vs_handwritten", micros(Side.OURS, "order"), handwrittenOrder, LOWER)
                    .withBar(1.15),
                cost("transient", "handwritten", "_1").withBar(1.8),
                cost("transient", "handwritten", "_1_cpu").withBar(2.0),
                cpu("quiet_vs_handwritten", "quiet", "quiet_handwritten").withBar(1.7),
                Ratio.of(
                    "eight_writers_vs_handwritten_1",
                    micros(Side.OURS, "eight_writers_1"),
                    micros(Side.STOCK, "eight_handwritten_1"),
                    LOWER),
                cpu("eight_writers_vs_handwritten", "eight_writers", "eight_handwritten"),
                cost("one_table", "handwritten", "_1"),
                cost("one_table", "handwritten", "_1_cpu").withBar(1.2),
                cost("transient", "plain_insert", "_1"),
                cost("transient", "plain_insert", "_1_cpu"),
                amongOurs("template_vs_transient_1", "template_1", "transient_1").withBar(2.2),
                cost("template", "spring_insert", "_1"),
                cost("transient", "insert", "_10").withBar(1.45),
                cost("transient", "insert", "_100").withBar(1.45),
                cost("retained", "insert", "_1"),
                cost("adopted", "insert", "_1")));
    lines.addAll(figures(Side.OURS));
    lines.addAll(figures(Side.STOCK));
    lines.add(micros(Side.OURS, "transient_1_cpu"));
    lines.add(micros(Side.OURS, "one_table_1_cpu"));
    lines.add(micros(Side.STOCK, "handwritten_1_cpu"));
    lines.add(micros(Side.STOCK, "plain_insert_1_cpu"));
    lines.add(micros(Side.OURS, "quiet_1_cpu"));
    lines.add(micros(Side.STOCK, "quiet_handwritten_1_cpu"));
    lines.add(micros(Side.OURS, "eight_writers_1_cpu"));
    lines.add(micros(Side.STOCK, "eight_handwritten_1_cpu"));
    return lines;
  }

  private List<Line> figures(Side side) {
    List<Line> figures = new ArrayList<>();
    for (Series one : seriesOf(side)) {
      figures.add(micros(side, one.name()));
      if (!one.isDurable()) {

        figures.add(Figure.of(side, walOf(one), "bytes_per_event"));
      }
    }
    return figures;
  }

  private List<Series> seriesOf(Side side) {
    return switch (side) {
      case OURS -> ours;
      case STOCK -> stock;
    };
  }

  private static Ratio cost(String a, String b, String batch) {
    return Ratio.of(
        a + "_vs_" + b + batch, micros(Side.OURS, a + batch), micros(Side.STOCK, b + batch), LOWER);
  }

  private static Ratio cpu(String name, String a, String b) {
    return Ratio.of(
        name + "_1_cpu", micros(Side.OURS, a + "_1_cpu"), micros(Side.STOCK, b + "_1_cpu"), LOWER);
  }

  private static Ratio amongOurs(String name, String a, String b) {
    return Ratio.of(name, micros(Side.OURS, a), micros(Side.OURS, b), LOWER);
  }

  private static Figure micros(Side side, String name) {
    return Figure.of(side, name, "us");
  }

  private static String walOf(Series one) {
    return "wal_bytes_" + one.name();
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws SQLException {
    if (!pending.containsKey(side)) {
      measureRound();
    }
    return Objects.requireNonNull(pending.remove(side));
  }

  private void measureRound() throws SQLException {
    database.reset();
    measure(Phase.BUSY, SLICES, transactions / SLICES);
    measure(Phase.LONG, SLICES, Math.max(1, transactions / LONG_SHARE / SLICES));
    measure(Phase.CONCURRENT, SLICES, WRITERS * transactions / SLICES);
    for (Series one : seriesIn(Phase.QUIET)) {
      one.start(POOL * WARM_UP_WRITES);
      one.run(POOL * WARM_UP_WRITES);
    }
    measure(Phase.QUIET, Math.max(2, transactions / QUIET_SHARE), POOL);
    database.requireIntendedPaths();
    pending.put(Side.STOCK, values(stock));
    pending.put(Side.OURS, values(ours));
  }

  private static Map<String, Double> values(List<Series> all) {
    Map<String, Double> values = new LinkedHashMap<>();
    for (Series one : all) {
      values.put(one.name(), one.medianMicros());
      if (!one.isDurable()) {
        values.put(one.name() + "_cpu", one.serverMicros());
        values.put(walOf(one), one.walBytesPerEvent());
      }
    }
    return values;
  }

  private List<Series> seriesIn(Phase phase) {
    return Stream.concat(ours.stream(), stock.stream())
        .filter(one -> one.phase() == phase)
        .toList();
  }

  private void measure(Phase phase, int slices, int transactionsPerSlice) throws SQLException {
    List<Series> all = new ArrayList<>(seriesIn(phase));
    all.forEach(one -> one.start(slices * transactionsPerSlice));
    for (int slice = 0; slice < slices; slice++) {
      if (phase == Phase.QUIET) {
        Moment.await(System.nanoTime() + TimeUnit.SECONDS.toNanos(1));
        Collections.rotate(all, 1); // the first series after a pause finds the processor cold
      }
      for (Series one : all) {
        one.run(transactionsPerSlice);
      }
    }
  }

  @Override
  public void close() {
    template.close();
    database.close();
  }
}
