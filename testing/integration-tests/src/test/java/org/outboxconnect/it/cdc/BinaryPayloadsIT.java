package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** Seeded random values, and null for a tombstone, from SQL to the topic. */
@Tag("extended")
class BinaryPayloadsIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @AfterEach
  void removeRelay() throws SQLException {
    for (var name : PIPELINE.rest().get("/connectors")) {
      if (!name.asText().equals(CdcPipeline.CONNECTOR)) {
        PIPELINE.stopTasks(name.asText());
        PIPELINE.rest().delete(name.asText());
      }
    }
    PIPELINE.removeRelay();
    PIPELINE.createSlot();
  }

  private static List<byte[]> values(long seed) {
    List<byte[]> values = new ArrayList<>();
    for (String text : List.of("", " ", "\0", "null", "\"\"", "{\"b\":1.0, \"a\":1e2}")) {
      values.add(text.getBytes(UTF_8));
    }
    values.add(null);
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 60; i++) {
      byte[] value = new byte[i == 0 ? 900_000 : random.nextInt(1 << random.nextInt(1, 14))];
      random.nextBytes(value);
      values.add(i % 10 == 9 ? null : value);
    }
    return values;
  }

  private static void write(String mode, String type, List<byte[]> values) throws SQLException {
    try (Connection service = PIPELINE.service()) {
      for (byte[] value : values) {
        String call = value == null ? "tombstone(?, 'a', 'E')" : "bytes(?, 'a', 'E', ?)";
        try (PreparedStatement write =
            service.prepareStatement("SELECT outbox_" + mode + "_" + call)) {
          write.setString(1, type);
          if (value != null) {
            write.setBytes(2, value);
          }
          write.execute();
        }
      }
      service.commit();
    }
  }

  private static void assertArrives(String type, List<byte[]> values) {
    try (TopicReader reader = PIPELINE.reader(type + ".events")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(values.size());
      for (int i = 0; i < values.size(); i++) {
        ConsumerRecord<byte[], byte[]> record = records.get(i);
        assertThat(Arrays.equals(record.value(), values.get(i))).as("%s, %d", type, i).isTrue();
        assertThat(record.headers())
            .extracting(Header::key)
            .filteredOn(name -> !name.equals("outboxReplayId"))
            .containsExactlyInAnyOrder(
                record.value() == null
                    ? new String[] {"id", "eventId", "eventType"}
                    : new String[] {"id", "eventId", "eventType", "content-type"});
      }
    }
  }

  private static void awaitAccepted() {
    Wait.require(
        "the relay to declare binary payloads",
        CdcPipeline.GENEROUS,
        () ->
            !PIPELINE
                .watch("SELECT 1 FROM outbox_registry AS e WHERE outbox_accepts_binary(e)")
                .isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox-cdc.json", "outbox-polling.json"})
  void should_arrive_unchanged_in_every_mode_and_in_a_replay(String preset) throws Exception {
    boolean polling = preset.contains("polling");
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY);
    PIPELINE.create(PIPELINE.packagedConnector(preset));
    awaitAccepted();
    String prefix = polling ? "polled-" : "streamed-";

    for (String mode : List.of("write", "append")) {
      write(mode, prefix + mode, values(mode.hashCode()));
      assertArrives(prefix + mode, values(mode.hashCode()));
    }

    PIPELINE.awaitSettled();
    if (!polling) {
      assertThat(PIPELINE.texts("SELECT DISTINCT aggregate_type FROM outbox"))
          .containsExactly("streamed-append");
    }

    PIPELINE.run("UPDATE outbox SET published_at = NULL WHERE aggregate_type LIKE '%append'");
    List<byte[]> twice = values("append".hashCode());
    twice.addAll(values("append".hashCode()));
    assertArrives(prefix + "append", twice);
  }

  @Test
  void should_arrive_unchanged_from_the_table_and_in_quarantine() throws Exception {
    PIPELINE.run("SELECT outbox_allow_binary(), pg_drop_replication_slot('outbox')");
    List<byte[]> values = values(1);
    write("write", "listed", values);
    write("write", "unlisted", values);
    PIPELINE.awaitStatus("pending_rows = " + 2 * values.size());
    PIPELINE.createSlot();

    PIPELINE.create(
        PIPELINE
            .packagedConnector()
            .with("transforms.guard.aggregate.types", "listed")
            .with("transforms.guard.on.violation", "quarantine"));

    assertArrives("listed", values);
    try (TopicReader reader = PIPELINE.reader("outbox.quarantine")) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(values.size());
      assertThat(
              Arrays.deepEquals(
                  records.stream().map(ConsumerRecord::value).toArray(), values.toArray()))
          .isTrue();
      assertThat(records)
          .allSatisfy(record ->
              assertThat(TopicReader.header(record, "outbox.payload.format"))
                  .isEqualTo(record.value() == null ? "tombstone" : "bytes"));
    }
  }
}
