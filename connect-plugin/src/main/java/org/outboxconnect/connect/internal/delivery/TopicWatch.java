package org.outboxconnect.connect.internal.delivery;

import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Utf8;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.records.internal.guard.Rule;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Partitions;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Settings;

/**
 * Asks Kafka about a task's topics, and predicts from the answers which records Kafka will refuse.
 * It first asks about a topic at that topic's first event, and then at each {@link #refresh}.
 * Thread-safe.
 */
public final class TopicWatch implements ExistingTopics.Source {

  static final int REFRESH_SECONDS = 5;
  private static final int MAX_TOPICS = 10_000;

  /** A refusal is predicted only from an answer that is at most this old. */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** After Kafka has not answered, the task's thread does not ask for this long. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The most by which the worker's clock is assumed to differ from the broker's. */
  private static final long SKEW_MILLIS = 60_000;

  /**
   * Kafka's last answer.
   *
   * @param access what the task concludes from that answer, the previous answer and the {@link
   *     History} of earlier tasks
   * @param mostPartitions the highest number of partitions in any answer; 0 if the topic has not
   *     existed in any answer
   */
  private record Known(TopicFacts facts, TopicAccess access, long askedNanos, int mostPartitions) {
    boolean hasExisted() {
      return mostPartitions > 0;
    }
  }

  /** Asks Kafka with the producer's login. */
  interface Describer {
    /** Omits the topics about which Kafka does not answer. */
    Map<String, TopicFacts> facts(Set<String> topics) throws InterruptedException;
  }

  private final @Nullable ProducerLink link;
  private final History history;
  private final Deliveries deliveries;
  private final Describer describer;
  private final Ticker ticker;
  private final boolean predicts;
  private final boolean predictsPartitions;
  private final ProducerLimits producer;
  private final boolean compresses;
  private final Consumer<String> onChange;
  private final Map<String, Known> known = new ConcurrentHashMap<>();
  private final Set<String> notCreated = ConcurrentHashMap.newKeySet();
  private final AtomicLong returns = new AtomicLong();
  private volatile long expiredNanos;
  private volatile long silentUntilNanos;

  /**
   * Creates the watch, without connecting yet.
   *
   * @param onChange gets each topic whose settings or access have changed
   */
  TopicWatch(
      ConnectorModel connector,
      Surroundings outside,
      History history,
      Deliveries deliveries,
      Consumer<String> onChange) {
    this.link = outside.worker().link;
    this.describer = outside.describer();
    this.ticker = outside.ticker();
    this.history = history;
    this.deliveries = deliveries;
    this.expiredNanos = ticker.nanos();
    this.silentUntilNanos = ticker.nanos();
    this.compresses = link != null && link.compresses();
    this.predicts = !connector.isPolling() && connector.isPredictable();
    this.producer = outside.worker().producerLimits();
    this.predictsPartitions =
        producer.hashesKeys()
            && connector.setting("key.converter", "").matches(".*(String|Outbox)Converter");
    this.onChange = onChange;
  }

  /**
   * Returns whether a topic can be written to. A missing topic counts as such only after {@link
   * #notCreated}, because a send may create it.
   */
  public TopicAccess access(String topic) {
    TopicAccess concluded = known(topic).access;
    boolean mayBeCreated = concluded.access() == Access.MISSING && !notCreated.contains(topic);
    return mayBeCreated ? TopicAccess.UNKNOWN : concluded;
  }

  /** Notes that neither Connect nor the broker has created these topics for a record. */
  public void notCreated(Collection<String> topics) {
    notCreated.addAll(topics);
  }

  /** How often a topic or a partition has stopped being denied, missing or unavailable. */
  public long returns() {
    return returns.get();
  }

  /**
   * Marks the earlier answers as outdated, so that Kafka is asked again before a refusal is
   * predicted. Call it when an operator may have changed a topic.
   */
  public void expire() {
    expiredNanos = ticker.nanos();
  }

  @Override
  public Set<String> names() {
    return link == null ? Set.of() : link.topics().names();
  }

  @Override
  public boolean lacksPartition(String topic, int partition) {
    return link != null && link.topics().lacksPartition(topic, partition);
  }

  @Override
  public @Nullable Violation refusal(
      String topic, PayloadFormat format, String value, Envelope.@Nullable Original original) {
    if (!predicts
        || refusal(topic, known(topic).facts.settings(), format, value, original) == null) {
      return null;
    }
    Known last = known.get(topic);
    boolean isFresh =
        last != null
            && last.askedNanos - expiredNanos > 0
            && ticker.nanos() - last.askedNanos < FRESH_NANOS;
    return refusal(
        topic, (isFresh ? known(topic).facts : ask(topic)).settings(), format, value, original);
  }

  /**
   * Returns the limit of the topic that a record violates, or null. For the size, it counts only
   * the value's bytes, so that it never predicts a refusal that would not happen.
   */
  private @Nullable Violation refusal(
      String topic,
      @Nullable Settings settings,
      PayloadFormat format,
      String value,
      Envelope.@Nullable Original original) {
    if (settings == null) {
      return null;
    } else if (!compresses
        && 3L * value.length() > settings.maxBytes()
        && format.valueBytes(Utf8.length(value)) > settings.maxBytes()) {
      return new Violation(
          Rule.TOPIC_LIMIT,
          "The value exceeds the %d bytes that topic [%s] accepts"
              .formatted(settings.maxBytes(), topic),
          topic);
    } else if (original == null) {
      return null;
    } else if (original.key() == null && settings.isCompacted()) {
      return new Violation(
          Rule.TOPIC_KEY,
          "The record has no key, and topic [%s] is compacted".formatted(topic),
          topic);
    }
    return isUntimely(settings, System.currentTimeMillis() - original.timestamp(), 1)
        ? new Violation(
            Rule.TOPIC_TIMESTAMP,
            "The timestamp is further from the present than topic [%s] accepts".formatted(topic),
            topic)
        : null;
  }

  /**
   * Whether a record's timestamp, given as its age, is further in the past or the future than the
   * topic accepts.
   *
   * @param certainty 1 to ask whether the age certainly exceeds a limit, and -1 to ask whether it
   *     may do so, given that the worker's and the broker's clocks can differ
   */
  static boolean isUntimely(Settings settings, long ageMillis, int certainty) {
    long limit = ageMillis < 0 ? settings.maxLeadMillis() : settings.maxAgeMillis();
    return limit < Long.MAX_VALUE
        && Math.abs(ageMillis) - certainty * Math.min(SKEW_MILLIS, limit / 10) > limit;
  }

  /**
   * Returns a topic's settings, or null unless they are known and apply to the task's records. It
   * does not block.
   */
  @Nullable Settings settings(String topic) {
    Known last = known.get(topic);
    return last == null || !predicts ? null : last.facts.settings();
  }

  /** The size of the largest record that the producer itself accepts. */
  long maxRequestBytes() {
    return producer.maxRequestBytes();
  }

  boolean hasExisted(String topic) {
    Known last = known.get(topic);
    return (last != null && last.hasExisted()) || deliveries.hasDeliveredTo(topic);
  }

  /** Whether the topic has fewer partitions than before, which means that it was recreated. */
  boolean hasLostPartitions(String topic, TopicFacts facts) {
    int before =
        Math.max(
            known.getOrDefault(topic, unknown()).mostPartitions,
            deliveries.provenPartitions(topic));
    return exists(facts) && facts.partitions().count() < before;
  }

  private static boolean exists(TopicFacts facts) {
    return facts.access() == Access.EXISTS || facts.access() == Access.UNAVAILABLE;
  }

  private Known known(String topic) {
    Known last = known.get(topic);
    if (last != null) {
      return last;
    }
    var unused = ask(topic);
    return known.getOrDefault(topic, unknown());
  }

  private Known unknown() {
    return new Known(TopicFacts.UNKNOWN, TopicAccess.UNKNOWN, expiredNanos, 0);
  }

  /**
   * Asks Kafka about a topic, and returns the answer. If Kafka is not answering, it returns the
   * last known answer.
   */
  TopicFacts ask(String topic) {
    if (known.size() >= MAX_TOPICS) {
      known.clear();
      // The cleared topics are not refreshed any more. Signal a change, so that the task checks
      // its held events and thereby asks about their topics again.
      returns.incrementAndGet();
    }
    known.putIfAbsent(topic, unknown());
    if (ticker.nanos() - silentUntilNanos >= 0) {
      var unused = describe(Set.of(topic));
    }
    return known.getOrDefault(topic, unknown()).facts;
  }

  /** Adds a topic to those that {@link #refresh} describes. It does not block. */
  void watch(String topic) {
    if (!known.containsKey(topic) && known.size() < MAX_TOPICS) {
      known.putIfAbsent(topic, unknown());
    }
  }

  void refresh() {
    if (!known.isEmpty()) {
      var unused = describe(Set.copyOf(known.keySet()));
    }
  }

  /** Kafka's current answers, without the topics about which it gives none. */
  Map<String, TopicFacts> describe(Set<String> topics) {
    long askedNanos = ticker.nanos();
    try {
      Map<String, TopicFacts> answers = describer.facts(topics);
      silentUntilNanos = ticker.nanos() + (answers.isEmpty() ? SILENCE_NANOS : 0);
      answers.forEach((topic, facts) -> update(topic, facts, askedNanos));
      return answers;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Map.of();
    }
  }

  private synchronized void update(String topic, TopicFacts facts, long askedNanos) {
    Known last = known.get(topic);
    if (last == null || askedNanos - last.askedNanos < 0) {
      return;
    }
    boolean exists = exists(facts);
    TopicAccess before = access(topic);
    known.put(
        topic,
        new Known(
            facts,
            conclude(topic, confirmed(facts, last.facts)),
            askedNanos,
            Math.max(exists ? facts.partitions().count() : 0, last.mostPartitions)));
    if (exists) {
      notCreated.remove(topic);
    }
    if (access(topic).isBetterThan(before)) {
      returns.incrementAndGet();
    }
    if (last.hasExisted()
        && (!exists || !Objects.equals(facts.settings(), last.facts.settings()))) {
      onChange.accept(topic);
    }
  }

  /**
   * Returns the facts with a partition counted as unavailable only if it was not healthy in the
   * previous answer either. A single answer can come from the middle of a leader election.
   */
  private static TopicFacts confirmed(TopicFacts facts, TopicFacts previous) {
    if (facts.access() != Access.UNAVAILABLE || !exists(previous)) {
      return facts;
    }
    Partitions partitions = facts.partitions();
    Set<Integer> unavailable = new HashSet<>(partitions.unavailable());
    unavailable.removeIf(
        index ->
            !previous.partitions().unavailable().contains(index)
                && !previous.partitions().doubtful().containsKey(index));
    return new TopicFacts(
        unavailable.isEmpty() ? Access.EXISTS : Access.UNAVAILABLE,
        facts.settings(),
        new Partitions(partitions.count(), unavailable, partitions.doubtful()));
  }

  /** What one answer of Kafka and the history say about a topic. It does not block. */
  TopicAccess conclude(String topic, TopicFacts facts) {
    History.Note note = history.topics().get(topic);
    Set<Integer> unavailable = new HashSet<>(facts.partitions().unavailable());
    // If the topic's min.insync.replicas cannot be read, the only evidence of too few replicas is
    // that a record got stuck in an earlier task. Count a partition as unavailable if it has no
    // more in-sync replicas than at that time.
    if (note != null && note.provesTooFew(ticker.epochMillis())) {
      unavailable.addAll(facts.partitions().withAtMost(note.fewestInSync()));
    }
    if (unavailable.isEmpty()) {
      return TopicAccess.of(facts.access());
    }
    boolean isMispredicted = note != null && note.fault() == History.Fault.MISPREDICTED;
    return predictsPartitions && !isMispredicted
        ? new TopicAccess(Access.UNAVAILABLE, facts.partitions().count(), unavailable)
        : TopicAccess.of(Access.UNAVAILABLE);
  }
}
