package org.outboxconnect.relay.store;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a stored event, without its content.
 *
 * @param position orders the events of one aggregate; a store may reuse it after a reset
 * @param id a UUID
 * @param aggregateType null only in an invalid event, as is the aggregate ID
 */
public record Event(
    long position, String id, @Nullable String aggregateType, @Nullable String aggregateId) {

  /** By position. The ID distinguishes events that share one. */
  public static final Comparator<Event> ORDER =
      Comparator.comparingLong(Event::position).thenComparing(Event::id);

  /** The aggregate's type and ID, separated by a space. */
  public String aggregate() {
    return aggregateType + " " + aggregateId;
  }

  /** Without the aggregate ID, which may be personal data. */
  @Override
  public String toString() {
    return "event [%s] at position [%d]".formatted(id, position);
  }
}
