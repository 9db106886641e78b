package org.outboxconnect.connect.internal.delivery.gate;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Settings;

/**
 * Judges whether a topic might refuse a record, and counts the topic's bytes in flight. It does so
 * for the task's send queue, {@link SendGate}, which is called the <i>gate</i>. Not thread-safe.
 *
 * <p>A broker can refuse an individual record for three reasons: its size, a missing key or its
 * timestamp. This class remembers which kinds of record each topic has accepted, in order to judge
 * whether the topic might refuse the next record. If the topic might, the gate sends that record
 * <i>alone</i>: no later record follows until its outcome is known. A later record then cannot
 * reach Kafka ahead of a refused record.
 *
 * <p>A topic can also have a <i>window</i>, which is a limit on its bytes in flight. This class
 * counts how much of each window is in use.
 */
public final class TopicLimits {

  /**
   * Every topic is assumed to accept a record of this size, unless {@link #assumeNothing} has been
   * called.
   */
  public static final int SMALL = 1_024;

  /**
   * The number of bytes that is added to a record's size, to allow for the headers and the framing
   * that the record gets after it has left the gate.
   */
  static final int OVERHEAD = 256;

  /**
   * A larger allowance than {@link #OVERHEAD}, which also covers further headers, such as those of
   * CloudEvents.
   */
  private static final int MOST_OVERHEAD = 4_096;

  private static final int MAX_TOPICS = 10_000;

  /** Every topic is assumed to accept a timestamp that is this close to the present. */
  private static final long RECENT_MILLIS = 60_000;

  /**
   * How many of a topic's records are sent alone after {@link #distrust}. In that situation, the
   * topic has refused one of several records in flight, and the task does not know which. The
   * records are sent again one at a time, so that the next refusal identifies the record. The
   * number is large enough to cover all records of a refused batch or an aborted transaction, so
   * the refused record is among those that are sent alone.
   */
  private static final int SUSPECTS = 10_000;

  /**
   * The properties for which a topic can refuse a record.
   *
   * @param topic the record's topic, or null if the record need not be checked against any limit of
   *     that topic
   * @param ageMillis the age of the record's timestamp, which is negative for a timestamp in the
   *     future
   */
  record Shape(@Nullable String topic, long size, boolean isKeyless, long ageMillis) {}

  private static final class Accepted {
    long size;
    boolean keyless;
    long ageMillis;
    long leadMillis;
  }

  private static final Accepted NOTHING = new Accepted();

  private final Map<String, Long> windows;
  private final Map<String, Accepted> accepted = new HashMap<>();
  private final Map<String, Long> windowUsed = new HashMap<>();
  private volatile @Nullable KnownLimits watch;
  private volatile boolean hasRefusingTopics;

  /** How many more records of a topic are sent alone. */
  private final Map<String, Integer> refusing = new HashMap<>();

  /**
   * @param windows the maximum number of bytes in flight for each topic that has a window
   */
  TopicLimits(Map<String, Long> windows) {
    this.windows = windows;
  }

  /**
   * Makes this object judge records by each topic's actual settings, instead of assuming that every
   * topic accepts small records. Under that assumption, several small records are in flight
   * together. If the topic refused one of them after all, the task could not tell which. A task
   * that parks refused events has to know which event to park, and therefore calls this method.
   */
  void assumeNothing(KnownLimits facts) {
    watch = facts;
  }

  /**
   * Sends the next records of these topics alone. Each topic has refused one of several records in
   * flight, and it is not yet known which record that was.
   */
  void distrust(List<String> topics) {
    topics.forEach(topic -> refusing.put(topic, SUSPECTS));
    hasRefusingTopics = !topics.isEmpty();
  }

  /** Returns the properties for which the record's topic could refuse it. Thread-safe. */
  Shape shapeOf(SourceRecord record, EventInspector inspector) {
    long size = inspector.size(record);
    boolean isKeyless = inspector.isKeyless(record);
    Long timestamp = inspector.timestamp(record);
    long age = timestamp == null ? 0 : System.currentTimeMillis() - timestamp;
    boolean matters =
        watch != null
            || hasRefusingTopics
            || size > SMALL
            || isKeyless
            || timestamp != null
            || !windows.isEmpty();
    return new Shape(matters ? inspector.topic(record) : null, size, isKeyless, age);
  }

  /**
   * Whether the topic might refuse this record although it has accepted the previous records. The
   * gate sends such a record alone.
   */
  boolean isDoubtful(Shape shape) {
    String topic = shape.topic;
    if (topic == null) {
      return false;
    }
    Accepted so = accepted.getOrDefault(topic, NOTHING);
    KnownLimits facts = watch;
    boolean isLargest = shape.size > Math.max(SMALL, so.size);
    if ((shape.isKeyless && !so.keyless) || refusing.containsKey(topic)) {
      return true;
    } else if (facts == null) {
      return isLargest || isUnusualTime(shape, so);
    } else if (so == NOTHING) {
      return true;
    }
    Settings settings = facts.settings(topic);
    if (settings == null) {
      return shape.size > so.size || isUnusualTime(shape, so);
    }
    long room = Math.min(settings.maxBytes(), facts.maxRequestBytes()) - shape.size;
    return room < OVERHEAD
        || (room < MOST_OVERHEAD && isLargest)
        || KnownLimits.isUntimely(settings, shape.ageMillis, -1);
  }

  /**
   * Whether a timestamp is more than twice as far from the present as every timestamp that the
   * topic has accepted. When a relay is falling behind, each record has waited a little longer than
   * the previous record. Without the factor of two, each of these timestamps would count as
   * unusual, and the relay would send every record alone.
   */
  private static boolean isUnusualTime(Shape shape, Accepted so) {
    long proven = shape.ageMillis < 0 ? so.leadMillis : so.ageMillis;
    return Math.abs(shape.ageMillis) > Math.max(RECENT_MILLIS, 2 * proven);
  }

  /**
   * Notes that a topic has accepted a record that was sent alone, so that similar records need not
   * be sent alone.
   */
  void accepted(Shape shape) {
    if (shape.topic == null) {
      return;
    } else if (accepted.size() > MAX_TOPICS) {
      accepted.clear();
    }
    Accepted so = accepted.computeIfAbsent(shape.topic, topic -> new Accepted());
    so.size = Math.max(so.size, shape.size);
    so.keyless |= shape.isKeyless;
    so.ageMillis = Math.max(so.ageMillis, shape.ageMillis);
    so.leadMillis = Math.max(so.leadMillis, -shape.ageMillis);
    refusing.computeIfPresent(shape.topic, (topic, left) -> left > 1 ? left - 1 : null);
  }

  void forgetAccepted(String topic) {
    accepted.remove(topic);
  }

  boolean fitsWindow(Shape shape) {
    long used = windowUsed.getOrDefault(shape.topic, 0L);
    return used == 0 || used + shape.size + OVERHEAD <= windows.getOrDefault(shape.topic, 0L);
  }

  /**
   * Updates how much of the topic's window is in use.
   *
   * @param records 1 when the record is sent, and -1 when it is no longer in flight
   */
  void useWindow(Shape shape, int records) {
    if (shape.topic != null && windows.containsKey(shape.topic)) {
      windowUsed.merge(shape.topic, records * (shape.size + OVERHEAD), Long::sum);
    }
  }
}
