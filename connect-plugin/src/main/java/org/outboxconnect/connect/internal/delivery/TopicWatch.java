package org.outboxconnect.connect.internal.delivery;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Utf8;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.records.internal.guard.Rule;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.internal.kafka.TopicFacts;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Settings;

/**
 * Predicts from what Kafka says about a task's topics which records it will refuse. A topic is
 * described at its first event, and then by {@link #refresh}. Thread-safe.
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

  private record Known(TopicFacts facts, long askedNanos, boolean hasExisted) {}

  /** Asks Kafka with the producer's login. */
  interface Describer {
    /** Omits the topics about which Kafka does not answer. */
    Map<String, TopicFacts> facts(Set<String> topics) throws InterruptedException;
  }

  private final ExistingTopics.Source admin;
  private final Describer describer;
  private final Ticker ticker;
  private final boolean predicts;
  private final boolean compresses;
  private final Consumer<String> onChange;
  private final Map<String, Known> known = new ConcurrentHashMap<>();
  private final Set<String> notCreated = ConcurrentHashMap.newKeySet();
  private final AtomicLong returns = new AtomicLong();
  private volatile long expiredNanos;
  private volatile long silentUntilNanos;

  /**
   * Does not connect yet.
   *
   * @param predicts whether records reach the producer as the rules see them
   * @param onChange gets each topic whose facts have changed
   */
  TopicWatch(
      ProducerLink link,
      Describer describer,
      Ticker ticker,
      boolean predicts,
      Consumer<String> onChange) {
    this.describer = describer;
    this.ticker = ticker;
    this.expiredNanos = ticker.nanos();
    this.silentUntilNanos = ticker.nanos();
    this.admin = link.topics();
    this.compresses = link.compresses();
    this.predicts = predicts;
    this.onChange = onChange;
  }

  /**
   * A missing topic counts as such only after {@link #notCreated}, because a send may create it.
   */
  public Access access(String topic) {
    Access access = facts(topic).access();
    return access == Access.MISSING && !notCreated.contains(topic) ? Access.UNKNOWN : access;
  }

  /** Notes that neither Connect nor the broker has created these topics for a record. */
  public void notCreated(Collection<String> topics) {
    notCreated.addAll(topics);
  }

  /** How often a topic has stopped being denied or missing. */
  public long returns() {
    return returns.get();
  }

  /** Call it when an operator may have changed a topic. */
  public void expire() {
    expiredNanos = ticker.nanos();
  }

  @Override
  public Set<String> names() {
    return admin.names();
  }

  @Override
  public boolean lacksPartition(String topic, int partition) {
    return admin.lacksPartition(topic, partition);
  }

  @Override
  public @Nullable Violation refusal(
      String topic, PayloadFormat format, String value, Envelope.@Nullable Original original) {
    if (!predicts || refusal(topic, facts(topic).settings(), format, value, original) == null) {
      return null;
    }
    Known last = known.get(topic);
    boolean isFresh =
        last != null
            && last.askedNanos - expiredNanos > 0
            && ticker.nanos() - last.askedNanos < FRESH_NANOS;
    return refusal(
        topic, (isFresh ? facts(topic) : ask(topic)).settings(), format, value, original);
  }

  /** Counts only the value's bytes, so that it never predicts a refusal that would not happen. */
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
   * Compares an age with the topic's limits.
   *
   * @param certainty 1 to ask whether it is certainly beyond one, and -1 whether it may be
   */
  static boolean isUntimely(Settings settings, long ageMillis, int certainty) {
    long limit = ageMillis < 0 ? settings.maxLeadMillis() : settings.maxAgeMillis();
    return limit < Long.MAX_VALUE
        && Math.abs(ageMillis) - certainty * Math.min(SKEW_MILLIS, limit / 10) > limit;
  }

  /** Null unless they are known and decide about the task's records. It does not block. */
  @Nullable Settings settings(String topic) {
    Known last = known.get(topic);
    return last == null || !predicts ? null : last.facts.settings();
  }

  boolean hasExisted(String topic) {
    Known last = known.get(topic);
    return last != null && last.hasExisted;
  }

  private TopicFacts facts(String topic) {
    Known last = known.get(topic);
    return last == null ? ask(topic) : last.facts;
  }

  /** Kafka's current answer, or its last one. */
  TopicFacts ask(String topic) {
    if (known.size() >= MAX_TOPICS) {
      known.clear();
      returns.incrementAndGet(); // the held topics have to be described again
    }
    known.putIfAbsent(topic, new Known(TopicFacts.UNKNOWN, expiredNanos, false));
    if (ticker.nanos() - silentUntilNanos >= 0) {
      describe(Set.of(topic));
    }
    return known.getOrDefault(topic, new Known(TopicFacts.UNKNOWN, 0, false)).facts;
  }

  void refresh() {
    if (!known.isEmpty()) {
      describe(Set.copyOf(known.keySet()));
    }
  }

  private void describe(Set<String> topics) {
    long askedNanos = ticker.nanos();
    try {
      Map<String, TopicFacts> answers = describer.facts(topics);
      silentUntilNanos = ticker.nanos() + (answers.isEmpty() ? SILENCE_NANOS : 0);
      answers.forEach((topic, facts) -> update(topic, facts, askedNanos));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void update(String topic, TopicFacts facts, long askedNanos) {
    Known last = known.get(topic);
    if (last == null || askedNanos - last.askedNanos < 0) {
      return;
    }
    boolean exists = facts.access() == Access.EXISTS;
    Access before = access(topic);
    known.put(topic, new Known(facts, askedNanos, exists || last.hasExisted));
    if (exists) {
      notCreated.remove(topic);
    }
    if ((before == Access.DENIED || before == Access.MISSING) && before != access(topic)) {
      returns.incrementAndGet();
    }
    if (last.hasExisted && !facts.equals(last.facts)) {
      onChange.accept(topic);
    }
  }
}
