package org.outboxconnect.monitor.internal.alert;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Words;
import org.outboxconnect.monitor.internal.config.WebhookConfig;
import org.outboxconnect.monitor.internal.json.StatusJson;

/** The body of a request to a webhook. */
final class AlertBody {

  private static final JsonFactory JSON = new JsonFactory();

  private AlertBody() {}

  /**
   * Formats a message as JSON in the webhook's format. The JSON links to the alert's runbook, which
   * the monitor serves. If {@code monitor}, the monitor's URL, is null, that link is a relative
   * path.
   */
  static String of(
      AlertMessage message, WebhookConfig.Format format, Instant sentAt, @Nullable URI monitor) {
    String path = message.finding().kind().runbook();
    String runbook = monitor == null ? path : monitor.toString().replaceFirst("/*$", "/") + path;
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartObject();
      switch (format) {
        case JSON -> write(json, message, sentAt, runbook);
        case SLACK -> json.writeStringField("text", SlackText.of(message, runbook));
      }
      json.writeEndObject();
    } catch (IOException e) {
      // Unreachable, because writing to a StringWriter cannot fail.
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  private static void write(
      JsonGenerator json, AlertMessage message, Instant sentAt, String runbook) throws IOException {
    Finding finding = message.finding();
    json.writeStringField("status", message.isFiring() ? "firing" : "resolved");
    json.writeStringField("reason", Words.label(message.reason()));
    json.writeStringField("alert", finding.name());
    json.writeStringField("finding", finding.kind().label());
    json.writeStringField("severity", Words.label(finding.severity()));
    json.writeStringField("server", finding.subject().server());
    json.writeStringField("subject", message.subject());
    json.writeStringField("runbook", runbook);
    json.writeStringField("cause", finding.cause());
    json.writeArrayFieldStart("actions");
    for (String action : finding.actions()) {
      json.writeString(action);
    }
    json.writeEndArray();
    json.writeStringField("since", message.since().toString());
    json.writeStringField("at", message.at().toString());
    json.writeStringField("sent_at", sentAt.toString());
    StatusJson.writeSubjects(json, finding.slot(), finding.outbox());
  }
}
