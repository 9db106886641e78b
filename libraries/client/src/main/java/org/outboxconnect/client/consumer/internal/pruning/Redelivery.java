package org.outboxconnect.client.consumer.internal.pruning;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.consumer.PruneReason.Kind;

/**
 * Decides whether Kafka could redeliver a message after its inbox row has been pruned. The consumer
 * would not recognize such a message as a duplicate.
 *
 * <p>The pruner keeps inbox rows for the duration {@code keep}. The <em>margin</em> is extra time
 * that the pruner allows for safety. A record's {@link TopicSettings#life life} is the longest time
 * for which it can stay in the topic. A record's inbox row is always written after the record was
 * appended to the topic. So if {@code keep} is at least the life plus the margin, Kafka has deleted
 * the record before its row is pruned. The consumer group's offsets then do not matter.
 *
 * <p>If records can stay in the topic for longer, a redelivery depends on the group's committed
 * offset. A record before that offset is redelivered only if the group's offsets are reset or
 * expire. A record at or after that offset will certainly be delivered, although a consumer may
 * already have handled it and then crashed before committing the offset. So the inbox row of an
 * uncommitted record must not be pruned.
 *
 * <p>The pruner deletes the inbox rows from before a time called the <em>cutoff</em>. The records
 * of those rows were appended before the cutoff too. Pruning is therefore safe only if the group
 * has committed every record that may have been appended before the cutoff.
 *
 * <p>The pruner has to infer the time of the append from a record's timestamp, which can be later
 * than the append by up to {@code message.timestamp.after.max.ms}. A record is called
 * <em>young</em> if its timestamp is at least the cutoff plus that setting plus the margin. A young
 * record was certainly appended after the cutoff, and so were all later records of its partition.
 * So the group must have committed all records before the first young record.
 */
final class Redelivery {

  private final InboxSource source;
  private final TopicFacts topic;
  private final PruneTerms terms;
  private final List<PruneReason> reasons = new ArrayList<>();

  private Redelivery(InboxSource source, TopicFacts topic, PruneTerms terms) {
    this.source = source;
    this.topic = topic;
    this.terms = terms;
  }

  /** Returns all reasons against pruning that concern one topic. */
  static List<PruneReason> reasons(InboxSource source, TopicFacts topic, PruneTerms terms) {
    Redelivery redelivery = new Redelivery(source, topic, terms);
    if (!terms.covers(topic.settings().life())) {
      redelivery.checkOffsets();
    }
    return redelivery.reasons;
  }

  /**
   * Checks the group's offsets. If records stay in the topic for longer than their inbox rows are
   * kept, only the offsets prevent a pruned message from being redelivered.
   */
  private void checkOffsets() {
    Optional<Duration> ahead = topic.settings().ahead();
    if (ahead.isEmpty()) {
      add(
          Kind.TIMESTAMPS_UNBOUNDED,
          "the topic accepts timestamps arbitrarily far in the future, and retention starts at the timestamp",
          "set message.timestamp.after.max.ms=3600000, or message.timestamp.type=LogAppendTime");
      return;
    }
    if (!terms.offsetsSetBackAccepted()) {
      offsetsSetBack();
    }
    OffsetReset reset = OffsetReset.parse(source.autoOffsetReset());
    if (reset.everything() && !terms.offsetsExpireAccepted()) {
      add(
          Kind.OFFSETS_EXPIRE,
          "the group's offsets expire after %s without a member (offsets.retention.minutes), and auto.offset.reset=earliest then restarts it at the first record"
              .formatted(
                  topic
                      .offsetsRetention()
                      .map(minutes -> minutes + " minutes")
                      .orElse("an unknown time")),
          "call acceptOffsetsExpire() if the group is never empty for that long");
    }
    Duration reach = reset.reach().plus(ahead.get());
    if (!reset.reach().isZero() && reach.compareTo(terms.longestLife()) > 0) {
      add(
          Kind.RESET_REACHES_BACK,
          "a group without offsets must start at most %s in the past, but this one has auto.offset.reset=by_duration:%s"
              .formatted(days(terms.longestLife()), reset.reach()),
          "keep inbox rows for longer, or shorten that duration");
    }
    for (PartitionOffsets partition : topic.partitions()) {
      checkPartition(partition, reset);
    }
  }

  private void checkPartition(PartitionOffsets partition, OffsetReset reset) {
    if (partition.isEmpty()) {
      return;
    }
    if (partition.committed().isEmpty() && reset.everything()) {
      add(
          Kind.NO_OFFSETS,
          "group [%s] has no committed offset for partition %d, so it would read the whole log from offset %d"
              .formatted(source.group(), partition.partition(), partition.start()),
          "start the consumer, and prune when it has committed; or check the name of the group");
    } else if (partition.isBehind(reset)) {
      groupBehind(partition, reset);
    }
  }

  private void offsetsSetBack() {
    Optional<Duration> life = topic.settings().life();
    add(
        Kind.OFFSETS_SET_BACK,
        "the topic must retain records for at most %s (%s minus a margin of %s), but retains them %s (%s)"
            .formatted(
                days(terms.longestLife()),
                days(terms.keep()),
                days(terms.margin()),
                life.map(most -> "for up to " + days(most)).orElse("forever"),
                topic.settings().describe()),
        life.map(most ->
                "keep inbox rows for %s, or shorten the topic's"
                    .formatted(days(most.plus(terms.margin()))))
                .orElse("shorten the topic's")
            + " retention; call acceptOffsetsSetBack() if the offsets of this group will"
            + " never be reset");
  }

  private void groupBehind(PartitionOffsets partition, OffsetReset reset) {
    add(
        Kind.GROUP_BEHIND,
        "group [%s] has uncommitted records older than %s: it is at offset %d of %d in partition %d, and %s"
            .formatted(
                source.group(),
                days(terms.longestLife()),
                partition.position(reset),
                partition.end(),
                partition.partition(),
                partition.firstYoung().isPresent()
                    ? "newer records begin at offset " + partition.firstYoung().getAsLong()
                    : "there are no newer records"),
        "let the consumer catch up first: it may have handled messages that it could not commit");
  }

  private void add(Kind kind, String expectedAndFound, String hint) {
    reasons.add(
        new PruneReason(
            kind,
            source.consumer(),
            topic.name(),
            "Messages of topic [%s] could be redelivered to consumer [%s]: %s"
                .formatted(topic.name(), source.consumer(), expectedAndFound),
            hint));
  }

  /** Formats a duration for people, to the second. */
  static String days(Duration duration) {
    if (duration.isNegative()) {
      return "-" + days(duration.negated());
    }
    StringJoiner parts = new StringJoiner(" ");
    add(parts, duration.toDays(), "d");
    add(parts, duration.toHoursPart(), "h");
    add(parts, duration.toMinutesPart(), "min");
    add(parts, duration.toSecondsPart(), "s");
    return parts.length() == 0 ? "0 s" : parts.toString();
  }

  private static void add(StringJoiner parts, long number, String unit) {
    if (number > 0) {
      parts.add(number + " " + unit);
    }
  }
}
