package org.outboxconnect.bench.polling;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import javax.sql.DataSource;
import org.outboxconnect.bench.event.BenchEvent;
import org.outboxconnect.bench.pairing.Benchmark;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/** The embedded relay and the writer on MySQL, against a batch loop and a plain INSERT. */
public final class MySqlBenchmark implements Benchmark {

  private static final String RATE = "events_per_s";
  private static final Figure RELAY = Figure.of(Side.OURS, "mysql_events_per_s", RATE);
  private static final Figure WITH_HISTORY =
      Figure.of(Side.OURS, "mysql_with_history_events_per_s", RATE);
  private static final Figure LOOP = Figure.of(Side.STOCK, "mysql_batch_loop_events_per_s", RATE);
  private static final Figure APPEND = Figure.of(Side.OURS, "mysql_append_us", "us");
  private static final Figure INSERT = Figure.of(Side.OURS, "mysql_insert_us", "us");
  private static final String DATABASE = "bench";
  private static final String SQL_INSERT =
      "INSERT INTO written (id, aggregate_type, aggregate_id, event_type, payload, headers) VALUES (?, ?, ?, ?, ?, '{}')";

  private final int backlog;
  private final WorkFolder folder = WorkFolder.create();
  private final SqlDatabaseServer server =
      SqlDatabaseServer.start(
          SqlProduct.MYSQL, "--innodb-buffer-pool-size=2G", "--innodb-redo-log-capacity=2G");
  private final KafkaBroker broker =
      KafkaBroker.builder().fullSpeed(true).heapMegabytes(1024).start(folder);
  private int runs;

  /**
   * Starts the servers, and fills one outbox with ten times as many published rows as a backlog
   * has.
   */
  public MySqlBenchmark(int backlog) throws SQLException {
    this.backlog = backlog;
    server.createDatabase(DATABASE);
    DataSource source =
        new UrlDataSource(
            new StoreUrl(
                server.jdbcUrl(DATABASE), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD));
    for (String table : List.of("outbox", "history", "written")) {
      SqlMigrator.migrateOutbox(source, table);
    }
    write("outbox");
    for (int copy = 0; copy < 10; copy++) {
      execute(
          "INSERT INTO history (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at) SELECT CONCAT('0000000%d', SUBSTR(id, 9)), aggregate_type, aggregate_id, event_type, payload, headers, created_at FROM outbox"
              .formatted(copy));
    }
  }

  @Override
  public List<Line> report() {
    return List.of(
        Ratio.of("mysql_vs_batch_loop", RELAY, LOOP, Better.HIGHER).withBar(1),
        Ratio.of("mysql_with_history_vs_without", WITH_HISTORY, RELAY, Better.HIGHER).withBar(0.6),
        Ratio.of("mysql_append_vs_insert", APPEND, INSERT, Better.LOWER).withBar(1.25),
        RELAY,
        WITH_HISTORY,
        LOOP,
        APPEND,
        INSERT);
  }

  @Override
  public Map<String, Double> run(Side side, int round) throws Exception {
    execute("TRUNCATE outbox");
    if (side == Side.STOCK) {
      return Map.of(LOOP.key(), drain("outbox", this::startLoop));
    }
    Map<String, Double> values = new LinkedHashMap<>(writeSingly());
    for (String table :
        round % 2 == 0 ? List.of("outbox", "history") : List.of("history", "outbox")) {
      values.put(
          (table.equals("outbox") ? RELAY : WITH_HISTORY).key(),
          drain(table, topic -> startRelay(table)));
    }
    return Collections.unmodifiableMap(values);
  }

  private AutoCloseable startRelay(String table) {
    return OutboxRelay.builder()
        .url(server.jdbcUrl(DATABASE), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD)
        .kafka(Map.of("bootstrap.servers", broker.bootstrapServers()))
        .setting("table", table)
        .start();
  }

  private AutoCloseable startLoop(String topic) {
    FutureTask<Long> loop =
        new FutureTask<>(() -> {
          try (Connection connection = server.connect(DATABASE)) {
            return MySqlBatchLoop.drain(connection, broker.bootstrapServers(), topic);
          }
        });
    new Thread(loop, "batch-loop").start();
    return loop::get;
  }

  @SuppressWarnings("try") // it works in the background
  private double drain(String table, Function<String, AutoCloseable> start) throws Exception {
    String topic = write(table) + ".events";
    broker.createTopic(topic, 1);
    DrainClock clock = new DrainClock();
    try (TopicReader reader = new TopicReader(broker.bootstrapServers(), topic, 1);
        AutoCloseable draining = start.apply(topic)) {
      reader.readUntil(backlog, Duration.ofMinutes(10), clock);
    }
    return clock.eventsPerSecond();
  }

  /** Writes a backlog, and returns its aggregate type. */
  private String write(String table) throws SQLException {
    String type = "run_" + ++runs;
    OutboxWriter writer = OutboxWriter.builder().table(table).build();
    try (Connection connection = server.connect(DATABASE)) {
      connection.setAutoCommit(false);
      for (int from = 0; from < backlog; from += 1_000) {
        writer.appendAll(
            connection,
            BenchEvent.range(type, from, Math.min(1_000, backlog - from)).stream()
                .map(MySqlBenchmark::event)
                .toList());
        connection.commit();
      }
    }
    execute("ANALYZE TABLE " + table);
    return type;
  }

  private static OutboxEvent event(BenchEvent event) {
    return OutboxEvent.of(
        event.aggregateType(), event.aggregateId(), BenchEvent.EVENT_TYPE, event.payload());
  }

  /**
   * The two take turns. Their commits are left out, because the flush would hide the difference.
   */
  private Map<String, Double> writeSingly() throws SQLException {
    OutboxWriter writer = OutboxWriter.builder().table("written").build();
    int calls = Math.max(100, backlog / 10);
    long appending = 0;
    long inserting = 0;
    try (Connection connection = server.connect(DATABASE)) {
      connection.setAutoCommit(false);
      for (BenchEvent each : BenchEvent.range("written", 0, calls)) {
        OutboxEvent first = event(each);
        OutboxEvent second = event(each);
        long start = System.nanoTime();
        writer.append(connection, first);
        long between = System.nanoTime();
        insert(connection, second);
        appending += between - start;
        inserting += System.nanoTime() - between;
      }
      connection.commit();
    }
    return Map.of(APPEND.key(), appending / 1e3 / calls, INSERT.key(), inserting / 1e3 / calls);
  }

  private static void insert(Connection connection, OutboxEvent event) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement(SQL_INSERT)) {
      int index = 0;
      for (String value :
          List.of(
              event.id().toString(),
              event.aggregateType(),
              event.aggregateId(),
              event.eventType(),
              event.payloadJson())) {
        insert.setString(++index, value);
      }
      insert.executeUpdate();
    }
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = server.connect(DATABASE);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void close() {
    broker.close();
    server.close();
    folder.close();
  }
}
