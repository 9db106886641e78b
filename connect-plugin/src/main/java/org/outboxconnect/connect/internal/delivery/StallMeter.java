package org.outboxconnect.connect.internal.delivery;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;
import org.outboxconnect.connect.internal.delivery.gate.SendGate;
import org.outboxconnect.connect.internal.delivery.gate.SendGate.Sent;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Observation.TopicInFlight;
import org.outboxconnect.connect.internal.delivery.worker.ConnectWorker;
import org.outboxconnect.connect.internal.delivery.worker.Throttle;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * Measures for how long the oldest unacknowledged record has been waiting in the Kafka producer. A
 * long wait is called a <i>stall</i>. To find the cause of a stall, this class asks Kafka about the
 * state of the topics. It also reports the stall as a <i>publish error</i>, which is an error
 * message for operators. It does not try to end the stall, because the caller decides what to do.
 *
 * <p>Two kinds of wait do not count as a stall: the pause that a Kafka quota imposes, and the time
 * that a record spends in the SMTs and converters. A long wait in the SMTs and converters is still
 * reported as a publish error.
 *
 * <p>Only one thread at a time may use an instance, except that any thread may call {@link
 * #isSlow()}.
 */
// Records are compared by identity. A retried record equals its earlier attempt, so equals() would
// hide that a new wait has begun.
@SuppressWarnings("ReferenceEquality")
final class StallMeter {

  private static final int SLOW_SECONDS = 5;
  private static final int FIRST_ERROR_SECONDS = 20;
  private static final int SECONDS_PER_ERROR = 60;

  /**
   * A timer that starts when it is created. It can report the elapsed time as a publish error,
   * first after 20 seconds and then once a minute.
   */
  private final class Wait {
    final long beganNanos = ticker.nanos();
    long nextErrorSeconds = FIRST_ERROR_SECONDS;

    long seconds() {
      return TimeUnit.NANOSECONDS.toSeconds(ticker.nanos() - beganNanos);
    }

    void reportIfDue(String format, String subject) {
      if (seconds() >= nextErrorSeconds) {
        outside.feedback().error(format.formatted(subject, seconds()));
        nextErrorSeconds += SECONDS_PER_ERROR;
      }
    }
  }

  private final SendGate gate;
  private final EventInspector inspector;
  private final TopicWatch topics;
  private final Surroundings outside;
  private final ConnectWorker worker;
  private final Ticker ticker;
  private final Throttle throttle;

  private @Nullable SourceRecord oldest;
  private @Nullable SourceRecord unfinished;
  private Wait inProducer;
  private Wait inChain;
  private Wait healthy;
  private Wait steady;
  private Wait probing;
  private double splitsBefore;
  private Map<String, TopicFacts> answers = Map.of();
  private @Nullable CompletableFuture<?> probe;
  private volatile boolean isSlow;

  StallMeter(SendGate gate, EventInspector inspector, TopicWatch topics, Surroundings outside) {
    this.gate = gate;
    this.inspector = inspector;
    this.topics = topics;
    this.outside = outside;
    this.worker = outside.worker();
    this.ticker = outside.ticker();
    this.throttle = new Throttle(worker.metrics);
    this.inProducer = new Wait();
    this.inChain = new Wait();
    this.healthy = new Wait();
    this.steady = new Wait();
    this.probing = new Wait();
  }

  /**
   * Checks whether a record is stalled, and returns what it has observed. Call this method about
   * once a second.
   */
  Observation measure() {
    SourceRecord oldestBefore = oldest;
    SourceRecord unfinishedBefore = unfinished;
    SourceRecord waiting = gate.hasTransactionEnded() ? null : gate.oldest();
    SourceRecord current = worker.unfinished();
    oldest = waiting;
    unfinished = current;
    if (current != null && current == unfinishedBefore && !worker.hasReachedProducer()) {
      inChain.reportIfDue(
          "Connect has not passed %s to the producer in %s seconds. It is waiting for an SMT, a converter or the creation of the topic, or retrying one of them. Set errors.log.enable=true to see an exception.",
          inspector.describe(current));
      healthy = new Wait();
      return withoutStall();
    }
    inChain = new Wait();
    // In a Kafka transaction, the oldest record has no outcome until Connect has sent the other
    // records of the same poll. That wait is not a stall as long as Connect is moving through those
    // records.
    boolean isPollAdvancing = current != unfinishedBefore && gate.isOldestOfLastPoll();
    if (waiting == null
        || waiting != oldestBefore
        || isPollAdvancing
        || throttle.isPausing(TimeUnit.NANOSECONDS.toMillis(ticker.nanos()))) {
      return withoutStall();
    }
    healthy = new Wait();
    return stallOf(waiting, current != null && current == unfinishedBefore);
  }

  private Observation withoutStall() {
    inProducer = new Wait();
    steady = new Wait();
    isSlow = false;
    // The field probe holds the last test request to Kafka (see askKafka). Forget that request if
    // it has finished, because its answer would be outdated at the next stall.
    probe = probe == null || probe.isDone() ? null : probe;
    splitsBefore = worker.metrics.batchSplits();
    return Double.isNaN(splitsBefore)
        ? new Observation.MetricsMissing(healthy.seconds())
        : Observation.NOTHING;
  }

  private Observation stallOf(SourceRecord waiting, boolean isThreadBlocked) {
    String topic = inspector.topic(waiting);
    isSlow = inProducer.seconds() >= SLOW_SECONDS && inProducer.seconds() < FIRST_ERROR_SECONDS;
    inProducer.reportIfDue(
        "Kafka has not acknowledged a record for topic [%s] in %s seconds. Check the brokers, and that the topic exists and its partitions have a leader and enough in-sync replicas.",
        topic);
    Map<String, List<Sent>> sent = new TreeMap<>(Map.of(topic, new ArrayList<>()));
    for (Sent each : gate.sent()) {
      sent.computeIfAbsent(inspector.topic(each.record()), name -> new ArrayList<>()).add(each);
    }
    String blockedIn = isThreadBlocked && worker.link != null ? worker.link.lastTopic() : null;
    askKafka(sent.keySet(), blockedIn);

    Map<String, TopicInFlight> inFlight = new TreeMap<>();
    sent.forEach((name, records) -> inFlight.put(name, describe(name, records)));
    return new Observation.Stall(
        inspector.nameOf(waiting),
        inProducer.seconds(),
        steady.seconds(),
        inFlight,
        awaitedTopic(topic, blockedIn),
        new Observation.Producer(
            worker.metrics.batchSplits() - splitsBefore,
            gate.isTransactional() || worker.usesTransactions(),
            worker.link != null,
            worker.producerLimits().deliveryTimeoutMillis()));
  }

  /**
   * Asks Kafka to describe the topics, if the brokers are reachable. The request would block for a
   * long time if they were not. So this method sends a test request in the background, and keeps
   * its future in the field {@code probe}. A later call asks about the topics only if that test
   * request has succeeded.
   */
  private void askKafka(Set<String> inFlight, @Nullable String blockedIn) {
    CompletableFuture<?> last = probe;
    if (last != null && !last.isDone()) {
      steady = probing.seconds() >= SLOW_SECONDS ? new Wait() : steady;
      return;
    }
    Map<String, TopicFacts> before = answers;
    boolean hasAnswered = last != null && !last.isCompletedExceptionally();
    if (hasAnswered) {
      Set<String> names = new HashSet<>(inFlight);
      // Ask again about the topics that were faulty, even if they have no record in flight at the
      // moment.
      names.addAll(faultsIn(before).keySet());
      if (blockedIn != null) {
        names.add(blockedIn);
      }
      answers = topics.describe(names);
    }
    // The timer "steady" measures how long Kafka's answers have stayed the same. Restart it if
    // Kafka has not answered, or if the answers have changed. Only faulty
    // topics are compared, because the set of healthy topics in flight changes all the time.
    if (!hasAnswered || !faultsIn(answers).equals(faultsIn(before))) {
      steady = new Wait();
    }
    probe = outside.probeKafka().get();
    probing = new Wait();
  }

  private Map<String, TopicAccess> faultsIn(Map<String, TopicFacts> facts) {
    Map<String, TopicAccess> faults = new TreeMap<>();
    facts.forEach((topic, each) -> faults.put(topic, topics.conclude(topic, each)));
    faults.values().removeIf(each -> each.access() == Access.EXISTS);
    return faults;
  }

  private TopicInFlight describe(String topic, List<Sent> records) {
    TopicFacts facts = answers.getOrDefault(topic, TopicFacts.UNKNOWN);
    TopicAccess access = topics.conclude(topic, facts);
    boolean waitsForPartition =
        access.access() == Access.UNAVAILABLE
            && records.stream()
                .filter(each -> each.seconds() >= 1)
                .anyMatch(each -> access.accessFor(each.record(), inspector) == Access.UNAVAILABLE);
    TopicFacts.Settings settings = facts.settings();
    return new TopicInFlight(
        new Observation.Waiting(
            records.stream().mapToLong(Sent::bytes).sum(),
            records.isEmpty() ? 0 : records.get(0).seconds(),
            waitsForPartition),
        access.access(),
        facts.partitions().fewestInSync(),
        topics.hasExisted(topic),
        topics.hasLostPartitions(topic, facts),
        settings == null || settings.maxBytes() < worker.producerLimits().batchBytes());
  }

  /**
   * Returns the missing topic that blocks the task's thread, or null if there is none. The producer
   * blocks the sending thread while it has no metadata for a record's topic. An offline partition
   * does not block the thread, because the producer does have the metadata of that partition's
   * topic.
   */
  private @Nullable String awaitedTopic(String ofOldest, @Nullable String blockedIn) {
    if (worker.link == null) {
      return worker.isWaitingForMetadata() ? ofOldest : null;
    }
    boolean isMissing =
        blockedIn != null
            && answers.getOrDefault(blockedIn, TopicFacts.UNKNOWN).access() == Access.MISSING;
    return isMissing ? blockedIn : null;
  }

  /**
   * Whether a record has waited for several seconds, but not yet long enough to be reported as a
   * publish error. Thread-safe.
   */
  boolean isSlow() {
    return isSlow;
  }
}
