package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.CdcPipeline.PASSWORD;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.process.Wait;

/**
 * The one-table setup and its move to the full installation. The pipeline's own database has a full
 * installation, which gives the records to compare with.
 */
@Tag("extended")
class OneTableIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private static final String DATABASE = "small";
  private static final String SERVICE = "small_service";
  private static final String RELAY = "small_connector";
  private static final String SAMPLES = "sample.events";
  private static final Map<String, String> TRACE =
      Map.of("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");

  private static final List<OutboxEvent> EVENTS =
      List.of(
          sample("o-1", "{\"b\":1.50,   \"a\":[1e2, null, {}], \"ü\": \"\\ud83d\\ude00\"}").build(),
          sample(" ключ ", "\"text\"").header("tenant", "eu").header("a", "").build(),
          sample("42", "null").build(),
          sample("o-1", "[\"%s\"]".formatted("toasted ".repeat(20_000))).build());

  @Test
  void should_give_the_same_records_and_move_to_the_full_installation_without_loss()
      throws Exception {
    List<String> ofFullInstallation = recordsOfFullInstallation();
    startOneTableSetup();
    OutboxWriter oneTable = traced().oneTable().build();
    OutboxWriter retaining = traced().oneTable().mode(OutboxMode.RETAINED).build();

    assertThat(recordsOf(oneTable)).isEqualTo(ofFullInstallation);
    assertThat(query("SELECT count(*) FROM outbox")).containsExactly("0");
    writeRetainedHistory(retaining);

    AtomicReference<OutboxWriter> deployed = new AtomicReference<>(oneTable);
    try (PlainWriters writers =
            new PlainWriters(
                PIPELINE,
                OneTableIT::service,
                (connection, aggregate, number) -> {
                  OutboxWriter writer = aggregate == 0 ? retaining : deployed.get();
                  String key = Integer.toString(aggregate);
                  writer.append(connection, OutboxEvent.of("moved", key, "RolledBack", "-1"));
                  connection.rollback();
                  writer.append(connection, OutboxEvent.of("moved", key, "Placed", "" + number));
                  Queries.execute(connection, "SELECT pg_sleep(0.004)");
                  connection.commit();
                });
        TopicReader moved = PIPELINE.reader("moved.events")) {
      moved.await(100);
      PIPELINE.rest().delete(CONNECTOR);
      Wait.require(
          "the slot to be free",
          GENEROUS,
          () -> query("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
      writers.awaitMore(); // these exist only in the slot

      moveToFullInstallation();

      deployed.set(traced().oneTable().build());
      writers.awaitMore();
      deployed.set(traced().build());
      writers.finishAndVerify("moved.events");
    }

    assertThat(recordsOf(oneTable)).isEqualTo(ofFullInstallation);
    assertThat(query("SELECT concat(problem, possible_gap) FROM outbox_connect.outbox_status"))
        .containsExactly("");
    try (TopicReader history = PIPELINE.reader("history.events")) {
      write(oneTable, List.of(OutboxEvent.of("history", "h", "Last", "\"last\"")));
      assertThat(history.awaitText("last")).as("a confirmed row is not sent again").hasSize(2);
    }
  }

  private static List<String> recordsOfFullInstallation() throws SQLException {
    PIPELINE.createConnector();
    try (Connection service = PIPELINE.service();
        TopicReader samples = PIPELINE.reader(SAMPLES)) {
      traced().build().appendAll(service, EVENTS);
      service.commit();
      return bytesOf(samples.await(EVENTS.size()));
    } finally {
      PIPELINE.removeRelay();
    }
  }

  private static void startOneTableSetup() throws Exception {
    PIPELINE.stack().postgres().createDatabase(DATABASE);
    String script = Files.readString(CdcPipeline.root().resolve("schema/one-table/outbox.sql"));
    try (Connection admin = admin();
        Statement statement = admin.createStatement()) {
      statement.execute("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(SERVICE, PASSWORD));
      statement.execute(
          "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s'".formatted(RELAY, PASSWORD));
      statement.execute(script.replace("my_service", SERVICE));
      statement.execute("SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')");
    }
    PIPELINE.create(
        CdcPipeline.confirmingOften(PIPELINE.packagedConnector("outbox-one-table.json"))
            .with("database.dbname", DATABASE)
            .with("database.user", RELAY));
  }

  /** Leaves a row that Debezium has delivered and confirmed, but that looks unpublished. */
  private static void writeRetainedHistory(OutboxWriter retaining) throws SQLException {
    write(retaining, List.of(OutboxEvent.of("history", "h", "Retained", "{}")));
    String end = query("SELECT pg_current_wal_lsn()").get(0);
    String confirmed = "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '%s'";
    Wait.require(
        "the slot to pass the row", GENEROUS, () -> !query(confirmed.formatted(end)).isEmpty());
  }

  private static void moveToFullInstallation() throws Exception {
    var postgres = PIPELINE.stack().postgres();
    String arguments =
        "install --yes --store-password --url postgres://%s:%s@%s:%d/%s --connect %s --bootstrap-server %s --db-user %s --writer %s --copy-after 0s --adopt public.outbox --adopt-arg slot_name=outbox"
            .formatted(
                postgres.user(),
                postgres.password(),
                postgres.host(),
                postgres.port(),
                DATABASE,
                PIPELINE.stack().connect().worker(0).restUrl(),
                PIPELINE.stack().broker().bootstrapServers(),
                RELAY,
                SERVICE);
    System.out.println(
        Tools.run(0, Tools.OUTBOXCTL, arguments, Map.of("OUTBOX_DB_PASSWORD", PASSWORD)));
  }

  /** Writes the samples alone and as a list, and returns the distinct new records. */
  private static List<String> recordsOf(OutboxWriter writer) throws SQLException {
    try (TopicReader samples = PIPELINE.reader(SAMPLES)) {
      int before = samples.await((int) samples.end()).size();
      for (OutboxEvent event : EVENTS) {
        write(writer, List.of(event));
      }
      write(writer, EVENTS);
      List<ConsumerRecord<byte[], byte[]>> all = samples.await(before + 2 * EVENTS.size());
      return bytesOf(all.subList(before, all.size()));
    }
  }

  /** The partition, key, value and ordered headers of each distinct record. */
  private static List<String> bytesOf(List<ConsumerRecord<byte[], byte[]>> records) {
    HexFormat hex = HexFormat.of();
    List<String> texts = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> record : records) {
      StringBuilder text = new StringBuilder().append(record.partition());
      record.headers().forEach(one -> text.append(" " + one.key() + hex.formatHex(one.value())));
      texts.add(text + " " + hex.formatHex(record.key()) + " " + hex.formatHex(record.value()));
    }
    return texts.stream().distinct().sorted().toList();
  }

  private static OutboxEvent.Builder sample(String key, String payload) {
    return OutboxEvent.builder()
        .id(UUID.randomUUID())
        .aggregateType("sample")
        .aggregateId(key)
        .eventType("Sampled")
        .payloadJson(payload);
  }

  private static OutboxWriter.Builder traced() {
    return OutboxWriter.builder().traceContext(() -> TRACE);
  }

  private static void write(OutboxWriter writer, List<OutboxEvent> events) throws SQLException {
    try (Connection service = service()) {
      writer.appendAll(service, events);
      service.commit();
    }
  }

  private static Connection service() throws SQLException {
    String url = PIPELINE.stack().postgres().jdbcUrl(DATABASE);
    Connection connection = DriverManager.getConnection(url, SERVICE, PASSWORD);
    connection.setAutoCommit(false);
    return connection;
  }

  private static Connection admin() throws SQLException {
    return PIPELINE.stack().postgres().dataSource(DATABASE).getConnection();
  }

  private static List<String> query(String sql) throws SQLException {
    try (Connection admin = admin()) {
      return Queries.query(admin, sql, row -> row.getString(1));
    }
  }
}
