package org.outboxconnect.operations.internal.find;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.storeadmin.internal.AppliedMessages;
import org.outboxconnect.storeadmin.internal.DeadLetters.DeadLetter;
import org.outboxconnect.storeadmin.internal.InboxAdmin;

/**
 * The inbox of one consumer.
 *
 * @param url the address of the inbox's database, without its password
 * @param topics the topics that the consumer is known to read. Only {@code InboxConsumer} records
 *     them
 */
record ConsumerInbox(
    String consumer, String url, List<String> topics, InboxAdmin admin, AppliedMessages messages) {

  /** The default name of an {@code InboxConsumer}'s dead-letter topic. */
  String deadLetterTopic() {
    return consumer + ".dead-letters";
  }

  /** Returns when the consumer has applied a record under one of these IDs. */
  Optional<Step> applied(List<UUID> ids) {
    return messages
        .appliedAt(consumer, ids)
        .map(time -> Step.ofConsumer(time, consumer, Step.State.APPLIED, null, null));
  }

  /** Returns the consumer's dead letter with one of these IDs or positions. */
  Optional<Step> deadLetter(Stream<String> names) {
    return deadLetters(names, 1).findFirst().map(this::stepOf);
  }

  /** Returns the dead letter of one of these very copies, and not of another record with its ID. */
  Optional<Step> deadLetterOf(List<Copy> copies, List<UUID> ids) {
    List<String> positions = copies.stream().map(Copy::position).toList();
    return deadLetters(ids.stream().map(UUID::toString), Integer.MAX_VALUE)
        .filter(letter -> positions.contains(letter.position()))
        .findFirst()
        .map(this::stepOf);
  }

  private Stream<DeadLetter> deadLetters(Stream<String> names, int limit) {
    return topics.isEmpty()
        ? Stream.empty()
        : admin.deadLetters(consumer, names.toList()).list(limit).stream();
  }

  /** Returns what the inbox knows under these IDs. A row counts more than an old dead letter. */
  Optional<Step> stepUnder(List<UUID> ids) {
    return ids.isEmpty()
        ? Optional.empty()
        : applied(ids).or(() -> deadLetter(ids.stream().map(UUID::toString)));
  }

  /** The command gets no options of this run, because those describe the outbox's database. */
  private Step stepOf(DeadLetter letter) {
    return Step.ofConsumer(
        letter.parkedAt(),
        consumer,
        Step.State.DEAD_LETTER,
        letter.reason() + (letter.error() == null ? "" : ": " + letter.error()),
        "outboxctl dead-letters show %s --consumer %s --url %s"
            .formatted(
                TerminalText.shellWord(letter.id()),
                TerminalText.shellWord(consumer),
                TerminalText.shellWord(url)));
  }
}
