package org.outboxconnect.simulation;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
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
            DebeziumStream.start(config, true, new NoWorker(), connection, origin));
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
  void write(List<Event> events) throws SQLException {
    holds(
        events.stream()
            .map(PostgresStoreIT::writing)
            .collect(Collectors.joining(", ", "SELECT true, ", "")));
  }

  private static String writing(Event event) {
    return "%s('%s', '%s', 'Changed', '%s', id => '%s')"
        .formatted(
            event.mode() == Event.Mode.TRANSIENT ? "outbox_write" : "outbox_append",
            event.aggregateType(),
            event.aggregateId(),
            event.payload().json,
            event.id());
  }

  @Override
  void advanceSlot(long lsn) throws SQLException {
    holds("SELECT true, pg_replication_slot_advance('outbox', '0/0'::pg_lsn + %d)".formatted(lsn));
  }

  @Override
  void dropSlot() {
    Wait.require(
        "the slot to be dropped",
        Duration.ofSeconds(30),
        () -> {
          holds(
              "SELECT count(pg_drop_replication_slot(slot_name)) > 0 FROM pg_replication_slots WHERE NOT active");
          return holds("SELECT count(*) = 0 FROM pg_replication_slots");
        });
  }

  @Override
  void retry(String id) throws SQLException {
    holds("SELECT true, outbox_release('{%s}')".formatted(id));
  }

  @Override
  void correctAndRetry(String id) throws SQLException {
    holds("SELECT true, outbox_correct('%s', '{\"payload\": {}}')".formatted(id));
    retry(id);
  }

  @Override
  void discard(String id) throws SQLException {
    holds("SELECT true, outbox_discard('{%s}')".formatted(id));
  }

  @Override
  boolean hasGap() throws SQLException {
    return holds("SELECT possible_gap IS NOT NULL FROM outbox_status");
  }

  private boolean holds(String query) throws SQLException {
    try (Connection connection = server.dataSource(database).getConnection();
        Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      return result.next() && result.getBoolean(1);
    }
  }
}
