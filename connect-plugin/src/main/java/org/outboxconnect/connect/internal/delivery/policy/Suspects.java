package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The <i>suspects</i>: the events at which earlier tasks have failed in an SMT, a converter or the
 * producer. A second such event of the same topic makes the whole topic a suspect, so the number of
 * restarts does not depend on the number of events.
 *
 * @param byTopic maps the hash of a topic to the hash of its suspect's ID, or to {@code all} if the
 *     whole topic is a suspect
 */
public record Suspects(Map<String, String> byTopic) {

  public static final Suspects NONE = new Suspects(Map.of());

  private static final String WHOLE_TOPIC = "all";

  /** An event, as it is before the SMTs. */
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
   * Makes this event the only suspect of its topic, and clears every topic that is suspected as a
   * whole. That lets the other events of those topics be tried. If they all stayed suspects, no
   * event could ever pass.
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
