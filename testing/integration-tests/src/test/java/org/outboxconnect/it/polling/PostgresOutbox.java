package org.outboxconnect.it.polling;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxHousekeeping;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.RelayInstance;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.OutboxUnderTest.Transaction;
import org.outboxconnect.storecontract.TestEvent;

/** An outbox in a database of its own, which relays reach through a proxy each. */
@SuppressWarnings("try")
public final class PostgresOutbox implements OutboxUnderTest {

  private static final AtomicInteger NUMBER = new AtomicInteger();
  private static final String OWNERS =
      " FROM pg_stat_activity WHERE datname = current_database() AND application_name ~ '^outbox-polling( |$)'";

  /** Starts a relay that connects to this port, and returns what stops it. */
  interface Host {
    AutoCloseable start(PostgresOutbox outbox, int port, Map<String, String> settings)
        throws Exception;
  }

  final PostgresServer server;
  final String database = "outbox_" + NUMBER.incrementAndGet();
  private final Host host;
  private final HikariDataSource pool = new HikariDataSource();
  private final OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.RETAINED).build();

  PostgresOutbox(PostgresServer server, Host host) throws SQLException {
    this.server = server;
    this.host = host;
    server.createDatabase(database);
    pool.setDataSource(server.dataSource(database));
    pool.setMinimumIdle(0);
    try (Connection connection = server.dataSource(database).getConnection()) {
      SchemaScripts.OUTBOX.apply(connection);
    }
  }

  static Host embedded(String bootstrapServers) {
    return (outbox, port, settings) -> {
      OutboxRelay.Builder builder = outbox.builder(port, bootstrapServers);
      settings.forEach(builder::setting);
      return builder.start();
    };
  }

  static Host connect(CdcPipeline pipeline) {
    return (outbox, port, settings) -> {
      ConnectorFile file =
          pipeline
              .packagedConnector("outbox-polling.json")
              .named("polling-" + NUMBER.incrementAndGet())
              .with("tasks.max", "2")
              .with("explicit.topics", "") // validation refuses to drop them by omission
              .with("database.port", Integer.toString(port))
              .with("database.dbname", outbox.database)
              .with("database.user", outbox.server.user())
              .with("database.password", outbox.server.password());
      if (settings.containsKey("explicit.topics")) {
        file = file.with("key.converter", "org.outboxconnect.connect.OutboxConverter");
      }
      for (Map.Entry<String, String> setting : settings.entrySet()) {
        file = file.with(setting.getKey(), setting.getValue());
      }
      pipeline.create(file);
      String name = file.name();
      return () -> {
        pipeline.rest().stop(name);
        Wait.require(
            "the tasks to stop",
            CdcPipeline.GENEROUS,
            () -> pipeline.rest().status(name).tasks().isEmpty());
        pipeline.rest().delete(name);
      };
    };
  }

  OutboxRelay.Builder builder(int port, String bootstrapServers) {
    return OutboxRelay.builder()
        .url(
            "jdbc:postgresql://127.0.0.1:%d/%s".formatted(port, database),
            server.user(),
            server.password())
        .kafka(Map.of("bootstrap.servers", bootstrapServers));
  }

  /** For the tools. */
  String url() {
    return "postgres://%s:%s@127.0.0.1:%d/%s"
        .formatted(server.user(), server.password(), server.port(), database);
  }

  @Override
  public Transaction begin() throws SQLException {
    Connection connection = pool.getConnection();
    connection.setAutoCommit(false);
    return new Transaction() {
      @Override
      public void append(TestEvent event) throws SQLException {
        append(event.toOutboxEvent());
      }

      @Override
      public void append(OutboxEvent event) throws SQLException {
        writer.append(connection, event);
      }

      @Override
      public void commit() throws SQLException {
        connection.commit();
      }

      @Override
      public void close() throws SQLException {
        connection.close();
      }
    };
  }

  /** A session reports its counts once a second. */
  @Override
  public OptionalLong reads() throws SQLException {
    return OptionalLong.of(
        query(
            "SELECT seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'outbox') FROM pg_stat_user_tables WHERE relname = 'outbox'",
            row -> row.getLong(1)));
  }

  @Override
  public Relay startRelay(Map<String, String> settings) throws Exception {
    TcpProxy proxy = TcpProxy.to(server.host(), server.port());
    AutoCloseable relay = host.start(this, proxy.port(), settings);
    AtomicBoolean isClosed = new AtomicBoolean();
    return new Relay() {
      @Override
      public AutoCloseable freeze() {
        proxy.stall();
        return proxy::restore;
      }

      @Override
      public void close() throws Exception {
        if (!isClosed.getAndSet(true)) {
          try (proxy) {
            relay.close();
          }
        }
      }
    };
  }

  @Override
  public Status status() throws SQLException {
    List<RelayInstance> instances = instances();
    return query(
        "SELECT (SELECT count(*) FROM outbox WHERE published_at IS NULL), parked_events, publish_errors, extract(epoch FROM max_event_age) * 1000 FROM outbox_status",
        row ->
            new Status(
                row.getLong(1),
                row.getLong(2),
                row.getLong(3),
                instances.size(),
                instances.stream().mapToInt(RelayInstance::buckets).sum(),
                Duration.ofMillis((long) row.getDouble(4))));
  }

  List<RelayInstance> instances() throws SQLException {
    return query(
        "SELECT %s AS holders".formatted(RelayInstance.column("'outbox'::regclass::oid")),
        row -> RelayInstance.read(row, "holders"));
  }

  @Override
  public int revokeOwnership() throws SQLException {
    return query("SELECT count(pg_terminate_backend(pid))" + OWNERS, row -> row.getInt(1));
  }

  @Override
  public AutoCloseable blockMarking() throws SQLException {
    Connection connection = pool.getConnection();
    connection.setAutoCommit(false);
    Queries.run(connection, "SELECT FROM outbox FOR UPDATE");
    return connection;
  }

  @Override
  public void releaseParked() throws SQLException {
    run("SELECT outbox_release()");
  }

  @Override
  public void discard(UUID eventId) throws SQLException {
    run("SELECT outbox_discard('{%s}')".formatted(eventId));
  }

  @Override
  public long cleanUp() throws SQLException {
    return OutboxHousekeeping.of(pool).retention(Duration.ZERO).cleanUp();
  }

  @Override
  public void replay(String aggregateType, String aggregateId) throws Exception {
    Tools.run(
        0,
        Tools.OUTBOXCTL,
        "replay --yes --not-compacted --url %s --aggregate-type %s --aggregate-id %s"
            .formatted(url(), aggregateType, aggregateId));
  }

  void run(String sql) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      Queries.run(connection, sql);
    }
  }

  <T> T query(String sql, Queries.RowMapper<T> mapper) throws SQLException {
    try (Connection connection = pool.getConnection()) {
      return Queries.query(connection, sql, mapper).get(0);
    }
  }

  @Override
  public void close() {
    pool.close();
  }
}
