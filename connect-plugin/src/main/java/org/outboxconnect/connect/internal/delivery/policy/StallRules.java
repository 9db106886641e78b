package org.outboxconnect.connect.internal.delivery.policy;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.History.Note;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Stall;
import org.outboxconnect.connect.internal.delivery.policy.Observation.TopicInFlight;
import org.outboxconnect.connect.internal.delivery.policy.Verdict.Action;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * The part of the {@link Policy} for a record that stays in the producer. That retries forever, and
 * only a restart takes a record away from it. So the task restarts if its successor can do better:
 * hold the topic, create it again, or send smaller batches.
 */
record StallRules(Policy policy, Stall stall, History history, long nowMillis) {

  /** Without a known cause. */
  private static final int STALL_SECONDS = 20;

  /** If a restart did not help. */
  private static final int REPEAT_SECONDS = 300;

  /** A stall that begins this soon after a restart is the same one. */
  private static final long SAME_STALL_MILLIS = 60_000;

  /** A broker creates a topic or elects a leader within this time. */
  private static final int CONFIRMED_SECONDS = 3;

  private static final int SPLIT_SECONDS = 3;
  private static final int MANY_SPLITS = 100;
  private static final int MAX_NAMED_TOPICS = 5;

  /** Kafka's default batch size. */
  private static final long FIRST_WINDOW = 16_384;

  private static final long SMALLEST_WINDOW = 1_024;

  Verdict decide() {
    List<String> unavailable =
        stall.topics().keySet().stream()
            .filter(topic -> inFlight(topic).access() == Access.UNAVAILABLE)
            .toList();
    String awaited = stall.awaitedTopic();
    if (stall.seconds() >= SPLIT_SECONDS && stall.splits() >= MANY_SPLITS) {
      return restartWithSmallerBatches();
    } else if (stall.steadySeconds() < CONFIRMED_SECONDS) {
      return Verdict.CONTINUE;
    } else if (!unavailable.isEmpty()) {
      return whileUnavailable(unavailable);
    } else if (awaited != null && canHold(awaited)) {
      return whileMissing(awaited);
    } else if (stall.steadySeconds() < STALL_SECONDS) {
      return Verdict.CONTINUE;
    }
    return withoutKnownCause();
  }

  /** An SMT can have chosen a topic that no record in flight is known by. */
  private boolean canHold(String topic) {
    return policy.canHold(topic) && stall.topics().containsKey(topic);
  }

  private TopicInFlight inFlight(String topic) {
    return requireNonNull(stall.topics().get(topic));
  }

  /**
   * A successor that cannot hold them would stall too, and might stop the other topics. That of a
   * transactional producer cannot even start, because Kafka has to write the end of the open
   * transaction to the same partition.
   */
  private Verdict whileUnavailable(List<String> topics) {
    if (stall.isTransactional() || !topics.stream().allMatch(this::canHold)) {
      return Verdict.CONTINUE;
    }
    return Verdict.restartNow(
        Action.HOLD_TOPIC,
        history.withNote(topics, new Note(Fault.UNWRITABLE, nowMillis, 0)),
        "A partition of topic [%s] has no leader, or fewer in-sync replicas than min.insync.replicas. The task restarts and holds that topic's events, which follow in order when it is available."
            .formatted(topics.get(0)));
  }

  /** Connect creates a topic only once per task. */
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

  private Verdict withoutKnownCause() {
    String topic = stall.oldest().topic();
    long beganMillis = nowMillis - 1_000 * stall.seconds();
    boolean isRepeat =
        history.topicsWith(Fault.STALLED, beganMillis - SAME_STALL_MILLIS).contains(topic);
    boolean awaitsTopic = stall.awaitedTopic() != null;
    // Without metrics, only a smaller window can rule out splitting.
    boolean mayBeSplitting = Double.isNaN(stall.splits()) && !awaitsTopic && !isRepeat;
    if (stall.splits() > 0 || (mayBeSplitting && canShrinkWindow(topic))) {
      return restartWithSmallerBatches();
    } else if (isRepeat && awaitsTopic) {
      Note note = new Note(Fault.BLOCKING, nowMillis, 0);
      return Verdict.restartNow(Action.NONE, history.withNote(possiblyMissing(), note), "");
    } else if (isRepeat && stall.steadySeconds() < REPEAT_SECONDS) {
      return Verdict.CONTINUE;
    }
    // In a transaction, the oldest record may only be waiting for the commit.
    int fewestInSync = stall.isTransactional() ? 0 : inFlight(topic).fewestInSync();
    return Verdict.restartNow(
        fewestInSync > 0 && canHold(topic) ? Action.HOLD_TOPIC : Action.RETRY,
        history.withNote(List.of(topic), new Note(Fault.STALLED, nowMillis, fewestInSync)),
        "");
  }

  private List<String> possiblyMissing() {
    return Stream.concat(Stream.ofNullable(stall.awaitedTopic()), stall.topics().keySet().stream())
        .distinct()
        .limit(stall.isTransactional() ? MAX_NAMED_TOPICS : 1)
        .toList();
  }

  private boolean canShrinkWindow(String topic) {
    return history.windows().getOrDefault(topic, FIRST_WINDOW) > SMALLEST_WINDOW
        && inFlight(topic).bytes() > 2 * SMALLEST_WINDOW;
  }

  /**
   * Before Kafka 4.2, the producer splits a batch that is too large into one of the same size. Its
   * metrics do not name the topic, and under exactly-once, healthy topics are in flight too.
   */
  private Verdict restartWithSmallerBatches() {
    long most = stall.topics().values().stream().mapToLong(TopicInFlight::bytes).max().orElse(0);
    Map<String, Long> windows = new TreeMap<>(history.windows());
    stall
        .topics()
        .forEach(
            (topic, sent) -> {
              if (sent.bytes() == most || sent.bytes() > FIRST_WINDOW) {
                windows.merge(
                    topic, windowBelow(sent.bytes()), (before, next) -> Math.min(before / 4, next));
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
