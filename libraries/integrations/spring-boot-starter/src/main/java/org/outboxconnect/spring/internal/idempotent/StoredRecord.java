package org.outboxconnect.spring.internal.idempotent;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Outcome;
import org.outboxconnect.client.internal.InboxTable.Recorded;

/**
 * What the inbox has done with one record of a listener's call.
 *
 * @param own the results for {@link InboxBinding.Identity#own}
 * @param originals the results for {@link InboxBinding.Identity#originals}
 */
record StoredRecord(List<Recorded> own, List<Recorded> originals) {

  /** Writes the records' entries to the inbox, and returns a result for each record. */
  static List<StoredRecord> record(
      InboxBinding binding,
      List<? extends ConsumerRecord<?, ?>> records,
      List<InboxBinding.Identity> identities) {
    List<InboxEntry> entries = new ArrayList<>(identities.size());
    for (InboxBinding.Identity identity : identities) {
      entries.addAll(identity.own());
      entries.addAll(identity.originals());
    }
    List<Recorded> all = binding.inbox().record(entries);
    List<StoredRecord> stored = new ArrayList<>(identities.size());
    int from = 0;
    for (ConsumerRecord<?, ?> record : records) {
      InboxBinding.Identity identity = identities.get(stored.size());
      int middle = from + identity.own().size();
      int to = middle + identity.originals().size();
      List<Recorded> own = withMarks(binding, record, all.subList(from, middle));
      stored.add(new StoredRecord(own, all.subList(middle, to)));
      from = to;
    }
    return stored;
  }

  /** Records a duplicate under its own ID after all, if the inbox has marked it as a reuse. */
  private static List<Recorded> withMarks(
      InboxBinding binding, ConsumerRecord<?, ?> record, List<Recorded> own) {
    // The marks have the last ID, which a mirror shares with its original topic.
    if (own.isEmpty()
        || own.getLast().outcome() != Outcome.DUPLICATE_BY_ID_ALONE
        || !binding.isMarkedAsReuse(own.getLast().entry().id(), record)) {
      return own;
    }
    return binding.inbox().record(List.of(own.getLast().entry().reused()));
  }

  boolean isNew() {
    return !own.isEmpty() && own.stream().allMatch(Recorded::isNew);
  }

  /** Whether the record is a replay of an event that the consumer has applied before. */
  boolean isRepeated() {
    return !originals.stream().allMatch(Recorded::isNew);
  }

  /** The entries whose rows the inbox has inserted. */
  List<InboxEntry> inserted() {
    return Stream.concat(own.stream(), originals.stream())
        .filter(Recorded::isNew)
        .map(Recorded::entry)
        .toList();
  }
}
