package org.outboxconnect.connect.internal.delivery.policy;

import static java.util.Objects.requireNonNull;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.History.Note;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Stall;
import org.outboxconnect.connect.internal.delivery.policy.Observation.TopicInFlight;
import org.outboxconnect.connect.internal.delivery.policy.Verdict.Action;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * The part of the {@link Policy} for a <i>stall</i>: a record that stays in the producer because
 * Kafka does not acknowledge it. The producer retries forever, and the task can remove a record
 * from the producer only by restarting.
 *
 * <p>The task that replaces a restarted task is called its <i>successor</i>. A task restarts only
 * if its successor can do better. The successor can create the topic again, choose a partition that
 * exists, or send smaller batches. It can also <i>hold</i> the events of an unavailable partition
 * or topic, which means that they wait in the database until they can be sent. If a restart would
 * not help, the record waits in the producer, while the events of the other partitions are still
 * delivered.
 *
 * <p>A task that restarts passes a {@code History} to its successor. The history has a note about
 * the latest fault of each topic, from which the successor learns what to do differently.
 */
record StallRules(Policy policy, Stall stall, History history, long nowMillis) {

  /**
   * How long a record must wait before the task acts on a stall for which Kafka reports no cause.
   */
  private static final int STALL_SECONDS = 20;

  /**
   * How long a stall must last before the task restarts again, if an earlier restart did not end
   * the stall.
   */
  private static final int REPEAT_SECONDS = 300;

  /**
   * A stall that begins this soon after a restart counts as a continuation of the stall that caused
   * the restart.
   */
  private static final long SAME_STALL_MILLIS = 60_000;

  /**
   * How long Kafka must report the same state of the topics before the task acts on that state. A
   * topic is briefly missing while a broker creates it, and a partition is briefly unavailable
   * while its leader is elected. Both states end within this time, so they cause no restart.
   */
  private static final int CONFIRMED_SECONDS = 3;

  private static final int SPLIT_SECONDS = 3;
  private static final int MANY_SPLITS = 100;
  private static final int MAX_NAMED_TOPICS = 5;

  /**
   * The largest window that this class assigns to a topic. A <i>window</i> is the maximum number of
   * bytes that may be in flight to one topic. This value is Kafka's default batch size.
   */
  private static final long FIRST_WINDOW = 16_384;

  private static final long SMALLEST_WINDOW = 1_024;

  Verdict decide() {
    String awaited = stall.awaitedTopic();
    List<String> unavailable =
        holdableTopics(topic -> topic.records().isAnyForUnavailablePartition());
    Optional<String> shrunk = shrunkTopic();
    if (stall.seconds() >= SPLIT_SECONDS
        && stall.producer().splits() >= MANY_SPLITS
        && !mayRefuseBatch().isEmpty()) {
      return restartWithSmallerBatches();
    } else if (stall.steadySeconds() < CONFIRMED_SECONDS) {
      return isAboutToExpire() ? restartBeforeExpiry() : Verdict.CONTINUE;
    } else if (!unavailable.isEmpty()) {
      return holdPartitions(unavailable);
    } else if (awaited != null && canHold(awaited)) {
      return whileMissing(awaited);
    } else if (shrunk.isPresent()) {
      return Verdict.restartNow(
          Action.RETRY,
          history,
          "Topic [%s] was recreated with fewer partitions. The task restarts, because its producer would keep waiting for a partition that no longer exists."
              .formatted(shrunk.get()));
    } else if (isAboutToExpire()) {
      return restartBeforeExpiry();
    } else if (stall.steadySeconds() < STALL_SECONDS) {
      return Verdict.CONTINUE;
    }
    return withoutReportedCause();
  }

  /**
   * Finds a topic that was recreated with fewer partitions. Its records in flight may be waiting
   * for a partition that no longer exists.
   */
  private Optional<String> shrunkTopic() {
    return stall.topics().keySet().stream()
        .filter(topic -> inFlight(topic).hasLostPartitions())
        .filter(topic -> inFlight(topic).records().seconds() >= CONFIRMED_SECONDS)
        .findFirst();
  }

  /**
   * Whether a successor could hold the topic's events. A task assigns a topic to each event before
   * the SMTs run, and uses that topic to decide whether to hold the event. If an SMT redirects
   * events to another topic, the successor cannot tell which events are bound for that other topic.
   * This method therefore requires that the task itself has assigned the given topic to a record in
   * flight.
   */
  private boolean canHold(String topic) {
    return policy.canHold(topic) && stall.topics().containsKey(topic);
  }

  private TopicInFlight inFlight(String topic) {
    return requireNonNull(stall.topics().get(topic));
  }

  /**
   * Returns the topics that have records in flight, meet the condition, and could be held by a
   * successor.
   *
   * <p>The result is empty if the producer is transactional. Before a successor can start, Kafka
   * has to end this task's open transaction, by writing a marker to every partition that the
   * transaction includes. The unavailable partition that has caused the stall is one of those
   * partitions. Kafka cannot write the marker to it, so the successor could not start.
   */
  private List<String> holdableTopics(Predicate<TopicInFlight> condition) {
    return stall.producer().isTransactional()
        ? List.of()
        : stall.topics().keySet().stream()
            .filter(topic -> canHold(topic) && condition.test(inFlight(topic)))
            .toList();
  }

  private Verdict holdPartitions(List<String> topics) {
    History next = history;
    for (String topic : topics) {
      next = noting(next, topic, Fault.UNWRITABLE, provenTooFew(topic));
    }
    return Verdict.restartNow(
        Action.HOLD_TOPIC,
        next,
        "A partition of topic [%s] has no leader, or fewer in-sync replicas than min.insync.replicas. The task restarts and holds that partition's events, which follow in order when it is available."
            .formatted(topics.get(0)));
  }

  /**
   * Returns the number of in-sync replicas that a recent stall has shown to be too low for the
   * topic, or 0 if no such number is known. A stall is the only evidence if the task cannot read
   * the topic's {@code min.insync.replicas}. For example, if a record has stalled while a partition
   * had only two of its three replicas in sync, the result is 2.
   */
  private int provenTooFew(String topic) {
    Note note = history.topics().get(topic);
    return note != null && note.provesTooFew(nowMillis) ? note.fewestInSync() : 0;
  }

  /**
   * Adds a note about a topic's fault to the history. If the topic's last fault is {@code
   * MISPREDICTED}, the new note keeps that fault instead of the given one.
   *
   * <p>While a partition is unavailable, a task predicts the partition of each record, and holds
   * only the records for the unavailable partition. {@code MISPREDICTED} means that such a
   * prediction was wrong. For as long as the note has that fault, a successor does not rely on
   * predictions, and holds all events of the topic while any partition is unavailable.
   */
  private History noting(History before, String topic, Fault fault, int fewestInSync) {
    Note last = history.topics().get(topic);
    Fault lasting = last != null && last.fault() == Fault.MISPREDICTED ? last.fault() : fault;
    return before.withNote(List.of(topic), new Note(lasting, nowMillis, fewestInSync));
  }

  /** Whether a record has used half of the producer's {@code delivery.timeout.ms}. */
  private boolean isAboutToExpire() {
    long halfMillis = stall.producer().deliveryTimeoutMillis() / 2;
    return stall.topics().values().stream()
        .anyMatch(topic -> TimeUnit.SECONDS.toMillis(topic.records().seconds()) >= halfMillis);
  }

  private Verdict restartBeforeExpiry() {
    return Verdict.restartNow(
        Action.RETRY,
        history,
        "A record for topic [%s] would soon expire in the producer, and later events could then overtake it, so the task restarts. [Hint: do not lower the producer's delivery.timeout.ms]"
            .formatted(stall.oldest().topic()));
  }

  /**
   * Restarts the task for a missing topic. There are two cases:
   *
   * <ul>
   *   <li>This task has seen the topic exist, so the topic has been deleted. Connect creates a
   *       topic only once per task, so it can recreate the topic only after a restart. The
   *       successor simply sends the events again.
   *   <li>This task has never seen the topic exist. The successor holds the topic's events.
   * </ul>
   */
  private Verdict whileMissing(String topic) {
    String stalled =
        "Kafka has not acknowledged a record for topic [%s], which does not exist. "
            .formatted(topic);
    return inFlight(topic).hasExisted()
        ? Verdict.restartNow(
            Action.RETRY, history, stalled + "The task restarts, so that Connect can create it.")
        : Verdict.restartNow(
            Action.HOLD_TOPIC,
            history.withNote(List.of(topic), new Note(Fault.MISSING, nowMillis, 0)),
            stalled + "The task restarts and holds that topic's events until you create it.");
  }

  private Verdict withoutReportedCause() {
    List<String> lackingReplicas =
        holdableTopics(topic -> isStalled(topic) && topic.fewestInSync() > 0);
    List<String> mispredicted =
        holdableTopics(topic -> isStalled(topic) && topic.access() == Access.UNAVAILABLE);
    for (String topic : lackingReplicas) {
      if (inFlight(topic).fewestInSync() > provenTooFew(topic)) {
        return holdWithoutReport(topic, Fault.STALLED, inFlight(topic).fewestInSync());
      }
    }
    if (!mispredicted.isEmpty()) {
      String topic = mispredicted.get(0);
      return holdWithoutReport(topic, Fault.MISPREDICTED, provenTooFew(topic));
    } else if (maySplitEndlessly()) {
      return restartWithSmallerBatches();
    }
    return mayBeMissing() ? whilePossiblyMissing() : Verdict.CONTINUE;
  }

  private static boolean isStalled(TopicInFlight topic) {
    return topic.records().seconds() >= STALL_SECONDS;
  }

  private Verdict holdWithoutReport(String topic, Fault fault, int fewestInSync) {
    return Verdict.restartNow(Action.HOLD_TOPIC, noting(history, topic, fault, fewestInSync), "");
  }

  private boolean maySplitEndlessly() {
    String topic = stall.oldest().topic();
    double splits = stall.producer().splits();
    if (!Double.isNaN(splits)) {
      return splits > 0 && !mayRefuseBatch().isEmpty();
    }
    // Without the producer's metrics, the task cannot see whether the producer keeps splitting
    // batches. The only way to rule that out is to try a smaller window, that is, to allow fewer
    // bytes in flight to the topic.
    return mayRefuseBatch().contains(topic)
        && stall.awaitedTopic() == null
        && !isRepeat()
        && canShrinkWindow(topic);
  }

  /**
   * Returns the topics with records in flight that may refuse a batch as too large. The producer
   * splits such a batch and sends it again.
   */
  private List<String> mayRefuseBatch() {
    return stall.topics().keySet().stream()
        .filter(topic -> !topic.equals(policy.heartbeatTopic()))
        .filter(topic -> inFlight(topic).mayRefuseBatch())
        .filter(topic -> inFlight(topic).access() != Access.UNAVAILABLE)
        .toList();
  }

  /**
   * Whether a topic with records in flight may have been deleted. Connect recreates a deleted topic
   * only after the task has restarted.
   */
  private boolean mayBeMissing() {
    return stall.awaitedTopic() != null
        || !stall.producer().lendsLogin()
        || stall.topics().values().stream().anyMatch(topic -> topic.access() == Access.MISSING);
  }

  private Verdict whilePossiblyMissing() {
    if (isRepeat() && stall.awaitedTopic() != null) {
      Note note = new Note(Fault.BLOCKING, nowMillis, 0);
      return Verdict.restartNow(Action.NONE, history.withNote(possiblyMissing(), note), "");
    } else if (isRepeat() && stall.steadySeconds() < REPEAT_SECONDS) {
      return Verdict.CONTINUE;
    }
    Note note = new Note(Fault.STALLED, nowMillis, 0);
    return Verdict.restartNow(
        Action.RETRY, history.withNote(List.of(stall.oldest().topic()), note), "");
  }

  /** Whether the previous task has restarted for the same stall. */
  private boolean isRepeat() {
    long beganMillis = nowMillis - 1_000 * stall.seconds();
    return history
        .topicsWith(Fault.STALLED, beganMillis - SAME_STALL_MILLIS)
        .contains(stall.oldest().topic());
  }

  private List<String> possiblyMissing() {
    return Stream.concat(Stream.ofNullable(stall.awaitedTopic()), stall.topics().keySet().stream())
        .distinct()
        .limit(stall.producer().isTransactional() ? MAX_NAMED_TOPICS : 1)
        .toList();
  }

  private boolean canShrinkWindow(String topic) {
    return history.windows().getOrDefault(topic, FIRST_WINDOW) > SMALLEST_WINDOW
        && inFlight(topic).records().bytes() > 2 * SMALLEST_WINDOW;
  }

  /**
   * Restarts the task with smaller windows, which limit the producer's batches. When Kafka refuses
   * a batch as too large, the producer splits it. Before Kafka 4.2, the split yields a batch of the
   * same size, so the producer repeats the split forever.
   *
   * <p>The affected topic is hard to identify: the producer's metrics do not name it, and with
   * Connect's exactly-once delivery, healthy topics have records in flight too. Every topic that
   * may refuse a batch is therefore a candidate. The window shrinks for the candidate with the most
   * bytes in flight, and for every candidate that has more than {@link #FIRST_WINDOW} bytes in
   * flight.
   */
  private Verdict restartWithSmallerBatches() {
    Map<String, Long> sent = new TreeMap<>();
    mayRefuseBatch().forEach(topic -> sent.put(topic, inFlight(topic).records().bytes()));
    long most = Collections.max(sent.values());
    Map<String, Long> windows = new TreeMap<>(history.windows());
    sent.forEach((topic, bytes) -> {
      if (bytes == most || bytes > FIRST_WINDOW) {
        windows.merge(topic, windowBelow(bytes), (before, next) -> Math.min(before / 4, next));
      }
    });
    return Verdict.restartNow(
        Action.RETRY,
        history.withWindows(windows),
        "The producer appears to be stuck splitting batches that exceed a topic's max.message.bytes, so the task restarts with smaller ones. The oldest record was for topic [%s]. [Hint: set producer.override.batch.size below the topic's limit, or use Kafka Connect 4.2 or later]"
            .formatted(stall.oldest().topic()));
  }

  private static long windowBelow(long bytes) {
    long window = FIRST_WINDOW;
    while (window >= bytes) {
      window /= 4;
    }
    return window;
  }
}
