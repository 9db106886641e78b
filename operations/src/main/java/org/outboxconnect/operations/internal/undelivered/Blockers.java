package org.outboxconnect.operations.internal.undelivered;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.storeadmin.PendingEvents;
import org.outboxconnect.storeadmin.PendingEvents.Pending;
import org.outboxconnect.storeadmin.PendingEvents.State;

/**
 * Finds the event that blocks a pending event, which is an undelivered event that is parked or
 * waiting. Its memory use grows only with the number of parked events.
 */
final class Blockers {

  /**
   * One line of the summary that counts the parked and waiting events by the reason, topic and
   * aggregate type of the event that blocks them.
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
   * Returns the event that blocks the given event. Call this method for all events in order,
   * because it remembers the earlier ones. It returns the given event itself if that event is
   * parked or waits for its topic, and null if it waits only for the relay.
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
