package org.outboxconnect.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.operations.internal.Outboxctl;
import org.outboxconnect.operations.internal.cli.Terminal;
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
    return PostgresCalls.config(server, database);
  }

  @Override
  CdcStore connect() throws SQLException {
    return PostgresCalls.connect(config());
  }

  @Override
  void write(List<Event> events) throws SQLException {
    holds(
        events.stream()
            .map(PostgresCalls::writing)
            .collect(Collectors.joining(", ", "SELECT true, ", "")));
  }

  @Override
  void copyEveryEvent() throws SQLException {
    holds("SELECT true, outbox_set_copy_after('0s')");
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
  boolean spill() {
    return outboxctl("spill", "--yes", "--wait", "1s") == 0;
  }

  @Override
  void recover() {
    assertThat(outboxctl("recover", "--yes")).isZero();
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

  private int outboxctl(String... arguments) {
    String url =
        "postgres://%s:%s@%s:%d/%s"
            .formatted(server.user(), server.password(), server.host(), server.port(), database);
    PrintWriter log = new PrintWriter(System.out, true, UTF_8);
    Terminal terminal =
        new Terminal(
            new BufferedReader(new StringReader("")),
            log,
            log,
            false,
            Map.of(
                "OUTBOXCTL_URL",
                url,
                "OUTBOXCTL_CONNECT",
                "",
                "OUTBOXCTL_BOOTSTRAP_SERVER",
                "",
                "HOME",
                "/nonexistent"),
            Clock.systemUTC());
    return Outboxctl.run(terminal, arguments);
  }
}
