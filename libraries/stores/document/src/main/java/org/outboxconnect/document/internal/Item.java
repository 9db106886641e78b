package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;

/**
 * An event as a document store holds it.
 *
 * <p>A <i>bucket</i> is one of the 64 groups into which the aggregates are divided. Each bucket is
 * published by one relay at a time. A relay <i>parks</i> an event that it cannot send, which means
 * that it sets the event aside for an operator.
 *
 * @param key the key under which the event is stored in its collection
 * @param bucket the event's bucket while the event waits for the relay, and {@link #NOT_PENDING} at
 *     any other time
 * @param isHeld whether a relay has marked the event as held, so that normal polls skip it. A held
 *     event has to wait, for example behind a parked event
 * @param size the estimated length of the event's payload and headers
 * @param invalidField the name of an invalid field; null if all fields that were read are valid
 */
public record Item(
    String key,
    Event event,
    int bucket,
    boolean isHeld,
    long size,
    @Nullable String eventType,
    @Nullable Instant createdAt,
    @Nullable Instant publishedAt,
    @Nullable String replay,
    @Nullable String payload,
    @Nullable String headers,
    @Nullable String invalidField) {

  private static final int NOT_PENDING = -1;
  private static final long UNKNOWN_SIZE = 100_000;

  /**
   * The upper limit for the value that is read from an event's field {@code size}. The writer fills
   * in that field, and may overstate the size. The relay parks events that are too large, but must
   * not park an event merely because of a wrong field. A higher value is therefore reduced to this
   * limit.
   */
  private static final long MAX_CLAIMED_SIZE = 1024 * 1024;

  private static final Pattern UUID_TEXT = Pattern.compile(StoredForm.UUID_FORM);

  /**
   * Gives access to the stored fields of an item. A field's value is a String, a Number, an
   * Instant, any other object, or null.
   */
  public interface Fields {
    /** Returns the value of a field; null if it is missing or was not read. */
    @Nullable Object get(String name);
  }

  /**
   * Creates an item from its stored fields. If the item has no valid event ID, an ID is derived
   * from its key, so that operators can name it.
   */
  public static Item of(String key, Fields fields) {
    String id = text(fields, StoredForm.ID);
    boolean hasId = id != null && UUID_TEXT.matcher(id).matches();
    Event event =
        new Event(
            whole(fields, StoredForm.SEQUENCE, 0),
            hasId ? requireNonNull(id).toLowerCase(Locale.ROOT) : nameOf(key),
            text(fields, StoredForm.AGGREGATE_TYPE),
            text(fields, StoredForm.AGGREGATE_ID));
    long bucket = whole(fields, StoredForm.PENDING, NOT_PENDING);
    return new Item(
        key,
        event,
        bucket >= 0 && bucket < StoreSession.BUCKETS ? (int) bucket : NOT_PENDING,
        Boolean.TRUE.equals(fields.get(StoredForm.HELD)),
        whole(
            fields,
            StoredForm.MEASURED_SIZE,
            Math.min(MAX_CLAIMED_SIZE, whole(fields, StoredForm.SIZE, UNKNOWN_SIZE))),
        text(fields, StoredForm.EVENT_TYPE),
        time(fields, StoredForm.CREATED_AT),
        time(fields, StoredForm.PUBLISHED_AT),
        text(fields, StoredForm.REPLAY),
        text(fields, StoredForm.PAYLOAD),
        text(fields, StoredForm.HEADERS),
        hasId ? invalidField(event, bucket, fields) : StoredForm.ID);
  }

  private static @Nullable String invalidField(Event event, long bucket, Fields fields) {
    for (String name :
        List.of(
            StoredForm.AGGREGATE_TYPE,
            StoredForm.AGGREGATE_ID,
            StoredForm.EVENT_TYPE,
            StoredForm.PAYLOAD,
            StoredForm.HEADERS)) {
      Object value = fields.get(name);
      // Reject only a value that is not a string. A missing field is accepted here, because the
      // relay's validation reports it later.
      if (value != null && !(value instanceof String)) {
        return name;
      }
    }
    if (event.position() < 1) {
      return StoredForm.SEQUENCE;
    } else if (time(fields, StoredForm.CREATED_AT) == null) {
      return StoredForm.CREATED_AT;
    }
    // An unpublished event must be in its aggregate's bucket. In any other bucket, a different
    // relay would send it, out of order.
    String aggregateId = event.aggregateId();
    boolean isPublished = bucket == NOT_PENDING && time(fields, StoredForm.PUBLISHED_AT) != null;
    return aggregateId == null || isPublished || bucket == StoredForm.bucketOf(aggregateId)
        ? null
        : StoredForm.PENDING;
  }

  private static @Nullable String text(Fields fields, String name) {
    return fields.get(name) instanceof String text ? text : null;
  }

  private static @Nullable Instant time(Fields fields, String name) {
    return fields.get(name) instanceof Instant time ? time : null;
  }

  /**
   * Reads a field as a whole number of at least zero, or returns the default. It accepts doubles,
   * because JavaScript writes whole numbers as doubles.
   */
  private static long whole(Fields fields, String name, long otherwise) {
    return fields.get(name) instanceof Number number
            && number.doubleValue() >= 0
            && number.doubleValue() % 1 == 0
        ? number.longValue()
        : otherwise;
  }

  static String nameOf(String key) {
    return UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /**
   * Whether the event is <i>pending</i>, which means that it has a valid bucket and waits for the
   * relay.
   */
  public boolean isPending() {
    return bucket != NOT_PENDING;
  }

  /**
   * Whether the event still has to be published. This includes an event that is not pending only
   * because its writer did not store a valid bucket.
   */
  public boolean isUnpublished() {
    return isPending() || publishedAt == null;
  }

  /**
   * Returns the name of an indexed field that this unpublished event lacks; null if there is none.
   * An index may omit an event that lacks such a field, and the relay may then never see the event.
   */
  @Nullable String missingField() {
    if (publishedAt != null) {
      return null;
    } else if (!isPending()) {
      return StoredForm.PENDING;
    } else if (event.position() < 1) {
      return StoredForm.SEQUENCE;
    }
    return createdAt == null ? StoredForm.CREATED_AT : null;
  }

  /**
   * Whether Kafka has acknowledged the event. Being marked as published does not prove that,
   * because an event that an operator has discarded is marked as published too.
   */
  public boolean isDelivered() {
    return !isPending() && publishedAt != null && !ReplayHeaders.DISCARDED.equals(replay);
  }

  /**
   * Returns the bucket that is computed from the event's aggregate ID, regardless of the stored
   * bucket. When an operator has the event published again (a <i>replay</i>), the event is put into
   * the computed bucket.
   */
  public int homeBucket() {
    return StoredForm.bucketOf(String.valueOf(event.aggregateId()));
  }

  Item withoutContent() {
    return new Item(
        key,
        event,
        bucket,
        isHeld,
        size,
        eventType,
        createdAt,
        publishedAt,
        replay,
        null,
        null,
        invalidField);
  }

  EventRow toRow(boolean withTime) {
    return new EventRow(
        event,
        eventType,
        payload,
        ReplayHeaders.merge(requireNonNullElse(headers, "{}"), replay),
        withTime && createdAt != null ? createdAt.toString() : null,
        invalidField);
  }

  /** Identifies the event, without revealing its content. */
  @Override
  public String toString() {
    return event.toString();
  }
}
