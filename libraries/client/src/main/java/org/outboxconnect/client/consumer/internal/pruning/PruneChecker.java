package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.consumer.PruneReason.Kind;
import org.outboxconnect.client.consumer.internal.KafkaSettings;

/**
 * Checks whether old inbox rows can be pruned safely. It reads the topics' retention settings and
 * the groups' offsets from Kafka, and lets {@link Redelivery} decide whether a pruned message could
 * be delivered again.
 */
public record PruneChecker(Map<String, ?> kafka, List<InboxSource> sources, PruneTerms terms) {

  /**
   * Returns the reasons against deleting the inbox rows that are older than {@code cutoff}. {@code
   * consumers} names all consumers that have rows in the inbox.
   */
  public List<PruneReason> reasons(Collection<String> consumers, Instant cutoff) {
    List<PruneReason> reasons = new ArrayList<>();
    List<String> named = sources.stream().map(InboxSource::consumer).distinct().toList();
    for (String consumer : new TreeSet<>(consumers)) {
      if (!named.contains(consumer)) {
        String message =
            "The inbox has rows of consumer [%s], which is not among the sources %s"
                .formatted(consumer, named);
        reasons.add(
            new PruneReason(
                Kind.CONSUMER_UNKNOWN,
                consumer,
                "",
                message,
                "add a source for it, or delete the rows of a retired consumer yourself"));
      }
    }
    Admin admin = null;
    try {
      admin = Admin.create(KafkaSettings.admin(kafka));
      KafkaFacts facts = new KafkaFacts(admin);
      for (InboxSource source : sources) {
        for (String topic : new TreeSet<>(source.topics())) {
          reasons.addAll(reasons(facts, source, topic, cutoff));
        }
      }
    } catch (KafkaException e) {
      reasons.add(unreadable("", "", "the cluster", e));
    } finally {
      if (admin != null) {
        // Close without waiting, because the answer to every request has already been awaited.
        admin.close(Duration.ZERO);
      }
    }
    return List.copyOf(reasons);
  }

  private List<PruneReason> reasons(
      KafkaFacts facts, InboxSource source, String topic, Instant cutoff) {
    try {
      TopicSettings settings = facts.settings(topic);
      List<PartitionOffsets> partitions = List.of();
      Optional<Duration> ahead = settings.ahead();
      if (ahead.isPresent() && !terms.covers(settings.life())) {
        // A record of this topic can outlive its inbox row. Pruning is then safe only if the group
        // has committed every record that may have been appended before the cutoff, so read the
        // group's offsets. A record's timestamp does not show exactly when the record was appended.
        // The topic accepts a timestamp that is up to "ahead" in the future. Clocks can also be
        // skewed, which the pruner's safety margin allows for. So youngFrom is the cutoff plus
        // "ahead" plus that margin. A record with that timestamp or a later one was certainly
        // appended after the cutoff, so its inbox row is not pruned.
        Instant youngFrom = cutoff.plus(ahead.get()).plus(terms.margin());
        partitions = facts.partitions(source.group(), topic, youngFrom);
      }
      TopicFacts found = new TopicFacts(topic, settings, partitions, facts.offsetsRetention());
      return Redelivery.reasons(source, found, terms);
    } catch (UnknownTopicOrPartitionException e) {
      String message =
          "Topic [%s] of consumer [%s] does not exist".formatted(topic, source.consumer());
      return List.of(
          new PruneReason(
              Kind.TOPIC_MISSING,
              source.consumer(),
              topic,
              message,
              "check the name, or remove a deleted topic from the source"));
    } catch (KafkaException | IllegalArgumentException e) {
      return List.of(unreadable(source.consumer(), topic, "topic [%s]".formatted(topic), e));
    }
  }

  /**
   * Creates a reason against pruning that reports a failed request to Kafka. The reason names only
   * the exception's type, because the exception's message may contain settings.
   */
  private static PruneReason unreadable(
      String consumer, String topic, String what, RuntimeException e) {
    Throwable cause = e.getCause() == null ? e : e.getCause();
    return new PruneReason(
        Kind.KAFKA_UNREADABLE,
        consumer,
        topic,
        "Cannot read the retention of %s or the group's offsets from Kafka: %s"
            .formatted(what, cause.getClass().getSimpleName()),
        "check the address and the credentials; the client needs DESCRIBE and DESCRIBE_CONFIGS on the topics and DESCRIBE on the group");
  }
}
