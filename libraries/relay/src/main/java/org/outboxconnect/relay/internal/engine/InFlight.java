package org.outboxconnect.relay.internal.engine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.outboxconnect.relay.store.Event;

/** The events that were sent and are not yet marked as published. */
final class InFlight {

  private final NavigableSet<Event> events = new TreeSet<>(Event.ORDER);

  int size() {
    return events.size();
  }

  List<Event> toList() {
    return new ArrayList<>(events);
  }

  boolean contains(Event event) {
    return events.contains(event);
  }

  /** Whether an earlier event of the same aggregate is in flight. */
  boolean hasEarlier(Event event) {
    return events.headSet(event, false).stream()
        .anyMatch(other ->
            Objects.equals(other.aggregateId(), event.aggregateId())
                && Objects.equals(other.aggregateType(), event.aggregateType()));
  }

  boolean anyMatch(Predicate<Event> condition) {
    return events.stream().anyMatch(condition);
  }

  void add(Event event) {
    events.add(event);
  }

  void remove(Collection<Event> settled) {
    settled.forEach(events::remove);
  }
}
