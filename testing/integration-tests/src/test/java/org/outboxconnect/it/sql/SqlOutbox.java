package org.outboxconnect.it.sql;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxHousekeeping;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.TestEvent;

/** An outbox for the store contract, under either host. */
@SuppressWarnings("try")
final class SqlOutbox implements OutboxUnderTest {

  private static final AtomicInteger NUMBER = new AtomicInteger();
  private static final Map<String, String> RENDERED = new HashMap<>();

  private final TestDatabase database;
  private final ConnectRest connect;
  private final OutboxAdmin admin;
  private final OutboxWriter writer = OutboxWriter.builder().build();
  private final boolean isSqlite;
  private final SpyingPool spy;

  /** Without Connect, its relays are embedded. */
  SqlOutbox(SqlProduct product, ConnectRest connect) {
    this.database = new TestDatabase(product).installed();
    this.connect = connect;
    this.spy = new SpyingPool(database.pool);
    this.admin = database.admin.outbox("outbox");
    this.isSqlite = product == SqlProduct.SQLITE;
  }

  /** SQLite has one writer at a time, so there a transaction writes only when it ends. */
  @Override
  public Transaction begin() throws SQLException {
    Connection connection = database.pool.getConnection();
    List<OutboxEvent> pending = new ArrayList<>();
    return new Transaction() {
      @Override
      public void append(TestEvent event) throws SQLException {
        append(event.toOutboxEvent());
      }

      @Override
      public void append(OutboxEvent event) throws SQLException {
        pending.add(event);
        if (!isSqlite) {
          flush();
        }
      }

      private void flush() throws SQLException {
        if (!pending.isEmpty()) {
          connection.setAutoCommit(false);
          writer.appendAll(connection, pending);
        }
        pending.clear();
      }

      @Override
      public void commit() throws SQLException {
        flush();
        connection.commit();
      }

      @Override
      public void close() throws SQLException {
        flush();
        connection.close();
      }
    };
  }

  @Override
  public void writeAll(List<TestEvent> events) throws SQLException {
    database.write(events.stream().map(TestEvent::toOutboxEvent).toArray(OutboxEvent[]::new));
  }

  /** H2 and SQLite do not count the rows that they examine. */
  @Override
  public OptionalLong reads() {
    return OptionalLong.of(
        isSqlite || database.server.product() == SqlProduct.H2
            ? spy.rows.get()
            : database.rowsExamined());
  }

  @Override
  public Relay startRelay(Map<String, String> settings) throws Exception {
    return connect == null ? startEmbedded(settings) : startConnector(settings);
  }

  /** The relay borrows a connection for each operation, so a pool that hangs freezes it. */
  private Relay startEmbedded(Map<String, String> settings) {
    ReadWriteLock frozen = new ReentrantReadWriteLock();
    DataSource gated =
        new HikariDataSource() {
          @Override
          public Connection getConnection() throws SQLException {
            frozen.readLock().lock();
            try {
              return spy.getConnection();
            } finally {
              frozen.readLock().unlock();
            }
          }
        };
    OutboxRelay.Builder builder = database.relay().dataSource(gated);
    settings.forEach(builder::setting);
    return relay(
        builder.start(),
        () -> {
          frozen.writeLock().lockInterruptibly();
          return frozen.writeLock()::unlock;
        });
  }

  private Relay startConnector(Map<String, String> settings) throws Exception {
    TcpProxy proxy = TcpProxy.to(SqlDatabaseServer.HOST, database.server.port());
    String url = database.server.jdbcUrl(database.name, proxy.port());
    ConnectorFile file =
        ConnectorFile.parse(render(url, settings.get("explicit.topics")))
            .named("polling-" + NUMBER.incrementAndGet())
            .with("tasks.max", "2")
            .with("database.password", SqlDatabaseServer.PASSWORD);
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      file = file.with(setting.getKey(), setting.getValue());
    }
    String name = file.name();
    connect.create(file);
    connect.awaitRunning(name);
    return relay(
        () -> {
          try (proxy) {
            connect.stop(name);
            Wait.require(
                "the tasks to stop",
                TestDatabase.PATIENCE,
                () -> connect.status(name).tasks().isEmpty());
            connect.delete(name);
          }
        },
        () -> {
          proxy.stall();
          return proxy::restore;
        });
  }

  /** Each call of outboxctl starts a JVM, so connectors that differ only in their URL share one. */
  private String render(String url, String explicitTopics) throws Exception {
    SqlProduct product = database.server.product();
    String command =
        "config render --db-user %s --url URL%s"
            .formatted(
                SqlDatabaseServer.USER,
                explicitTopics == null ? "" : " --explicit-topics " + explicitTopics);
    String key = product + command;
    if (!RENDERED.containsKey(key)) {
      RENDERED.put(
          key,
          Tools.run(0, Tools.OUTBOXCTL, command.replace("URL", url), product)
              .replace(url, "{url}"));
    }
    return RENDERED.get(key).replace("{url}", url);
  }

  private static Relay relay(AutoCloseable stop, Callable<AutoCloseable> freeze) {
    AtomicBoolean isClosed = new AtomicBoolean();
    return new Relay() {
      @Override
      public AutoCloseable freeze() throws Exception {
        return freeze.call();
      }

      @Override
      public void close() throws Exception {
        if (!isClosed.getAndSet(true)) {
          stop.close();
        }
      }
    };
  }

  @Override
  public Status status() {
    RelayStatus status = admin.status();
    return new Status(
        status.waiting(),
        status.parked().count(),
        status.errors().count(),
        status.instances().size(),
        status.instances().stream().mapToInt(RelayStatus.Instance::buckets).sum(),
        status.maxEventAge());
  }

  @Override
  public int revokeOwnership() throws SQLException {
    // A relay whose mark has failed may be between two leases.
    Wait.until(Duration.ofSeconds(10), () -> status().owners() > 0);
    try (Connection connection = database.pool.getConnection()) {
      return Sql.of(connection).orElseThrow().update("DELETE FROM outbox_relay");
    }
  }

  /** A lock would stop all of SQLite, and MySQL's relay would wait for it for 30 seconds. */
  @Override
  public AutoCloseable blockMarking() {
    database.run(
        isSqlite
            ? "CREATE TRIGGER blocked BEFORE UPDATE ON outbox BEGIN SELECT RAISE(ABORT, 'blocked'); END"
            : "ALTER TABLE outbox ADD CONSTRAINT blocked CHECK (published_at IS NULL)");
    return () ->
        database.run(
            isSqlite ? "DROP TRIGGER blocked" : "ALTER TABLE outbox DROP CONSTRAINT blocked");
  }

  @Override
  public void releaseParked() {
    admin
        .parked()
        .release(admin.parked().list(null, 100).stream().map(ParkedEvents.Parked::id).toList());
  }

  @Override
  public void discard(UUID eventId) {
    admin.parked().discard(List.of(eventId.toString()));
  }

  @Override
  public long cleanUp() throws SQLException {
    return OutboxHousekeeping.of(database.pool).retention(Duration.ZERO).cleanUp();
  }

  @Override
  public void replay(String aggregateType, String aggregateId) {
    admin
        .replay(
            new OutboxAdmin.Selection(null, aggregateType, aggregateId, null, null, null),
            UUID.randomUUID(),
            null)
        .advance(100);
  }

  @Override
  public void close() {
    database.close();
  }
}
