package org.outboxconnect.operations.internal.undelivered;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents.Pending;
import org.outboxconnect.storeadmin.internal.PendingEvents.State;

/**
 * Finds, for each pending event, the event that blocks its delivery. A pending event is an
 * undelivered event that is either parked or waiting, for example behind a parked event. The memory
 * use of this class grows only with the number of blocking events.
 */
final class Blockers {

  /**
   * One line of the output of {@code parked list --group}. Pending events belong to the same group
   * if their blocking events have the same topic, the same aggregate type and the same reason for
   * being undelivered. The line counts the group's parked events and its waiting events.
   */
  record Group(
      String outbox,
      String reason,
      @Nullable String topic,
      @Nullable String aggregateType,
      long parked,
      long waiting,
      boolean holdsTopic) {

    Group plus(Group other) {
      return new Group(
          outbox,
          reason,
          topic,
          aggregateType,
          parked + other.parked,
          waiting + other.waiting,
          holdsTopic || other.holdsTopic);
    }
  }

  private final Map<String, Pending> ofAggregate = new HashMap<>();
  private final Map<@Nullable String, Pending> ofTopic = new HashMap<>();

  static Stream<Group> groups(String outbox, PendingEvents events) {
    Blockers blockers = new Blockers();
    Map<List<?>, Group> groups = new LinkedHashMap<>();
    events.forEach(
        false,
        event -> {
          Pending first = blockers.next(event);
          if (first != null) {
            int parked = event.isParked() ? 1 : 0;
            Group one =
                new Group(
                    outbox,
                    first.reason(),
                    CauseFilter.topicOf(first),
                    first.aggregateType(),
                    parked,
                    1L - parked,
                    first.state() == State.HOLDS_TOPIC);
            groups.merge(Arrays.asList(one.reason, one.topic, one.aggregateType), one, Group::plus);
          }
        });
    return groups.values().stream();
  }

  /**
   * Returns the event that blocks the given event. If the given event is parked or waits for its
   * topic, it counts as its own blocker. If no event blocks it, and the relay just has not sent it
   * yet, the result is null. Call this method for all pending events in order, because it looks for
   * the blocking event among the events of earlier calls.
   */
  @Nullable Pending next(Pending event) {
    if (event.state() == State.HOLDS_TOPIC) {
      ofTopic.put(event.topic(), event);
    }
    if (event.isParked() || event.state() == State.AWAITS_TOPIC) {
      ofAggregate.putIfAbsent(event.aggregate(), event);
      return event;
    }
    return ofAggregate.getOrDefault(event.aggregate(), ofTopic.get(event.topic()));
  }
}
