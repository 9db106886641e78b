package org.outboxconnect.relay.store;

import org.jspecify.annotations.Nullable;

/**
 * An unpublished event as it is stored. Any part may be missing, because the relay validates the
 * row only after the store has returned it.
 *
 * @param payload the event's payload, as JSON text. The relay publishes this text unchanged, unless
 *     {@code headers} specifies a payload format other than JSON
 * @param headers the event's headers, as the text of a JSON object
 * @param createdAt the event's creation time, in ISO-8601 format with an offset. A store has to
 *     supply it only if {@link StoreSettings#readsCreatedAt} is true
 * @param invalidField the name of a field that the store cannot read, in which case the relay parks
 *     the event; null if all fields are readable
 */
public record EventRow(
    Event event,
    @Nullable String eventType,
    @Nullable String payload,
    @Nullable String headers,
    @Nullable String createdAt,
    @Nullable String invalidField) {

  private static final String TOO_LARGE = "content";

  /**
   * Creates a row without an invalid field, for a store whose schema guarantees the types of the
   * fields.
   */
  public EventRow(
      Event event,
      @Nullable String eventType,
      @Nullable String payload,
      @Nullable String headers,
      @Nullable String createdAt) {
    this(event, eventType, payload, headers, createdAt, null);
  }

  /**
   * Creates a placeholder row for an event that the store has not loaded, because the event is
   * larger than {@link StoreSettings#maxEventBytes}.
   */
  public static EventRow tooLarge(Event event) {
    return new EventRow(event, null, null, null, null, TOO_LARGE);
  }

  /** Whether this row stands for an event that was too large to load. See {@link #tooLarge}. */
  public boolean isTooLarge() {
    return TOO_LARGE.equals(invalidField);
  }

  /**
   * Returns the total number of characters in the parts that can be long: the payload, the headers,
   * the event type and the aggregate ID.
   */
  public long characters() {
    return length(payload) + length(headers) + length(eventType) + length(event.aggregateId());
  }

  private static long length(@Nullable String text) {
    return text == null ? 0 : text.length();
  }

  /** Identifies the event, without revealing its content. */
  @Override
  public String toString() {
    return event.toString();
  }
}
