package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The <i>suspects</i>: the events at which earlier tasks have failed in an SMT, a converter or the
 * producer. Each such failure restarts the task.
 *
 * <p>One failure does not show whether the event is at fault, or whether an outage makes every
 * event fail. The restarted task therefore lets other events go first, and then sends the suspect
 * alone. If the other events are delivered and the suspect fails again, the suspect is at fault.
 * {@link Policy} has the exact rules.
 *
 * <p>If a second event of the same topic fails, all events of that topic become suspects at once.
 * Otherwise, each failing event of the topic would cause a restart just to become a suspect.
 *
 * @param byTopic maps the hash of a topic's name to the hashed ID of that topic's suspect. The
 *     value is {@code all} if all events of the topic are suspects
 */
public record Suspects(Map<String, String> byTopic) {

  public static final Suspects NONE = new Suspects(Map.of());

  private static final String WHOLE_TOPIC = "all";

  /** Identifies an event by the topic and the ID that it has before the SMTs run. */
  public record Event(String topic, String id) {

    private String topicHash() {
      return Integer.toHexString(topic.hashCode());
    }

    /**
     * Returns the hash of the event's ID, which the {@link History} keeps instead of the ID itself.
     */
    public String idHash() {
      return Integer.toHexString(id.hashCode());
    }
  }

  public Suspects {
    byTopic = Collections.unmodifiableMap(new TreeMap<>(byTopic));
  }

  public boolean isEmpty() {
    return byTopic.isEmpty();
  }

  public boolean contains(Event event) {
    return containsTopicOf(event) || event.idHash().equals(byTopic.get(event.topicHash()));
  }

  boolean containsTopicOf(Event event) {
    return WHOLE_TOPIC.equals(byTopic.get(event.topicHash()));
  }

  Suspects with(Event event) {
    if (contains(event)) {
      return this;
    }
    Map<String, String> more = new TreeMap<>(byTopic);
    more.merge(event.topicHash(), event.idHash(), (first, second) -> WHOLE_TOPIC);
    return new Suspects(more);
  }

  /**
   * Makes this event the only suspect of its topic, and removes every entry that makes all events
   * of a topic suspects. {@link Policy} calls this method when a suspect has failed again and is to
   * be retried.
   *
   * <p>To find out whether the suspect is at fault, the next task must first deliver an event that
   * is not a suspect. If whole topics stayed suspected, there might be no such event. After this
   * call, the next task can use the other events of those topics for that purpose.
   */
  Suspects narrowedTo(Event event) {
    Map<String, String> single = new TreeMap<>(byTopic);
    single.values().removeIf(WHOLE_TOPIC::equals);
    single.put(event.topicHash(), event.idHash());
    return new Suspects(single);
  }

  Suspects without(Event delivered) {
    if (!contains(delivered)) {
      return this;
    }
    Map<String, String> fewer = new TreeMap<>(byTopic);
    fewer.remove(delivered.topicHash());
    return new Suspects(fewer);
  }
}
