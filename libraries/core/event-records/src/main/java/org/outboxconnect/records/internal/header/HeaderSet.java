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
 *
 * <p>The row's column {@code headers} holds a JSON object. Most <i>members</i> of that object
 * become headers. Some members, whose names start with {@code __outbox.}, instead carry information
 * for the relay.
 */
public final class HeaderSet {

  private static final DateTimeFormatter MICROSECONDS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'");

  /**
   * The member that keeps the ID which an event had in an adopted table, if that ID is not a UUID.
   * An adopted table belongs to the application, and {@code outbox_adopt} has set it up to forward
   * its inserts to the outbox.
   */
  private static final String ADOPTED_ID = "__outbox.id";

  /**
   * The member of the column {@code headers} in which a replayed event keeps its original UUID. A
   * replay sends an event again by writing a copy of it to the outbox, under a new UUID. A
   * transient event whose UUID was taken by another row keeps it here too. The record's header
   * {@code eventId} gets the original UUID from this member. The member {@link #ORIGINAL_TIME}
   * keeps the original creation time, for the header {@code createdAt}.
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
   * Builds the headers for a row's record.
   *
   * @throws InvalidHeadersException if the column {@code headers} is not JSON, or if a selected
   *     header's name is reserved or has an unpaired surrogate. Also thrown if the header {@code
   *     createdAt} is selected and the column {@code created_at} holds no valid time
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
   * Adds the header {@code content-type} of a binary payload, unless {@code headers.exclude} lists
   * it. The header is added even if {@code headers.include} omits it. The user may have written
   * that list for JSON events only, without expecting binary payloads.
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
      JsonReader.members(
          headers,
          (name, value) -> {
            if (name.equals(wanted)) {
              found[0] = value;
            }
          });
    } catch (JsonSyntaxException e) {
      // The error can be ignored here, because check() rejects an event with malformed headers.
      return null;
    }
    return found[0];
  }

  /**
   * Returns the ID that the event had in an adopted table, if that ID is not a UUID. The record's
   * header {@code id} then gets that value. Returns null if the header gets the row's UUID.
   */
  public @Nullable String adoptedId() {
    return adoptedId;
  }

  /**
   * The name of the W3C trace header that was dropped; null if none was dropped. A trace header is
   * dropped if it is invalid, or if no part of it fits within its size limit. Dropping {@code
   * traceparent} also drops {@code tracestate}.
   */
  public @Nullable String droppedTraceHeader() {
    return droppedTraceHeader;
  }

  /**
   * How many entries of the list in the header {@code tracestate} were dropped, because they repeat
   * a key or because the list was too long.
   */
  public int droppedTracestateMembers() {
    return droppedMembers;
  }

  /**
   * Calls the action with each header's name and value, in the order in which the record gets them.
   */
  public void forEach(BiConsumer<String, String> action) {
    texts.forEach(action);
  }

  /**
   * Whether the caller must remove an existing header of this name from a record, before the caller
   * adds this set's headers to that record. That is the case if this set has a header of the same
   * name. It is also the case for {@code tracestate} if this set has a {@code traceparent}, because
   * the existing {@code tracestate} belongs to the {@code traceparent} that is being replaced.
   */
  public boolean replaces(String name) {
    return texts.get(name) != null
        || (name.equals(HeaderNames.TRACESTATE) && texts.get(HeaderNames.TRACEPARENT) != null);
  }

  private static void readMembers(OutboxRow row, JsonReader.Sink sink) {
    String json = row.nullableText(Column.HEADERS);
    if (json == null) {
      return;
    }
    try {
      JsonReader.members(json, sink);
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
              // This member holds an eventId header that the application has set itself. It
              // overrides ORIGINAL_ID, even in a replayed event.
              text;

      case ORIGINAL_TIME -> originalTime = text;
      case Envelope.SENT_AT -> {}
      case CloudEvents.CONTENT_TYPE -> {
        // Remember the content type separately, because a CloudEvent needs it even if
        // headers.include or headers.exclude drops this member.
        contentType = text;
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
      // W3C headers are sent under their lowercase names, so members such as Traceparent and
      // traceparent become the same header. If both exist, the header gets the value of the member
      // whose name is already lowercase.
      texts.put(name, text);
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
      // Drop tracestate, because it has no meaning without traceparent.
      texts.remove(HeaderNames.TRACESTATE);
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
      // An empty tracestate is valid, so omit it without reporting it as dropped.
      texts.remove(HeaderNames.TRACESTATE);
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
