package org.outboxconnect.records.internal.header;

import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Traceparent;
import org.outboxconnect.contract.internal.Tracestate;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/**
 * The record headers that are derived from one outbox row. Each name occurs once, and all values
 * are text.
 */
public final class HeaderSet {

  private static final DateTimeFormatter MICROSECONDS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'");

  /**
   * The member of the JSON column {@code headers} that keeps an event's original ID if that is not
   * a UUID. Such IDs come from an adopted table, which is an application's own table whose inserts
   * {@code outbox_adopt} forwards to the outbox.
   */
  private static final String ADOPTED_ID = "__outbox.id";

  /**
   * The member that keeps the original event's UUID when a replay sends the event again by writing
   * a copy of it. The next member keeps the original's creation time.
   */
  private static final String ORIGINAL_ID = "__outbox.eventId";

  private static final String ORIGINAL_TIME = "__outbox.createdAt";

  private static final String HALVED_HINT =
      "use jsonb, which rejects unpaired surrogates; a list in "
          + HeaderSelection.INCLUDE_CONFIG
          + " drops it";

  private final HeaderSelection selection;
  private final OutboxRow row;
  private final HeaderTexts texts = new HeaderTexts();
  private @Nullable String droppedTraceHeader;
  private int droppedMembers;
  private @Nullable String adoptedId;
  private @Nullable String originalId;
  private @Nullable String originalTime;
  private @Nullable String contentType;
  private PayloadFormat format = PayloadFormat.JSON;

  private HeaderSet(HeaderSelection selection, OutboxRow row) {
    this.selection = selection;
    this.row = row;
  }

  /**
   * Reads the row.
   *
   * @throws InvalidHeadersException if the headers are not JSON, or one has a reserved name
   */
  public static HeaderSet of(OutboxRow row, HeaderSelection selection) {
    HeaderSet headers = new HeaderSet(selection, row);
    readMembers(row, headers::addMember);
    headers.settleTraceContext();
    headers.useFormatOfEnvelope();
    headers.keepContentTypeOfBytes();
    headers.texts.put(
        HeaderNames.EVENT_ID, Objects.requireNonNullElse(headers.originalId, row.text(Column.ID)));
    headers.texts.put(HeaderNames.EVENT_TYPE, row.text(Column.EVENT_TYPE));
    if (selection.createdAt()) {
      headers.texts.put(
          HeaderNames.CREATED_AT, Objects.requireNonNullElse(headers.originalTime, createdAt(row)));
    }
    if (!selection.cloudEventsSource().isEmpty()) {
      headers.addCloudEvents();
    }
    return headers;
  }

  private void useFormatOfEnvelope() {
    if (format == PayloadFormat.BYTES
        && (contentType != null || !selection.cloudEventsSource().isEmpty())) {
      Envelope envelope = Envelopes.read(format, row.textIfAny(Column.PAYLOAD));
      format = envelope == null ? format : envelope.format();
    }
  }

  /**
   * Keeps the content type of a binary payload unless it is excluded. Without this step, a list in
   * {@code headers.include} that was written for JSON events would drop the content type.
   */
  private void keepContentTypeOfBytes() {
    if (format == PayloadFormat.BYTES
        && contentType != null
        && !selection.excluded().contains(CloudEvents.CONTENT_TYPE)) {
      texts.put(CloudEvents.CONTENT_TYPE, contentType);
    }
  }

  private void addCloudEvents() {
    String type =
        contentType == null && format == PayloadFormat.JSON ? "application/json" : contentType;
    CloudEvents.addTo(texts, selection.cloudEventsSource(), row.text(Column.AGGREGATE_ID), type);
  }

  /**
   * Validates the columns {@code headers} and {@code created_at} as {@link #of} does, without
   * building the headers.
   *
   * @throws InvalidHeadersException in the same cases as {@code of}
   */
  public static void check(OutboxRow row, HeaderSelection selection) {
    readMembers(
        row,
        (member, text) -> {
          if (text != null && !isPayloadMarker(member, text)) {
            refuseUnsendable(HeaderNames.outgoing(member), row, selection);
          }
        });
    if (selection.createdAt()) {
      createdAt(row);
    }
  }

  /**
   * Returns the payload's format, which is recorded in a member of the JSON column {@code headers}.
   */
  public static PayloadFormat formatOf(@Nullable String headers) {
    return PayloadFormat.named(member(headers, PayloadFormat.MARKER));
  }

  /**
   * Returns one member of the column {@code headers}; null if the column lacks it, or is malformed.
   */
  static @Nullable String member(@Nullable String headers, String wanted) {
    if (headers == null || !headers.contains(wanted)) {
      return null;
    }
    @Nullable String[] found = {null};
    try {
      JsonMembers.read(
          headers,
          (name, value) -> {
            if (name.equals(wanted)) {
              found[0] = value;
            }
          });
    } catch (JsonSyntaxException e) {
      return null; // A separate check of the headers rejects an event with malformed JSON.
    }
    return found[0];
  }

  /** The value for the header {@code id} if it is not the row's UUID, otherwise null. */
  public @Nullable String adoptedId() {
    return adoptedId;
  }

  /**
   * The W3C header that was dropped because it is invalid, or because no part of it fits within its
   * size limit; null if no header was dropped. Dropping {@code traceparent} also drops {@code
   * tracestate}.
   */
  public @Nullable String droppedTraceHeader() {
    return droppedTraceHeader;
  }

  /** How many members of {@code tracestate} are left out as duplicates or for length. */
  public int droppedTracestateMembers() {
    return droppedMembers;
  }

  /** Passes each name and value, in the order of the record. */
  public void forEach(BiConsumer<String, String> action) {
    texts.forEach(action);
  }

  /**
   * Whether this set replaces the record's earlier header of this name. A new traceparent also
   * drops the earlier tracestate, which belongs to the old one.
   */
  public boolean replaces(String name) {
    return texts.get(name) != null
        || (name.equals(HeaderNames.TRACESTATE) && texts.get(HeaderNames.TRACEPARENT) != null);
  }

  private static void readMembers(OutboxRow row, JsonMembers.Sink sink) {
    String json = row.nullableText(Column.HEADERS);
    if (json == null) {
      return;
    }
    try {
      JsonMembers.read(json, sink);
    } catch (JsonSyntaxException e) {
      throw new InvalidHeadersException(
          Column.HEADERS, row, "contains " + e.getMessage(), "change the column's type to jsonb");
    }
  }

  private void addMember(String member, @Nullable String text) {
    switch (member) {
      case ADOPTED_ID -> adoptedId = text;
      case ORIGINAL_ID -> originalId = originalId == null ? text : originalId;
      case Envelope.OWN_EVENT_ID ->
          originalId =
              // The application's own eventId overrides ORIGINAL_ID, even in a replayed event.
              text;

      case ORIGINAL_TIME -> originalTime = text;
      case Envelope.SENT_AT -> {}
      case CloudEvents.CONTENT_TYPE -> {
        contentType = text; // CloudEvents need it even if the selection drops this header
        addHeader(member, text);
      }
      default -> addHeader(member, text);
    }
  }

  private void addHeader(String member, @Nullable String text) {
    if (text != null && isPayloadMarker(member, text)) {
      format = PayloadFormat.named(text);
      return;
    }
    String name = HeaderNames.outgoing(member);
    if (text == null || !selection.wants(name)) {
      return;
    }
    refuseUnsendable(name, row, selection);
    if (name.equals(member) || texts.get(name) == null) {
      texts.put(name, text); // If members differ only in case, the lowercase W3C name wins.
    }
  }

  private static boolean isPayloadMarker(String member, String text) {
    return member.equals(PayloadFormat.MARKER) && PayloadFormat.named(text) != PayloadFormat.JSON;
  }

  private static void refuseUnsendable(String name, OutboxRow row, HeaderSelection selection) {
    boolean halved = HeaderNames.isHalved(name);
    if (!(halved || HeaderNames.isReserved(name)) || !selection.wants(name)) {
      return;
    }
    if (halved) {
      throw new InvalidHeadersException(
          Column.HEADERS, row, "has a header name with an unpaired surrogate", HALVED_HINT);
    }
    throw new InvalidHeadersException(
        Column.HEADERS,
        row,
        "has the header [%s]; the reserved names are %s"
            .formatted(HeaderNames.describe(name), HeaderNames.reserved()),
        "rename it where the event is written; %s=%s drops it"
            .formatted(HeaderSelection.EXCLUDE_CONFIG, HeaderNames.describe(name)));
  }

  private void settleTraceContext() {
    String traceparent = texts.get(HeaderNames.TRACEPARENT);
    if (traceparent == null) {
      texts.remove(HeaderNames.TRACESTATE); // meaningless without traceparent
      return;
    }
    String parent = Traceparent.trim(traceparent);
    if (Traceparent.isValid(parent)) {
      texts.put(HeaderNames.TRACEPARENT, parent);
      settleTracestate();
    } else {
      drop(HeaderNames.TRACEPARENT);
      texts.remove(HeaderNames.TRACESTATE);
    }
  }

  private void settleTracestate() {
    String value = texts.get(HeaderNames.TRACESTATE);
    if (value == null) {
      return;
    }
    Tracestate tracestate = Tracestate.of(value);
    droppedMembers = tracestate.droppedMembers();
    if (!tracestate.text().isEmpty()) {
      texts.put(HeaderNames.TRACESTATE, tracestate.text());
    } else if (tracestate.valid() && droppedMembers == 0) {
      texts.remove(HeaderNames.TRACESTATE); // an empty list is valid, but is not sent
    } else {
      drop(HeaderNames.TRACESTATE);
    }
  }

  private void drop(String name) {
    texts.remove(name);
    droppedTraceHeader = name;
  }

  private static String createdAt(OutboxRow row) {
    String text = row.nullableText(Column.CREATED_AT);
    if (text == null) {
      throw noTime("is NULL", row);
    }
    try {
      return OffsetDateTime.parse(text).withOffsetSameInstant(ZoneOffset.UTC).format(MICROSECONDS);
    } catch (DateTimeException e) {
      // Do not attach the exception as the cause, because its message quotes the column's content.
      throw noTime("is not an ISO-8601 time with an offset", row);
    }
  }

  private static InvalidHeadersException noTime(String finding, OutboxRow row) {
    return new InvalidHeadersException(
        Column.CREATED_AT, row, finding, "the column must be a timestamptz with a finite value");
  }
}
