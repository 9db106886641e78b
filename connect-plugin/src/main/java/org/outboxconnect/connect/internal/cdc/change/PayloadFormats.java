package org.outboxconnect.connect.internal.cdc.change;

import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.Chain;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;

/**
 * Adds internal headers, called notes, to each record before the SMTs get it. There are three
 * notes:
 *
 * <ul>
 *   <li>The first says whether the event is binary or a tombstone (see {@link PayloadMarker}).
 *   <li>The second contains the event's CloudEvents attribute {@code source}.
 *   <li>The third contains the time at which the record's timestamp expires.
 * </ul>
 *
 * <p>The third note is only for a record that the application has sent through {@code
 * OutboxProducer} without a timestamp. Such a record normally gets the time of that send as its
 * timestamp. Kafka's retention counts from the timestamp, so Kafka could delete the record at once
 * if it is delivered late. A record that is delivered after the expiry therefore gets the current
 * time instead (see {@link SendTimes}).
 */
public final class PayloadFormats {

  private final boolean carriesBytes;
  private final String cloudEventsSource;
  private final ChangeInspector inspector;
  private final SendTimes sendTimes;

  public PayloadFormats(Map<String, String> settings, SendTimes sendTimes) {
    this.sendTimes = sendTimes;
    this.carriesBytes = new ConnectorModel(settings).hasOutboxConverter();
    this.cloudEventsSource = new Chain(settings).cloudEventsSource();
    this.inspector = new ChangeInspector(settings);
  }

  /**
   * Whether the connector's converter can publish the event's payload format. If not, {@link #note}
   * throws.
   */
  public boolean isCarried(SourceRecord record) {
    return carriesBytes || HeaderSet.formatOf(headersOf(record)) == PayloadFormat.JSON;
  }

  /**
   * Adds the notes to the record's headers.
   *
   * <p>A binary payload or a tombstone is stored as text, which only {@code OutboxConverter}
   * decodes. Any other converter would publish that text instead of the real value. For such an
   * event, this method therefore throws unless the connector has {@code OutboxConverter}.
   */
  public void note(SourceRecord record) {
    String headers = headersOf(record);
    PayloadFormat format = HeaderSet.formatOf(headers);
    if (format != PayloadFormat.JSON && !carriesBytes) {
      throw PayloadMarker.unsupported("event [%s]".formatted(inspector.eventId(record)), format);
    }
    PayloadMarker.addTo(record.headers(), format);
    if (format == PayloadFormat.BYTES && headers != null && headers.contains(Envelope.SENT_AT)) {
      noteExpiry(record, headers);
    }
    // Note the CloudEvents source for the SMT OutboxGuard. When OutboxGuard checks the size of a
    // record, it has to include the CloudEvents headers that the SMT OutboxHeaders adds.
    // OutboxGuard cannot see the settings of OutboxHeaders, so it needs this note.
    if (!cloudEventsSource.isEmpty() && ChangeInspector.field(record.value(), "source") != null) {
      record.headers().addString(CloudEvents.SOURCE, cloudEventsSource);
    }
  }

  private void noteExpiry(SourceRecord record, String headers) {
    Envelope envelope = inspector.envelopeOf(record);
    long expiry = sendTimes.expiry(envelope == null ? null : envelope.original(), headers);
    if (expiry != SendTimes.NEVER) {
      record.headers().addString(SendTimes.EXPIRY_NOTE, Long.toString(expiry));
    }
  }

  private static @Nullable String headersOf(SourceRecord record) {
    Object row = ChangeInspector.field(record.value(), "after");
    return ChangeInspector.field(row, "headers") instanceof String headers ? headers : null;
  }
}
