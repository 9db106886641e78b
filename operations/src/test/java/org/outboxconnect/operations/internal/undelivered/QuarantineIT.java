package org.outboxconnect.operations.internal.undelivered;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

@Tag("extended")
class QuarantineIT {

  @RegisterExtension final Installation db = new Installation();

  private Ctl.Result quarantine(String... arguments) {
    return db.ctl()
        .run(
            Stream.of(
                    Stream.of("quarantine"),
                    Stream.of(arguments),
                    Stream.of("--topic", db.name() + ".quarantine"))
                .flatMap(each -> each)
                .toArray(String[]::new));
  }

  private String write(String function, String type, int size) throws SQLException {
    String id = UUID.randomUUID().toString();
    db.run(
        "SELECT %s('%s', 'a''b', 'OrderPlaced', jsonb_build_object('n', repeat('x', %d)), '{\"tenant\": \"7\"}', '%s')"
            .formatted(function, type, size, id));
    return id;
  }

  @Test
  void should_republish_each_event_once_and_never_without_its_payload(@TempDir Path folder)
      throws Exception {
    db.installSchema();
    db.start(
        db.connector("outbox-cdc.json")
            .with("transforms.guard.on.violation", "fail")
            .with("transforms.guard.quarantine.topic", db.name() + ".quarantine")
            .with("transforms.guard.aggregate.types", db.name())
            .with("transforms.guard.payload.max.bytes", "5000"));
    String misnamed = write("outbox_write", "typo", 1);
    db.await("SELECT publish_errors > 0 FROM outbox_status");
    db.ctl().run("install", "--set", "transforms.guard.on.violation=quarantine", "--yes").exits(0);
    String retained = write("outbox_append", "typo", 2);
    String tooLarge = write("outbox_write", db.name(), 6000);
    String unwanted = write("outbox_write", "typo", 3);
    db.await("SELECT quarantined_events = 4 FROM outbox_status");
    db.records(db.name() + ".quarantine", 4);
    db.run("DELETE FROM outbox_quarantined"); // as under a relay that does not store them

    assertThat(quarantine("list").exits(0).out()).contains(misnamed, retained, tooLarge, unwanted);
    assertThat(quarantine("show", misnamed).exits(0).out())
        .contains("aggregate-type-not-listed")
        .doesNotContain("tenant");
    assertThat(quarantine("retry", "--all", "--yes").exits(1).err())
        .contains("payload of " + tooLarge);
    assertThat(quarantine("list", "-o", "json").json().get("quarantined")).hasSize(4);

    String[] retry = {"retry", misnamed, retained, "--set", "aggregate_type=" + db.name(), "--yes"};
    quarantine(retry).exits(0);
    assertThat(quarantine(retry).exits(1).text())
        .contains("not quarantined: " + misnamed, "Nothing to do");
    Path payload = Files.writeString(folder.resolve("payload.json"), "\uFEFF{\"n\": 0}\r\n");
    quarantine("retry", tooLarge, "--payload-file", payload.toString(), "--yes").exits(0);

    var records = db.records(db.topic(), 3);
    assertThat(records)
        .extracting(ConsumerRecord::value)
        .containsExactly("{\"n\": \"x\"}", "{\"n\": \"xx\"}", "{\"n\": 0}");
    assertThat(Topics.headers(records.get(0)))
        .containsEntry("id", misnamed)
        .containsEntry("tenant", "7");
    db.await("SELECT pending_rows = 0 FROM outbox_status");
    assertThat(db.texts("SELECT id FROM outbox")).containsExactly(retained);

    assertThat(db.texts("SELECT quarantined_events FROM outbox_status")).containsExactly("1");
    db.run("SELECT outbox_clear_quarantine()"); // as if another database had written the record
    assertThat(quarantine("retry", unwanted, "--yes").exits(1).err()).contains("another database");
    db.run("UPDATE outbox_registry SET quarantined_events = 1");
    quarantine("discard", unwanted, "--yes").exits(0);
    assertThat(db.texts("SELECT quarantined_events FROM outbox_status")).containsExactly("0");
    assertThat(quarantine("list").out()).contains("No events are quarantined");
    // The task failed before it had the quarantine, and that error is still recent.
    db.ctl().run("status", "--ignore", "publish-errors").exits(0);
  }

  @Test
  void should_republish_exact_bytes_and_tombstones(@TempDir Path folder) throws Exception {
    db.installSchema();
    db.run("SELECT outbox_allow_binary()");
    String bytes = event("outbox_write_bytes", "'\\x00ff1b', content_type => 'a/b'");
    String empty = event("outbox_write_bytes", "''");
    String tombstone = event("outbox_write_tombstone", "'{}'");
    String retained = event("outbox_append_bytes", "'\\xfe', content_type => 'c/d'");
    String noHeaders =
        event("outbox_write_bytes", "'\\xfd', jsonb_build_object('h', repeat('x', 20000))");
    String noPayload = event("outbox_write_bytes", "repeat('x', 6000)::bytea");
    db.start(
        db.connector("outbox-cdc.json")
            .with("transforms.guard.on.violation", "quarantine")
            .with("transforms.guard.quarantine.topic", db.name() + ".quarantine")
            .with("transforms.guard.aggregate.types", db.name())
            .with("transforms.guard.payload.max.bytes", "5000"));
    db.await("SELECT quarantined_events = 6 FROM outbox_status");
    db.records(db.name() + ".quarantine", 6);
    db.run("DELETE FROM outbox_quarantined"); // as under a relay that does not store them

    assertThat(shown(bytes)).isEqualTo("base64 AP8b");
    assertThat(shown(tombstone)).isEqualTo("tombstone null");
    assertThat(shown(noPayload)).isEqualTo("unavailable null");

    String type = "--set=aggregate_type=" + db.name();
    Path file = Files.write(folder.resolve("payload"), new byte[] {-1, -2, '\r', '\n'});
    assertThat(quarantine("retry", tombstone, type, "--set=payload=1", "-y").exits(1).err())
        .contains("is a tombstone");
    assertThat(quarantine("retry", noHeaders, type, "-y").exits(1).err()).contains("headers of");
    assertThat(quarantine("retry", noPayload, type, "-y").exits(1).err()).contains("payload of");
    quarantine("retry", bytes, empty, type, "-y").exits(0);
    quarantine("retry", tombstone, retained, noHeaders, type, "--set=headers={}", "-y").exits(0);
    quarantine("retry", noPayload, type, "--payload-file=" + file, "-y").exits(0);

    assertThat(db.hexRecords(db.topic(), 6))
        .extracting(each -> each.value() + " " + Topics.headers(each).get("content-type"))
        .containsExactly(
            "00ff1b a/b",
            " application/octet-stream",
            "null null",
            "fe c/d",
            "fd application/octet-stream",
            "fffe0d0a application/octet-stream");
  }

  private String event(String function, String arguments) throws SQLException {
    UUID id = UUID.randomUUID();
    db.run("SELECT %s('typo', 'a', 'Placed', %s, id => '%s')".formatted(function, arguments, id));
    return id.toString();
  }

  private String shown(String id) {
    JsonNode content =
        quarantine("show", id, "--payload", "-o", "json").exits(0).json().get("content");
    return content.get("payload_form").asText() + " " + content.get("payload").asText();
  }
}
