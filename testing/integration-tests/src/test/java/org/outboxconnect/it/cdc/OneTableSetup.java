package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.CdcPipeline.PASSWORD;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * A one-table setup with default settings, on a PostgreSQL server of its own. Its connector runs on
 * the pipeline's worker. Each event's payload is a number.
 */
final class OneTableSetup implements AutoCloseable {

  static final String TABLE_FILE = "schema/one-table/outbox.sql";
  static final OutboxWriter WRITER = OutboxWriter.builder().oneTable().build();

  /** The name of the connector, and the aggregate type. */
  final String name = "t" + UUID.randomUUID().toString().replace("-", "");

  final String topic = name + ".events";
  final PostgresServer server;
  private final CdcPipeline pipeline;
  private final WorkFolder folder = WorkFolder.create();

  /** Starts the server, and creates the two logins. */
  OneTableSetup(CdcPipeline pipeline, int major) throws SQLException {
    this.pipeline = pipeline;
    this.server = PostgresServer.builder().major(major).start(folder);
    run(
        "CREATE ROLE my_service LOGIN PASSWORD '%s'".formatted(PASSWORD),
        "CREATE ROLE outbox_connector LOGIN REPLICATION PASSWORD '%s'".formatted(PASSWORD));
  }

  /** Creates the table, the publication and the slot. */
  void install() throws Exception {
    run(file(TABLE_FILE));
    repair();
  }

  void repair() throws Exception {
    run(file(OneTable.REPAIR));
  }

  static String file(String path) throws IOException {
    return Files.readString(CdcPipeline.root().resolve(path));
  }

  ConnectorFile connector() {
    return connector("outbox-one-table.json");
  }

  ConnectorFile connector(String preset) {
    return pipeline
        .packagedConnector(preset)
        .named(name)
        .with("topic.prefix", name)
        .with("database.port", Integer.toString(server.port()))
        .with("database.dbname", "postgres");
  }

  /** Installs, starts the connector, and waits until the slot has confirmed the event 0. */
  void start() throws Exception {
    install();
    pipeline.create(connector());
    write(0, 0);
    awaitConfirmation();
  }

  void stopConnector() {
    pipeline.stopTasks(name);
    Wait.require(
        "the slot to be free",
        GENEROUS,
        () -> query("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
  }

  /** Waits until the slot is confirmed beyond everything that has been written. */
  void awaitConfirmation() throws SQLException {
    String isPassed =
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = 'outbox' AND confirmed_flush_lsn > '%s'"
            .formatted(query("SELECT pg_current_wal_lsn()").get(0));
    Wait.require("the slot to advance", GENEROUS, () -> !query(isPassed).isEmpty());
  }

  /** Writes the events with these numbers for one key, each in its own transaction. */
  void write(int first, int last) throws SQLException {
    write(WRITER, first, last);
  }

  void write(OutboxWriter writer, int first, int last) throws SQLException {
    for (int number = first; number <= last; number++) {
      write(writer, OutboxEvent.of(name, "key", "Numbered", Integer.toString(number)));
    }
  }

  void write(OutboxWriter writer, OutboxEvent event) throws SQLException {
    try (Connection service = service()) {
      writer.append(service, event);
      service.commit();
    }
  }

  /** Asserts that the first deliveries are exactly the events from 0 to this number, in order. */
  void assertDeliveredUpTo(int last) {
    Map<String, List<Integer>> expected =
        Map.of("key", IntStream.rangeClosed(0, last).boxed().toList());
    try (TopicReader reader = pipeline.reader(topic)) {
      assertThat(ShardLoad.firsts(reader.awaitFirsts(expected))).isEqualTo(expected);
    }
  }

  String awaitFailure() {
    Wait.require("the task to fail", GENEROUS, () -> pipeline.rest().status(name).failed());
    return pipeline.rest().status(name).traces();
  }

  /** The offset that Connect has stored, with its numeric entries. */
  Map<String, Long> offset() {
    JsonNode stored = pipeline.rest().offsets(name).at("/offsets/0/offset");
    Map<String, Long> numbers = new HashMap<>();
    stored.fieldNames().forEachRemaining(key -> numbers.put(key, stored.get(key).asLong()));
    return numbers;
  }

  Optional<PossibleGap> gap() {
    return PossibleGap.inOffset(offset());
  }

  PossibleGap awaitGap() {
    Wait.require("a possible gap in the offsets", GENEROUS, () -> gap().isPresent());
    return gap().orElseThrow();
  }

  long endOfWal() throws SQLException {
    return Long.parseLong(query("SELECT pg_current_wal_insert_lsn() - '0/0'").get(0));
  }

  /** Writes about 4 MB of WAL for another table. */
  void writeOtherWal() throws SQLException {
    run(
        "CREATE TABLE padding AS SELECT repeat('x', 1000) FROM generate_series(1, 4000)",
        "DROP TABLE padding");
  }

  int rows() throws SQLException {
    return Integer.parseInt(query("SELECT count(*) FROM outbox").get(0));
  }

  Connection service() throws SQLException {
    Connection connection = DriverManager.getConnection(server.jdbcUrl(), "my_service", PASSWORD);
    connection.setAutoCommit(false);
    return connection;
  }

  /** Runs statements in one session of the superuser, each in a transaction of its own. */
  void run(String... statements) throws SQLException {
    try (Connection admin = server.connect()) {
      for (String sql : statements) {
        Queries.execute(admin, sql);
      }
    }
  }

  List<String> query(String sql) throws SQLException {
    try (Connection admin = server.connect()) {
      return Queries.query(admin, sql, row -> row.getString(1));
    }
  }

  @Override
  public void close() {
    try (folder;
        server) {
      if (pipeline.rest().get("/connectors").toString().contains(name)) {
        pipeline.stopTasks(name);
        pipeline.rest().delete(name);
      }
    }
  }
}
