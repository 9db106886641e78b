package org.outboxconnect.smt.internal.plugin;

import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/**
 * Carries an event's {@link PayloadFormat} from its row to {@code OutboxConverter}, as a Connect
 * header.
 *
 * <p>A binary payload or a tombstone is stored in the row as text, which {@code OutboxConverter}
 * has to decode. The JSON column {@code headers} of such a row has a member that names the
 * payload's format. That member is the <i>marker</i>. The connector's task copies the marker to a
 * header of the record, but only if the connector uses {@code OutboxConverter}.
 *
 * <p>A marker that is in the row but not in the record therefore shows that nothing will decode the
 * payload. The stored text would be published instead of the real value, so the SMTs reject such a
 * record with {@link #requireNoted}.
 */
public final class PayloadMarker {

  private PayloadMarker() {}

  /**
   * Returns the format that the marker in a record's headers names, or JSON if there is no marker.
   */
  public static PayloadFormat inRecord(Headers headers) {
    Header header = headers.isEmpty() ? null : headers.lastWithName(PayloadFormat.MARKER);
    return header == null ? PayloadFormat.JSON : PayloadFormat.named(header.value());
  }

  /** Adds the marker for this format to the headers. JSON needs no marker. */
  public static void addTo(Headers headers, PayloadFormat format) {
    if (format != PayloadFormat.JSON) {
      headers.addString(PayloadFormat.MARKER, format.marker());
    }
  }

  /**
   * Adds the marker for this format. If the event was written as a Kafka record through {@code
   * OutboxProducer}, this also adds one header that carries all headers of that original record.
   * The original headers are not added separately, because Connect's header converter would alter
   * them.
   */
  public static void addTo(
      Headers headers, PayloadFormat format, Envelope.@Nullable Original original) {
    addTo(headers, format);
    if (original != null) {
      headers.addString(Envelope.HEADERS_NOTE, original.headers());
    }
  }

  /**
   * Checks that the converter will decode the row's payload. That requires the record's headers to
   * name the same format as the row.
   *
   * @throws DataException if the formats differ. The fault then lies in the connector's
   *     configuration, and not in the event. {@code OutboxGuard}'s setting {@code on.violation}
   *     applies only to invalid events, so it does not prevent this exception.
   */
  public static void requireNoted(OutboxRow row, Headers headers) {
    PayloadFormat format = HeaderSet.formatOf(row.textIfAny(Column.HEADERS));
    if (format != inRecord(headers)) {
      throw unsupported(row, format);
    }
  }

  /**
   * Creates the error for a binary payload or a tombstone that the connector is not configured to
   * publish.
   */
  public static DataException unsupported(Object event, PayloadFormat format) {
    return new DataException(
        "Cannot send %s: it %s, which this connector cannot carry. The event is not lost. [Hint: use OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, as in connector-configs]"
            .formatted(
                event,
                format == PayloadFormat.TOMBSTONE ? "is a tombstone" : "has a binary payload"));
  }
}
