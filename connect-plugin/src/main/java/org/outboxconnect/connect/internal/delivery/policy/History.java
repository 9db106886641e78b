package org.outboxconnect.connect.internal.delivery.policy;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What the earlier tasks of a connector have learned about failing topics and events. Whenever a
 * task requests a restart, for whatever reason, it passes the whole history on to its
 * <i>successor</i>, the task that replaces it.
 *
 * <p>A task can leave an event in the database instead of sending it. It <i>holds</i> an event that
 * has to wait, for example until its topic is available. It <i>parks</i> an event that cannot be
 * sent, until that event is retried or discarded.
 *
 * <p>When an event fails, a task may <i>diagnose</i> it, by running it through a copy of the SMTs
 * without sending it (see {@link Diagnosis}). This trial has a risk. An SMT that removes duplicates
 * may remember the event as seen, and drop the event when it is really sent. The history therefore
 * lists the diagnosed events. If an SMT drops a listed event, the task parks the event instead of
 * treating it as filtered out.
 *
 * @param windows the maximum number of bytes that may be sent but not yet acknowledged, by topic
 * @param topics the latest fault of each topic that has had one
 * @param suspects the events at which earlier tasks have failed in an SMT, a converter or the
 *     producer
 * @param diagnosed the hashed IDs of the undelivered events that a task has diagnosed, with the
 *     latest event first
 * @param failures how many tasks in a row have failed without delivering or parking an event
 */
public record History(
    Origin origin,
    Map<String, Long> windows,
    Map<String, Note> topics,
    Suspects suspects,
    List<String> diagnosed,
    int failures) {

  public static final History NONE =
      new History(Origin.NONE, Map.of(), Map.of(), Suspects.NONE, List.of(), 0);

  /**
   * The maximum length of the list {@code diagnosed}. It is limited, because the whole history has
   * to fit into the request with which a task asks for its restart.
   */
  private static final int MAX_DIAGNOSED = 50;

  /** Why the previous task has asked for a restart. */
  public enum Origin {
    /** No task has asked for a restart. */
    NONE,
    FAULT,
    /** The previous task restarted only because its producer's JMX metrics had disappeared. */
    METRICS
  }

  /** The kind of problem that a task has had with a topic. */
  public enum Fault {
    /**
     * Kafka did not acknowledge a record, although the brokers were reachable and reported no
     * fault.
     */
    STALLED,
    /**
     * The producer was denied access to the topic, or a partition was unavailable. The successor
     * holds the affected events until the fault ends.
     */
    UNWRITABLE,
    /**
     * The task has predicted a record's partition wrongly.
     *
     * <p>While a partition is unavailable, a task predicts the partition of each record. It holds
     * the records for the unavailable partition, and sends the others. If Kafka does not
     * acknowledge one of the sent records, the task concludes that its prediction was wrong. The
     * successor then makes no predictions for this topic, and holds all of the topic's events while
     * any partition is unavailable.
     */
    MISPREDICTED,
    /**
     * The topic does not exist, and neither Connect nor the broker has created it. The successor
     * holds the topic's events while the topic is missing.
     */
    MISSING,
    /**
     * The topic is missing, as with {@link #MISSING}, but its events cannot be held. The successor
     * therefore fails when it starts.
     */
    BLOCKING,
    /**
     * Kafka has refused one of several records that were in flight to the topic. The successor
     * sends that topic's records one at a time, to find the refused record.
     */
    REFUSING
  }

  /**
   * A topic's fault.
   *
   * <p>A note can also record what a <i>stall</i> has revealed about the topic. In a stall, a
   * record stays in the producer because Kafka does not acknowledge it.
   *
   * <p>Suppose that a partition has only two of its three replicas in sync, and that the task
   * cannot read the topic's {@code min.insync.replicas}. The task then does not know whether the
   * partition accepts writes. If a record for the topic stalls, the task concludes that two in-sync
   * replicas are too few, and notes that number. The successor treats a partition as unavailable if
   * some of its replicas are out of sync and at most two are in sync.
   *
   * @param fewestInSync the number of in-sync replicas that a stall has shown to be too low, which
   *     is 2 in the example; 0 if no such number is known
   */
  public record Note(Fault fault, long atMillis, int fewestInSync) {

    /**
     * How long a stall counts as evidence that the topic's {@code min.insync.replicas} is above
     * {@code fewestInSync}. The evidence expires, because an operator may lower that setting.
     */
    private static final long STALL_EVIDENCE_MILLIS = 300_000;

    /** Whether the note still shows that {@link #fewestInSync} replicas are too few. */
    public boolean provesTooFew(long nowMillis) {
      return fewestInSync > 0 && nowMillis - atMillis < STALL_EVIDENCE_MILLIS;
    }

    /** Whether the {@link Policy} has decided to hold the topic's events because of this fault. */
    public boolean holdsTopic() {
      return fault == Fault.UNWRITABLE
          || fault == Fault.MISPREDICTED
          || fault == Fault.MISSING
          || fewestInSync > 0;
    }
  }

  public History {
    windows = Collections.unmodifiableMap(new TreeMap<>(windows));
    topics = Collections.unmodifiableMap(new TreeMap<>(topics));
  }

  /**
   * Returns the topics whose latest fault is of the given kind, and was noted after the given time.
   */
  public List<String> topicsWith(Fault fault, long sinceMillis) {
    return topics.entrySet().stream()
        .filter(each -> each.getValue().fault == fault && each.getValue().atMillis > sinceMillis)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Whether the history contains anything that {@link #afterDelivery} can clear: a count of
   * failures, a suspect or a diagnosed event.
   */
  public boolean awaitsDelivery() {
    return failures > 0 || !suspects.isEmpty() || !diagnosed.isEmpty();
  }

  /** Returns the history after Kafka has acknowledged an event. */
  public History afterDelivery(Suspects.Event event) {
    return new History(
        origin, windows, topics, suspects.without(event), diagnosedWithout(event), 0);
  }

  History withDiagnosed(Suspects.Event event) {
    List<String> next =
        Stream.concat(Stream.of(event.idHash()), diagnosedWithout(event).stream())
            .limit(MAX_DIAGNOSED)
            .toList();
    return new History(origin, windows, topics, suspects, next, failures);
  }

  private List<String> diagnosedWithout(Suspects.Event event) {
    String delivered = event.idHash();
    return diagnosed.stream().filter(hash -> !hash.equals(delivered)).toList();
  }

  History withOrigin(Origin next) {
    return new History(next, windows, topics, suspects, diagnosed, failures);
  }

  History withWindows(Map<String, Long> next) {
    return new History(origin, next, topics, suspects, diagnosed, failures);
  }

  History withNote(Collection<String> noted, Note note) {
    Map<String, Note> next = new TreeMap<>(topics);
    noted.forEach(topic -> next.put(topic, note));
    return new History(origin, windows, next, suspects, diagnosed, failures);
  }

  History withSuspects(Suspects next) {
    return new History(origin, windows, topics, next, diagnosed, failures);
  }

  History withFailures(int next) {
    return new History(origin, windows, topics, suspects, diagnosed, next);
  }
}
