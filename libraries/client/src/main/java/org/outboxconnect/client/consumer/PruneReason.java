package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import org.outboxconnect.contract.internal.Hinted;

/**
 * A reason why {@link InboxPruner} refuses to delete old inbox rows. Once a message's inbox row has
 * been deleted (pruned), the consumer cannot recognize the message as a duplicate, and would apply
 * it again. The pruner therefore deletes rows only after it has checked that Kafka will not
 * redeliver their messages. Immutable.
 *
 * @param kind the category of the problem
 * @param consumer the affected consumer's name in the inbox
 * @param topic the affected topic; empty if the reason is not about a topic
 * @param problem what was expected and what was found
 * @param hint what to do; may be empty
 */
public record PruneReason(Kind kind, String consumer, String topic, String problem, String hint) {

  /** What a reason is about. */
  public enum Kind {

    /**
     * The topic retains records for longer than {@code keep}, the time for which the pruner keeps
     * inbox rows. So resetting the group's offsets would redeliver pruned messages. Raise {@code
     * keep}, or call {@link InboxPruner.Builder#acceptOffsetsSetBack()}.
     */
    OFFSETS_SET_BACK,

    /**
     * The consumer group's offsets could expire. A group that has no members for {@code
     * offsets.retention.minutes} loses its offsets and restarts at the earliest record, so it would
     * read pruned messages again. If the group is never empty for that long, call {@link
     * InboxPruner.Builder#acceptOffsetsExpire()}.
     */
    OFFSETS_EXPIRE,

    /** The group has no offsets and would read every record. Start the consumer first. */
    NO_OFFSETS,

    /**
     * The group has {@code auto.offset.reset=by_duration}, and the duration is too long. It exceeds
     * the time for which inbox rows are kept ({@code keep}) minus the pruner's safety margin. If
     * the group lost its offsets, it would go back by that duration, and could read pruned messages
     * again.
     */
    RESET_REACHES_BACK,

    /**
     * Some records after the group's committed offset are so old that their inbox rows could be
     * pruned. The consumer may have applied those records, and crashed before it committed their
     * offsets. Kafka would then redeliver the records. Let the consumer catch up.
     *
     * <p>The pruner also reports this reason if the group has read every record, but has not
     * committed the offset after a Kafka transaction marker at the end of the topic.
     */
    GROUP_BEHIND,

    /**
     * The topic accepts timestamps that are arbitrarily far in the future, and Kafka retains a
     * record at least until its timestamp. A record could therefore stay in the topic for any
     * length of time after its inbox row was pruned. Set {@code message.timestamp.after.max.ms} on
     * the topic.
     */
    TIMESTAMPS_UNBOUNDED,

    /** The topic does not exist. */
    TOPIC_MISSING,

    /** A request to Kafka failed or timed out. */
    KAFKA_UNREADABLE,

    /**
     * The inbox has rows of a consumer that was not named with {@link InboxPruner.Builder#source}.
     * The pruner prunes the whole table, but cannot check whether that consumer's messages could be
     * redelivered.
     */
    CONSUMER_UNKNOWN
  }

  /** Requires all components to be non-null. */
  public PruneReason {
    requireNonNull(kind, "kind");
    requireNonNull(consumer, "consumer");
    requireNonNull(topic, "topic");
    requireNonNull(problem, "problem");
    requireNonNull(hint, "hint");
  }

  /** Creates a reason whose message has no separate hint. */
  public PruneReason(Kind kind, String consumer, String topic, String message) {
    this(kind, consumer, topic, message, "");
  }

  /** The problem with its hint. */
  public String message() {
    return hint.isEmpty() ? problem : new Hinted(problem, hint).message();
  }
}
