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
import org.outboxconnect.connect.internal.delivery.gate.KnownLimits;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLimits;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;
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
 * It asks about a topic when the task has the first event for that topic, and again at each {@link
 * #refresh}.
 *
 * <p>This class also uses the {@link History}, which lists the faults that the connector's earlier
 * tasks have had with each topic. A task passes the history on to its replacement when it requests
 * a restart.
 *
 * <p>Thread-safe.
 */
public final class TopicWatch implements ExistingTopics.Source, KnownLimits {

  static final int REFRESH_SECONDS = 5;
  private static final int MAX_TOPICS = 10_000;

  /**
   * How long an answer from Kafka counts as fresh. If an older answer suggests that Kafka will
   * refuse a record, this class asks Kafka again before it predicts the refusal.
   */
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * After Kafka has failed to answer, {@link #ask} sends no request for this long. Each unanswered
   * request would block the task's thread.
   */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * Kafka's last answer about one topic.
   *
   * @param access whether the topic can be written to. This value is derived from Kafka's last two
   *     answers, and from the {@link History} that earlier tasks have passed on.
   * @param mostPartitions the highest number of partitions in any answer; 0 if the topic has not
   *     existed in any answer
   */
  private record Known(TopicFacts facts, TopicAccess access, long askedNanos, int mostPartitions) {
    boolean hasExisted() {
      return mostPartitions > 0;
    }
  }

  /** Asks Kafka about topics, with the credentials of the task's producer. */
  interface Describer {
    /** Returns the facts of each topic. It omits the topics about which Kafka does not answer. */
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
   * @param onChange a callback that receives the name of a topic that Kafka has earlier reported as
   *     existing. It is called if the topic's settings have changed, or if the topic is now missing
   *     or cannot be accessed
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
   * Returns whether a topic can be written to. For a topic that does not exist, the result is
   * {@code UNKNOWN} at first, because sending a record may create the topic. The result becomes
   * {@code MISSING} once {@link #notCreated} has noted that a send did not create the topic.
   */
  public TopicAccess access(String topic) {
    TopicAccess concluded = known(topic).access;
    boolean mayBeCreated = concluded.access() == Access.MISSING && !notCreated.contains(topic);
    return mayBeCreated ? TopicAccess.UNKNOWN : concluded;
  }

  /** Notes that sending a record to these topics did not make Connect or the broker create them. */
  public void notCreated(Collection<String> topics) {
    notCreated.addAll(topics);
  }

  /**
   * Returns how many times a topic or a partition has recovered from being denied, missing or
   * unavailable. When this number changes, the task checks whether it can send its <i>held</i>
   * events, which it has stored in a table in order to send them later.
   */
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
   * Checks a record against its topic's settings, and returns the violation, or null if there is
   * none. The size check counts only the value's bytes. It thus underestimates the record's size,
   * so that it never predicts a refusal that would not happen.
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
    return KnownLimits.isUntimely(settings, System.currentTimeMillis() - original.timestamp(), 1)
        ? new Violation(
            Rule.TOPIC_TIMESTAMP,
            "The timestamp is further from the present than topic [%s] accepts".formatted(topic),
            topic)
        : null;
  }

  /**
   * Returns a topic's settings without blocking, or null if they are not known. The result is
   * always null for a connector for which this class does not predict refusals. These are the
   * polling connector, and any connector whose SMTs or converter may change a record's topic or
   * value.
   */
  @Override
  public @Nullable Settings settings(String topic) {
    Known last = known.get(topic);
    return last == null || !predicts ? null : last.facts.settings();
  }

  @Override
  public long maxRequestBytes() {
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
      // Count a recovery although none has happened (see returns()). The task then checks its held
      // events, and thereby asks about their topics again. Without this step, a real recovery would
      // go unnoticed, because refresh() does not ask about the cleared topics.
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

  /**
   * Asks Kafka about the topics, and stores and returns its answers. The result omits the topics
   * about which Kafka does not answer.
   */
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
   * Returns a copy of the facts in which the partitions that have only just become unavailable
   * still count as available. A partition counts as unavailable only if it was not healthy in the
   * previous answer either. A single answer is not enough, because it can come from the middle of a
   * leader election.
   */
  private static TopicFacts confirmed(TopicFacts facts, TopicFacts previous) {
    if (facts.access() != Access.UNAVAILABLE || !exists(previous)) {
      return facts;
    }
    Partitions partitions = facts.partitions();
    Set<Integer> unavailable = new HashSet<>(partitions.unavailable());
    unavailable.removeIf(index ->
        !previous.partitions().unavailable().contains(index)
            && !previous.partitions().doubtful().containsKey(index));
    return new TopicFacts(
        unavailable.isEmpty() ? Access.EXISTS : Access.UNAVAILABLE,
        facts.settings(),
        new Partitions(partitions.count(), unavailable, partitions.doubtful()));
  }

  /**
   * Returns whether a topic can be written to, judging by one answer of Kafka and by the faults
   * that earlier tasks have noted in the {@link History}. It does not block.
   */
  TopicAccess conclude(String topic, TopicFacts facts) {
    History.Note note = history.topics().get(topic);
    Set<Integer> unavailable = new HashSet<>(facts.partitions().unavailable());
    // If the topic's min.insync.replicas cannot be read, Kafka's answer does not show whether a
    // partition has enough in-sync replicas. The history can fill that gap. Suppose that Kafka did
    // not acknowledge a record of an earlier task while a partition had only two of its three
    // replicas in sync. That task has noted in the history that two are too few. A partition then
    // counts as unavailable if it has a replica out of sync and at most two in sync.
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
