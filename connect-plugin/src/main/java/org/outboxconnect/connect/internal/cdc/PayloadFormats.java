package org.outboxconnect.connect.internal.cdc;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.wal.LogicalMessage;
import org.outboxconnect.smt.internal.wal.MessageRow;

/**
 * Notes in each record whether its event is binary or a tombstone, and the CloudEvents source. See
 * {@link PayloadMarker}.
 */
final class PayloadFormats {

  private final boolean carriesBytes;
  private final String cloudEventsSource;
  private final ChangeInspector inspector;

  PayloadFormats(Map<String, String> settings) {
    this.carriesBytes = new ConnectorModel(settings).hasOutboxConverter();
    this.cloudEventsSource = new Chain(settings).cloudEventsSource();
    this.inspector = new ChangeInspector(settings);
  }

  /** Throws for an event that the connector's converter would publish as its stored text. */
  void note(SourceRecord record) {
    PayloadFormat format = formatOf(record);
    if (format != PayloadFormat.JSON && !carriesBytes) {
      throw PayloadMarker.unsupported("event [%s]".formatted(inspector.eventId(record)), format);
    }
    PayloadMarker.addTo(record.headers(), format);
    // The guard cannot see the settings of OutboxHeaders, but has to count what that SMT adds.
    if (!cloudEventsSource.isEmpty() && ChangeInspector.field(record.value(), "source") != null) {
      record.headers().addString(CloudEvents.SOURCE, cloudEventsSource);
    }
  }

  private static PayloadFormat formatOf(SourceRecord record) {
    if (ChangeInspector.field(record.value(), "after") instanceof Struct row) {
      return ChangeInspector.field(row, "headers") instanceof String headers
          ? HeaderSet.formatOf(headers)
          : PayloadFormat.JSON;
    }
    return LogicalMessage.forOutbox(record)
        .filter(PayloadFormats::mayHaveMarker)
        .flatMap(LogicalMessage::row)
        .map(MessageRow::headers)
        .map(HeaderSet::formatOf)
        .orElse(PayloadFormat.JSON);
  }

  /** Much cheaper than parsing the message, which the SMT does again. */
  private static boolean mayHaveMarker(LogicalMessage message) {
    return new String(message.content(), StandardCharsets.ISO_8859_1)
        .contains(PayloadFormat.MARKER);
  }
}
