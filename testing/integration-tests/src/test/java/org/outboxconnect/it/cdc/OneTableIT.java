package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;
import static org.outboxconnect.it.cdc.CdcPipeline.PASSWORD;

import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.process.Wait;

/**
 * The one-table setup, its move to the full installation and its way back. The pipeline's own
 * database has a full installation, which gives the records to compare with.
 */
@Tag("extended")
class OneTableIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  private static final String DATABASE = "small";
  private static final String SERVICE = "small_service";
  private static final String RELAY = "small_connector";
  private static final String GO_BACK = "uninstall --adopt public.outbox --to-one-table";
  private static final String SAMPLES = "sample.events";
  private static final byte[] BYTES = {0, -1, 10};
  private static final Map<String, String> TRACE =
      Map.of("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");

  private static final List<OutboxEvent> EVENTS =
      List.of(
          sample("o-1", "{\"b\":1.50,   \"a\":[1e2, null, {}], \"ü\": \"\\ud83d\\ude00\"}").build(),
          sample(" ключ ", "\"text\"").header("tenant", "eu").header("a", "").build(),
          sample("42", "null").build(),
          sample("o-1", "[\"%s\"]".formatted("toasted ".repeat(20_000))).build());

  @Test
  void should_give_the_same_records_and_move_to_the_full_installation_and_back_without_loss()
      throws Exception {
    List<String> ofFullInstallation = recordsOfFullInstallation();
    startOneTableSetup();
    OutboxWriter oneTable = traced().oneTable().build();
    OutboxWriter retaining = traced().oneTable().mode(OutboxMode.RETAINED).build();

    assertThat(recordsOf(oneTable)).isEqualTo(ofFullInstallation);
    assertThat(query("SELECT count(*) FROM outbox")).containsExactly("0");
    writeRetainedHistory(retaining);

    AtomicReference<OutboxWriter> deployed = new AtomicReference<>(oneTable);
    AtomicInteger binaries = new AtomicInteger();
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
                  if (aggregate == 1) {
                    writer.appendAll(connection, binaryAndTombstone(binaries.incrementAndGet()));
                  }
                  Queries.execute(connection, "SELECT pg_sleep(0.004)");
                  connection.commit();
                });
        TopicReader moved = PIPELINE.reader("moved.events")) {
      moved.await(100);

      outboxctl(0, "install --writer %s --adopt public.outbox".formatted(SERVICE));

      writers.awaitMore();
      deployed.set(traced().build());
      writers.awaitMore();
      assertThat(recordsOf(oneTable)).isEqualTo(ofFullInstallation);
      assertThat(query("SELECT concat(problem, possible_gap) FROM outbox_connect.outbox_status"))
          .containsExactly("");

      assertThat(outboxctl(1, GO_BACK)).contains("deploy every service with oneTable()");
      deployed.set(oneTable);
      writers.awaitMore();
      outboxctl(0, GO_BACK);
      writers.awaitMore();
      assertThat(outboxctl(0, "uninstall")).contains("These roles stay", RELAY, SERVICE);
      writers.finishAndVerify("moved.events");
    }

    verifyBinaries(binaries.get());
    assertThat(recordsOf(oneTable)).isEqualTo(ofFullInstallation);
    assertThat(query("SELECT tgname FROM pg_trigger")).isEmpty();
    assertThat(PIPELINE.rest().get("/connectors/outbox/offsets").toString()).doesNotContain("gap");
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
      statement.execute(Files.readString(CdcPipeline.root().resolve(OneTable.REPAIR)));
    }
    PIPELINE.create(
        CdcPipeline.confirmingOften(PIPELINE.packagedConnector("outbox-one-table.json"))
            .with("database.hostname", PIPELINE.stack().postgres().host())
            .with("database.port", String.valueOf(PIPELINE.stack().postgres().port()))
            .with("database.dbname", DATABASE)
            .with("database.user", RELAY));
  }

  /** Leaves a row that the connector has delivered and confirmed, but that looks unpublished. */
  private static void writeRetainedHistory(OutboxWriter retaining) throws SQLException {
    write(retaining, List.of(OutboxEvent.of("history", "h", "Retained", "{}")));
    String end = query("SELECT pg_current_wal_lsn()").get(0);
    String confirmed = "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '%s'";
    Wait.require(
        "the slot to pass the row", GENEROUS, () -> !query(confirmed.formatted(end)).isEmpty());
  }

  private static String outboxctl(int exitCode, String command) throws Exception {
    var postgres = PIPELINE.stack().postgres();
    String arguments =
        "%s --yes --url postgres://%s:%s@%s:%d/%s --connect %s"
            .formatted(
                command,
                postgres.user(),
                postgres.password(),
                postgres.host(),
                postgres.port(),
                DATABASE,
                PIPELINE.stack().connect().worker(0).restUrl());
    String output = Tools.run(exitCode, Tools.OUTBOXCTL, arguments);
    System.out.println(output);
    return output;
  }

  private static List<OutboxEvent> binaryAndTombstone(int number) {
    OutboxEvent.Builder binary = OutboxEvent.builder().payloadBytes(BYTES, "application/avro");
    return Stream.of(binary, OutboxEvent.builder().tombstone())
        .map(event -> event.aggregateType("binary").aggregateId("" + number).eventType("E").build())
        .toList();
  }

  /** Each key has first its bytes and then its tombstone. */
  private static void verifyBinaries(int keys) {
    Map<String, Set<String>> values = new HashMap<>();
    try (TopicReader reader = PIPELINE.reader("binary.events")) {
      Wait.require(
          "all binary events",
          GENEROUS,
          () -> {
            for (ConsumerRecord<byte[], byte[]> record : reader.await((int) reader.end())) {
              values
                  .computeIfAbsent(TopicReader.key(record), key -> new LinkedHashSet<>())
                  .add(Arrays.toString(record.value()));
            }
            return values.values().stream().mapToInt(Set::size).sum() >= 2 * keys;
          });
    }
    assertThat(values).hasSize(keys);
    assertThat(values.values().stream().map(List::copyOf).distinct())
        .containsExactly(List.of(Arrays.toString(BYTES), "null"));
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
