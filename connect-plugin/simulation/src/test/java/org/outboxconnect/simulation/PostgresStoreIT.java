package org.outboxconnect.simulation;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
import org.outboxconnect.connect.internal.cdc.reader.PumpedStream;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("ci")
class PostgresStoreIT extends StoreContractTest {

  private static final AtomicInteger DATABASES = new AtomicInteger();
  private static PostgresServer server;

  private final String database = "contract_" + DATABASES.incrementAndGet();

  @BeforeAll
  static void startServer() {
    server = PostgresServer.builder().start(WorkFolder.create());
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @BeforeEach
  void install() throws SQLException {
    server.createDatabase(database, "migrated", SchemaScripts.OUTBOX::apply);
    try (Connection connection = server.dataSource(database).getConnection()) {
      SchemaScripts.ADMIN.apply(connection);
    }
  }

  @AfterEach
  void removeSlot() throws Exception {
    endSession();
    dropSlot();
  }

  @Override
  CdcConfig config() {
    Map<String, String> settings = new HashMap<>(CdcSimulation.config(true, false).given());
    settings.put("database.hostname", server.host());
    settings.put("database.port", Integer.toString(server.port()));
    settings.put("database.dbname", database);
    settings.put("database.user", server.user());
    settings.put("database.password", server.password());
    return new CdcConfig(settings);
  }

  @Override
  CdcStore connect() throws SQLException {
    CdcConfig config = config();
    return new PostgresCdcStore(
        config,
        (connection, origin) ->
            PumpedStream.start(
                DebeziumStream.start(config, true, new NoWorker(), connection, origin, false),
                config.slot()));
  }

  /** The stream gives Debezium an offset reader of its own. */
  private static final class NoWorker implements SourceTaskContext {
    @Override
    public Map<String, String> configs() {
      return Map.of();
    }

    @Override
    public OffsetStorageReader offsetStorageReader() {
      throw new UnsupportedOperationException();
    }

    @Override
    public PluginMetrics pluginMetrics() {
      throw new UnsupportedOperationException();
    }
  }

  @Override
  Writer begin() throws SQLException {
    Connection connection = server.dataSource(database).getConnection();
    connection.setAutoCommit(false);
    Statement statement = connection.createStatement();
    return new Writer() {
      @Override
      public void write(Event event) throws SQLException {
        statement.execute(
            "SELECT outbox_write('%s', '%s', '%s', '%s', id => '%s')"
                .formatted(
                    event.aggregateType(),
                    event.aggregateId(),
                    event.eventType(),
                    event.payload().json,
                    event.rowId()));
      }

      @Override
      public void delete(Event event) throws SQLException {
        statement.execute("DELETE FROM outbox WHERE id = '%s'".formatted(event.rowId()));
      }

      @Override
      public void end(boolean commits) throws SQLException {
        try (connection) {
          statement.execute(commits ? "COMMIT" : "ROLLBACK");
        }
      }
    };
  }

  @Override
  long slotPosition() throws SQLException {
    return run("SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots");
  }

  @Override
  void dropSlot() {
    Wait.require(
        "the slot to be dropped",
        Duration.ofSeconds(30),
        () -> {
          run(
              "SELECT count(pg_drop_replication_slot(slot_name)) FROM pg_replication_slots WHERE NOT active");
          return run("SELECT count(*) FROM pg_replication_slots") == 0;
        });
  }

  @Override
  void restartSequence() throws SQLException {
    run("ALTER TABLE outbox ALTER position RESTART");
  }

  @Override
  void cacheSequence() throws SQLException {
    run("ALTER TABLE outbox ALTER position SET CACHE 5");
  }

  @Override
  void keepRows(boolean keeps) throws SQLException {
    run(
        keeps
            ? """
            CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER keep BEFORE UPDATE OR DELETE ON outbox FOR EACH ROW EXECUTE FUNCTION keep()
            """
            : "DROP TRIGGER keep ON outbox");
  }

  @Override
  void retry(RowKey key) throws SQLException {
    run("SELECT 0, outbox_release('{%s}')".formatted(key.id()));
  }

  @Override
  void correctAndRetry(RowKey key) throws SQLException {
    run(
        "SELECT 0, outbox_correct('%s', '{\"payload\": %s}')"
            .formatted(key.id(), Event.Payload.VALID.json));
    retry(key);
  }

  @Override
  void discard(RowKey key) throws SQLException {
    run("SELECT 0, outbox_discard('{%s}')".formatted(key.id()));
  }

  /** Runs a statement, and returns the first value of its result, or 0 if it has none. */
  private long run(String sql) throws SQLException {
    try (Connection connection = server.dataSource(database).getConnection();
        Statement statement = connection.createStatement()) {
      ResultSet result = statement.execute(sql) ? statement.getResultSet() : null;
      return result != null && result.next() ? result.getLong(1) : 0;
    }
  }
}
