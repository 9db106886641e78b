package org.outboxconnect.monitor.internal.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;

/**
 * Writes what the monitor knows as JSON. The members of the JSON objects are described in {@code
 * docs/reference/replication-slot-monitor-api.schema.json}. An unknown value is written as null,
 * and its member is never left out. This class is stateless.
 */
public final class StatusJson {

  /**
   * The version of the JSON format. It increases when a member disappears or changes its meaning,
   * not when one is added.
   */
  public static final int SCHEMA_VERSION = 1;

  private static final JsonFactory FACTORY =
      new JsonFactory()
          .disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET)
          // Do not add the missing closing brackets when the generator is closed. Output that a
          // failure has truncated must not look like a complete document.
          .disable(JsonGenerator.Feature.AUTO_CLOSE_JSON_CONTENT);

  private StatusJson() {}

  /**
   * Writes the whole status as one object in UTF-8, and leaves the stream open.
   *
   * @throws IOException if writing to the stream fails; part of the object may have been written
   */
  public static void writeSlots(MonitorStatus status, OutputStream out) throws IOException {
    try (JsonGenerator json = FACTORY.createGenerator(out)) {
      Fields fields = new Fields(json);
      json.writeStartObject();
      fields
          .count("schema_version", (long) SCHEMA_VERSION)
          .time("at", status.at())
          .seconds("poll_interval_seconds", status.pollInterval())
          .objects(
              "findings",
              status.findings(),
              finding ->
                  fields
                      .text("finding", finding.kind().label())
                      .label("severity", finding.severity())
                      .text("server", finding.subject().server())
                      .label("subject_type", finding.subject().type())
                      .text("subject_name", finding.subject().fullName())
                      .text("cause", finding.cause())
                      .texts("actions", finding.actions())
                      .text("runbook", finding.kind().runbook()))
          .objects("slots", status.slots(), slot -> new SlotJson(fields, slot).writeWithTrend())
          .objects(
              "servers",
              status.servers(),
              server ->
                  new ServerJson(fields, server)
                      .write(server.isStale(status.at(), status.pollInterval())))
          .objects("connectors", status.connectors(), new ConnectJson(fields)::connector)
          .objects("canaries", status.canaries(), new ConnectJson(fields)::canary);
      json.writeEndObject();
    }
  }

  /**
   * Writes the members {@code slot} and {@code outbox} into the current object, and omits one that
   * is null. The slot has no member {@code trend}, which lists its recent measurements.
   *
   * @throws IOException if writing to the generator's target fails
   */
  public static void writeSubjects(
      JsonGenerator json, @Nullable SlotStatus slot, @Nullable OutboxStatus outbox)
      throws IOException {
    Fields fields = new Fields(json);
    if (slot != null) {
      fields.object("slot", new SlotJson(fields, slot)::write);
    }
    if (outbox != null) {
      fields.object("outbox", outbox, new OutboxJson(fields)::write);
    }
  }
}
