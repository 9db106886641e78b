package org.outboxconnect.relay.store;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The identity of an event, and its place in the outbox.
 *
 * @param position a number that orders the events of one aggregate; a store may reuse a position
 *     after its numbering has been reset
 * @param id the event's ID, which is a UUID
 * @param aggregateType null only in an invalid event; the same applies to the aggregate ID
 */
public record Event(
    long position, String id, @Nullable String aggregateType, @Nullable String aggregateId) {

  /** Orders events by position. The ID distinguishes events that share a position. */
  public static final Comparator<Event> ORDER =
      Comparator.comparingLong(Event::position).thenComparing(Event::id);

  /** The aggregate's type and ID, separated by a space. */
  public String aggregate() {
    return aggregateType + " " + aggregateId;
  }

  /** Identifies the event without its aggregate ID, which may be personal data. */
  @Override
  public String toString() {
    return "event [%s] at position [%d]".formatted(id, position);
  }
}
