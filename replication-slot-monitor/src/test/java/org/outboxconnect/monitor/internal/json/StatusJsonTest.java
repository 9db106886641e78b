package org.outboxconnect.monitor.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.internal.status.ServerBuilder.aServer;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.GIB;
import static org.outboxconnect.diagnosis.internal.status.SlotBuilder.aSlot;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.SlotBuilder;
import org.outboxconnect.diagnosis.internal.status.Statuses;

class StatusJsonTest {

  private static final Path SCHEMA =
      Path.of(
          System.getProperty("outbox.root"),
          "docs/reference/replication-slot-monitor-api.schema.json");

  @Test
  void should_say_all_about_a_slot() throws IOException {
    JsonNode slot =
        slot(
            aSlot("outbox")
                .retaining(GIB, 3 * GIB)
                .behind(GIB, Duration.ofMillis(1_500))
                .room(7 * GIB, 5_400, 5_400.5)
                .saying(Verdict.LAGGING, Severity.WARNING)
                .saying(Verdict.HORIZON, Severity.WARNING));

    assertThat(slot.at("/server").textValue()).isEqualTo("db");
    assertThat(slot.at("/slot").textValue()).isEqualTo("outbox");
    assertThat(slot.at("/verdict").textValue()).isEqualTo("lagging");
    assertThat(slot.at("/severity").textValue()).isEqualTo("warning");
    assertThat(slot.at("/actions")).hasSize(3);
    assertThat(slot.at("/evidence/confirmed_flat_seconds").longValue()).isEqualTo(400);
    assertThat(slot.at("/further_judgements/0/verdict").textValue()).isEqualTo("horizon");
    assertThat(slot.at("/looked_at").textValue()).isEqualTo("2026-11-30T11:59:56Z");
    assertThat(slot.at("/retained_wal_bytes").longValue()).isEqualTo(3 * GIB);
    assertThat(slot.at("/lag_seconds").doubleValue()).isEqualTo(1.5);
    assertThat(slot.at("/headroom/room_bytes").longValue()).isEqualTo(7 * GIB);
    assertThat(slot.at("/headroom/room_limit").textValue()).isEqualTo("slot_keep_size");
    assertThat(slot.at("/headroom/time_seconds").isNull()).isTrue();
    assertThat(slot.at("/forecast/time_to_exhaustion_seconds").doubleValue()).isEqualTo(5_400.5);
    assertThat(slot.at("/consumer/walsender/state").textValue()).isEqualTo("streaming");
    assertThat(slot.at("/trend")).hasSize(31);
  }

  @Test
  void should_tell_never_from_unknown_when_a_time_is_null() throws IOException {
    JsonNode never =
        slot(aSlot("outbox").room(GIB, Double.POSITIVE_INFINITY, Double.POSITIVE_INFINITY));
    assertThat(never.at("/forecast/time_to_exhaustion_seconds").isNull()).isTrue();
    assertThat(never.at("/forecast/time_to_exhaustion_infinite").booleanValue()).isTrue();
    assertThat(never.at("/forecast/outage_budget_infinite").booleanValue()).isTrue();

    JsonNode unknown = slot(aSlot("outbox").lost("wal_removed"));
    assertThat(unknown.at("/forecast/time_to_exhaustion_seconds").isNull()).isTrue();
    assertThat(unknown.at("/forecast/time_to_exhaustion_infinite").booleanValue()).isFalse();
  }

  @Test
  void should_have_the_same_members_when_little_is_known() throws IOException {
    Set<String> all = new TreeSet<>();
    slot(aSlot("outbox")).fieldNames().forEachRemaining(all::add);
    Set<String> few = new TreeSet<>();
    JsonNode missing = slot(aSlot("outbox").missing());
    missing.fieldNames().forEachRemaining(few::add);

    assertThat(few).isEqualTo(all);
    assertThat(missing.at("/retained_wal_bytes").isNull()).isTrue();
    assertThat(missing.at("/present").booleanValue()).isFalse();
  }

  @Test
  void should_say_why_when_something_is_hidden_or_fails() throws IOException {
    JsonNode status =
        json(
            Statuses.of(
                aServer("db")
                    .with(aSlot("outbox").withHiddenSender())
                    .seenByAPlainRole()
                    .failing("08001: no route")));

    assertThat(status.at("/servers/0/failure/detail").textValue()).isEqualTo("08001: no route");
    assertThat(status.at("/servers/0/up").booleanValue()).isFalse();
    assertThat(status.at("/servers/0/look/wal_directory").isNull()).isTrue();
    assertThat(status.at("/slots/0/consumer/walsender_unknown/reason").textValue())
        .isEqualTo("missing_privilege");
    assertThat(status.at("/servers/0/look/identity/system_identifier").isTextual()).isTrue();
  }

  @Test
  void should_say_how_late_an_outbox_is() throws IOException {
    JsonNode outbox =
        json(Statuses.of(aServer("db").keeping("events", "outbox", Duration.ofMinutes(4), 7)))
            .at("/servers/0/look/outboxes/0");

    assertThat(outbox.at("/severity").textValue()).isEqualTo("warning");
    assertThat(outbox.at("/cause").textValue()).contains("7 events");
    assertThat(outbox.at("/actions")).hasSize(1);
    assertThat(outbox.at("/actions/0").textValue()).contains("repair.sql");
    assertThat(outbox.at("/kept_rows").longValue()).isEqualTo(7);
    assertThat(outbox.at("/oldest_kept_age_seconds").longValue()).isEqualTo(240);
  }

  @Test
  void should_name_the_role_of_each_task() throws IOException {
    assertThat(json(Statuses.withStandbyTask()).at("/connectors/0/found").findValuesAsText("role"))
        .containsExactly("standby", "reader");
  }

  @Test
  void should_keep_hostile_text_as_text() throws IOException {
    JsonNode status = json(Statuses.hostile());

    assertThat(status.at("/slots/0/slot").textValue()).contains("<script>", "\u0000");
  }

  @Test
  void should_write_one_slot_into_an_object_of_somebody_else() throws IOException {
    StringWriter out = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(out)) {
      json.writeStartObject();
      StatusJson.writeSubjects(
          json, Statuses.of(aServer("db").with(aSlot("outbox"))).slots().get(0), null);
      json.writeEndObject();
    }

    JsonNode alert = new ObjectMapper().readTree(out.toString()).at("/slot");
    assertThat(alert.at("/slot").textValue()).isEqualTo("outbox");
    assertThat(alert.has("trend")).isFalse();
  }

  @Test
  void should_have_the_members_and_types_of_the_published_schema() throws IOException {
    JsonNode schema = new ObjectMapper().readTree(Files.readString(SCHEMA));

    assertConforms(json(Statuses.eventful()), schema, schema, "");
  }

  /** Stricter than the schema, which allows later releases to add members. */
  private static void assertConforms(JsonNode value, JsonNode rule, JsonNode root, String path) {
    JsonNode schema = rule.has("$ref") ? root.at(rule.get("$ref").textValue().substring(1)) : rule;
    assertThat(schema.path("type").toString())
        .as("type of %s", path)
        .contains(value.getNodeType().name().toLowerCase(Locale.ROOT));
    if (value.isArray()) {
      value.forEach(item -> assertConforms(item, schema.get("items"), root, path + "[]"));
    } else if (value.isObject() && schema.has("properties")) {
      JsonNode members = schema.get("properties");
      assertThat(names(value)).as("members of %s", path).isEqualTo(names(members));
      for (String name : names(value)) {
        assertConforms(value.get(name), members.get(name), root, path + "/" + name);
      }
    }
  }

  private static Set<String> names(JsonNode object) {
    Set<String> names = new TreeSet<>();
    object.fieldNames().forEachRemaining(names::add);
    return names;
  }

  private static JsonNode slot(SlotBuilder slot) throws IOException {
    return json(Statuses.of(aServer("db").with(slot))).at("/slots/0");
  }

  private static JsonNode json(MonitorStatus status) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StatusJson.writeSlots(status, out);
    return new ObjectMapper().readTree(out.toString(UTF_8));
  }
}
