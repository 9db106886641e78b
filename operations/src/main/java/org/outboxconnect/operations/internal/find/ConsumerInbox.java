package org.outboxconnect.operations.internal.find;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxEntry.Hashes;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.storeadmin.internal.AppliedMessages;
import org.outboxconnect.storeadmin.internal.AppliedMessages.Row;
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

  /**
   * A row that shows that the consumer has applied a record.
   *
   * @param isProof false if the row can also be that of a record with the same event ID
   */
  record Applied(Step step, boolean isProof) {}

  /** Returns the row of the event that these copies carry. */
  Optional<Applied> applied(List<Copy> copies) {
    List<InboxEntry> entries =
        copies.stream().flatMap(copy -> copy.entriesOf(consumer).stream()).distinct().toList();
    List<Row> rows =
        messages.rows(consumer, entries.stream().flatMap(each -> each.rowIds().stream()).toList());
    boolean hasRowOfAnother = false;
    for (Row row : rows) {
      Hashes stored = new Hashes(row.keyHash(), row.typeHash());
      for (InboxEntry entry : entries) {
        boolean hasId = row.id().equals(entry.id());
        if (hasId && !stored.matches(entry.hashes())) {
          hasRowOfAnother = true;
        } else if (row.id().equals(entry.ownId())
            || (hasId && stored.isKeyComparableWith(entry.hashes()))) {
          return Optional.of(new Applied(stepOf(row), true));
        }
      }
    }
    return hasRowOfAnother ? Optional.empty() : first(rows).map(step -> new Applied(step, false));
  }

  /** Whether {@code @Idempotent} of 0.10.0 has marked the ID of these copies as reused. */
  boolean isMarkedAsReused(List<Copy> copies) {
    List<UUID> marks =
        copies.stream()
            .flatMap(copy -> copy.entriesOf(consumer).stream())
            .map(entry -> RecordIds.reuseMarkOf(entry.id()))
            .toList();
    return !messages.rows(consumer, marks).isEmpty();
  }

  /** Returns the dead letters that have the ID and the key of these copies, oldest first. */
  List<DeadLetter> deadLetters(List<Copy> copies) {
    Stream<UUID> ids =
        copies.stream()
            .flatMap(copy -> copy.entriesOf(consumer).stream())
            .flatMap(entry -> entry.rowIds().stream());
    List<String> names =
        Stream.concat(ids.map(UUID::toString), copies.stream().map(Copy::position)).toList();
    return deadLetters(names.stream())
        .filter(letter -> names.contains(letter.id()))
        .filter(letter -> letter.key() == null || copies.getFirst().hasKey(letter.key()))
        .toList();
  }

  private Stream<DeadLetter> deadLetters(Stream<String> names) {
    return topics.isEmpty()
        ? Stream.empty()
        : admin.deadLetters(consumer, names.toList()).list(Integer.MAX_VALUE).stream();
  }

  /** Returns what the inbox knows under these IDs. A row counts more than an old dead letter. */
  Optional<Step> stepUnder(List<UUID> ids) {
    return ids.isEmpty()
        ? Optional.empty()
        : first(messages.rows(consumer, ids))
            .or(() -> deadLetters(ids.stream().map(UUID::toString)).findFirst().map(this::stepOf));
  }

  private Optional<Step> first(List<Row> rows) {
    return rows.stream().min(Comparator.comparing(Row::receivedAt)).map(this::stepOf);
  }

  private Step stepOf(Row row) {
    return Step.ofConsumer(row.receivedAt(), consumer, Step.State.APPLIED, null, null);
  }

  /** The command gets no options of this run, because those describe the outbox's database. */
  Step stepOf(DeadLetter letter) {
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
