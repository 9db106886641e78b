package org.outboxconnect.connect;

import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which event a row holds, without what it says.
 *
 * @param position of the row; alone it names no event for ever, because TRUNCATE can begin anew
 * @param id of the event, a UUID
 * @param aggregateType NULL only in a table without our constraints, as is the next
 */
record Event(
    long position, String id, @Nullable String aggregateType, @Nullable String aggregateId) {

  /** By position. The ID distinguishes events that share one after a sequence reset. */
  static final Comparator<Event> ORDER =
      Comparator.comparingLong(Event::position).thenComparing(Event::id);

  /** What events must share to wait for each other; as the query puts it together. */
  String aggregate() {
    return aggregateType + " " + aggregateId;
  }

  boolean isOfSameAggregate(Event other) {
    return Objects.equals(aggregateId, other.aggregateId)
        && Objects.equals(aggregateType, other.aggregateType);
  }

  /** For messages: an aggregate's id may be a person's name. */
  @Override
  public String toString() {
    return "event [%s] at position [%d]".formatted(id, position);
  }
}
