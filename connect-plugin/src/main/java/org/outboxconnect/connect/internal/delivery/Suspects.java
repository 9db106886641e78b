package org.outboxconnect.connect.internal.delivery;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.Diagnosis.Scope;
import org.outboxconnect.connect.internal.delivery.RestartRequest.Reason;

/**
 * The events at which an SMT, a converter or the producer has failed the previous tasks. One
 * failure does not show whether the event is at fault, so each task tells its successor.
 *
 * <p>The successor lets other events go first, and then sends a suspect alone. It is parked only if
 * it fails again although others have passed. A second suspect of a topic makes the whole topic
 * one, so the number of restarts does not depend on the number of events. While nothing passes, it
 * is an outage, and the restarts back off. Thread-safe.
 */
public final class Suspects {

  private static final String WHOLE_TOPIC = "all";
  private static final String FORM = "\\d{1,2},(EVENT|OUTAGE|UNKNOWN)(,\\w+,\\w+)*";
  private static final long RECENT_MILLIS = 600_000;

  /** The request has to fit a notification. */
  private static final int MAX_TOPICS = 50;

  /** By the number of tasks in a row that have failed without delivering or parking an event. */
  private static final List<Integer> BACKOFF_SECONDS = List.of(0, 0, 0, 2, 4, 8, 15, 30);

  /**
   * What follows a failure.
   *
   * @param note for the successor's request
   */
  record Verdict(boolean parks, int backoffSeconds, String note) {}

  private final EventInspector inspector;
  private final @Nullable String heartbeatTopic;

  /** The hash of a topic, and that of its event's ID or {@link #WHOLE_TOPIC}. */
  private final Map<String, String> byTopic = new ConcurrentSkipListMap<>();

  private int earlierFailures;
  private Scope earlierScope = Scope.UNKNOWN;
  private volatile @Nullable SourceRecord lastDelivered;
  private volatile boolean hasHeartbeat;

  /**
   * @param heartbeatTopic null if the relay sends none
   */
  Suspects(
      EventInspector inspector,
      @Nullable String heartbeatTopic,
      RestartRequest previous,
      long nowMillis) {
    this.inspector = inspector;
    this.heartbeatTopic = heartbeatTopic;

    if (previous.isRecent(Reason.FAILED, nowMillis, RECENT_MILLIS)
        && previous.topics().matches(FORM)) {
      List<String> note = previous.topicList();
      earlierFailures = Integer.parseInt(note.get(0));
      earlierScope = Scope.valueOf(note.get(1));
      for (int i = 2; i < note.size(); i += 2) {
        byTopic.put(note.get(i), note.get(i + 1));
      }
    }
  }

  /** Whether another event should go before this one, because its failure would prove nothing. */
  public boolean isPremature(SourceRecord record) {
    return lastDelivered == null && contains(record);
  }

  boolean containsTopicOf(SourceRecord record) {
    return !byTopic.isEmpty() && WHOLE_TOPIC.equals(byTopic.get(topicOf(record)));
  }

  boolean contains(SourceRecord record) {
    String suspect = byTopic.isEmpty() ? null : byTopic.get(topicOf(record));
    return suspect != null && (suspect.equals(WHOLE_TOPIC) || suspect.equals(idOf(record)));
  }

  /** Call it when Kafka has acknowledged a record. */
  void delivered(SourceRecord record) {
    if (isHeartbeat(record)) {
      hasHeartbeat = true;
      return;
    }
    lastDelivered = record;
    if (contains(record)) {
      byTopic.remove(topicOf(record));
    }
  }

  /** The last event that this task has delivered. */
  @Nullable SourceRecord lastDelivered() {
    return lastDelivered;
  }

  /**
   * Call it once, for the record at which the task has failed.
   *
   * @param isAlone whether no other record was in flight
   */
  Verdict failed(SourceRecord record, boolean isAlone, Scope diagnosed) {
    boolean hasDelivered = lastDelivered != null;
    int failures = hasDelivered ? 1 : earlierFailures + 1;
    Scope scope = hasDelivered || diagnosed != Scope.UNKNOWN ? diagnosed : earlierScope;
    if (isHeartbeat(record)) {
      byTopic.clear();
      return verdict(false, Math.max(failures, BACKOFF_SECONDS.lastIndexOf(0) + 1), Scope.UNKNOWN);
    } else if (!contains(record)) {
      byTopic.merge(topicOf(record), idOf(record), (first, second) -> WHOLE_TOPIC);
    } else if (isAlone && (hasDelivered || isAtFaultInIdleOutbox(scope))) {

      return verdict(true, 0, Scope.EVENT);
    } else {
      // New events of these topics get their turn, or none could ever pass.
      byTopic.values().removeIf(WHOLE_TOPIC::equals);
      byTopic.put(topicOf(record), idOf(record));
    }
    return verdict(false, failures, scope);
  }

  /** No other event was there to pass, so a heartbeat has to stand in for one. */
  private boolean isAtFaultInIdleOutbox(Scope scope) {
    return switch (scope) {
      case EVENT -> hasHeartbeat || heartbeatTopic == null;
      case UNKNOWN -> hasHeartbeat && byTopic.size() == 1;
      case OUTAGE -> false;
    };
  }

  private Verdict verdict(boolean parks, int failures, Scope scope) {
    int counted = Math.min(failures, BACKOFF_SECONDS.size() - 1);
    String suspects =
        byTopic.entrySet().stream()
            .limit(MAX_TOPICS)
            .map(suspect -> "," + suspect.getKey() + "," + suspect.getValue())
            .collect(Collectors.joining());
    return new Verdict(parks, BACKOFF_SECONDS.get(counted), counted + "," + scope + suspects);
  }

  boolean isHeartbeat(SourceRecord record) {
    return heartbeatTopic != null && heartbeatTopic.equals(record.topic());
  }

  private String topicOf(SourceRecord record) {
    return Integer.toHexString(inspector.topic(record).hashCode());
  }

  private String idOf(SourceRecord record) {
    return Integer.toHexString(inspector.eventId(record).hashCode());
  }
}
