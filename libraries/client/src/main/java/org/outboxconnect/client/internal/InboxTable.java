package org.outboxconnect.client.internal;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.InboxEntry.Hashes;
import org.outboxconnect.client.internal.InboxEntry.Kind;

/**
 * One consumer's inbox rows, in an open transaction. A store supplies the statements, and {@link
 * #record} decides which records are duplicates.
 *
 * @param <X> what the store throws
 */
public interface InboxTable<X extends Exception> {

  /**
   * Inserts the row of each entry's ID, unless a row has that ID or the entry's own ID. Returns the
   * IDs that it has not inserted. No ID occurs twice.
   */
  Set<UUID> insert(List<InboxEntry> entries) throws X;

  /** Returns the hashes of the rows with these IDs. */
  Map<UUID, Hashes> read(List<UUID> ids) throws X;

  /** Returns a failure after which the caller retries its transaction. */
  X conflict(String problem);

  /**
   * What the inbox has done with a record.
   *
   * @param entry the record's entry, whose {@link InboxEntry#rowId} names the row that it has now
   */
  record Recorded(InboxEntry entry, Outcome outcome) {
    /** Whether the inbox has inserted a row for the record. */
    public boolean isNew() {
      return outcome == Outcome.NEW;
    }
  }

  /** Whether the inbox had a record. */
  enum Outcome {
    /** It has inserted a row for the record. */
    NEW,
    /** It has the record's row. */
    DUPLICATE,
    /** The row of the record's ID has no hashes, so it is taken for the record's own. */
    DUPLICATE_BY_ID_ALONE
  }

  /** Records the entries in their order. If all are new, this takes one call of the store. */
  default List<Recorded> record(List<InboxEntry> entries) throws X {
    Map<UUID, InboxEntry> firsts = new LinkedHashMap<>();
    for (InboxEntry entry : entries) {
      if (entry.kind() != Kind.REUSED && !entry.id().equals(InboxEntry.FOR_ANOTHER)) {
        firsts.putIfAbsent(entry.id(), entry);
      }
    }
    Set<UUID> refused = firsts.isEmpty() ? Set.of() : insert(List.copyOf(firsts.values()));
    if (refused.isEmpty() && firsts.size() == entries.size()) {
      return entries.stream().map(entry -> new Recorded(entry, Outcome.NEW)).toList();
    }
    firsts.keySet().removeAll(refused);
    Map<UUID, Hashes> owners = ownersOf(entries, firsts);
    List<Recorded> recorded = new ArrayList<>(entries.size());
    for (InboxEntry entry : entries) {
      if (firsts.remove(entry.id(), entry)) {
        recorded.add(new Recorded(entry, Outcome.NEW));
      } else {
        recorded.add(compare(entry, owners.get(entry.id())));
      }
    }
    Set<UUID> added = insertOwnRows(recorded);
    for (int i = 0; i < recorded.size(); i++) {
      InboxEntry entry = recorded.get(i).entry();
      if (entry.kind() == Kind.REUSED && added.remove(entry.rowId())) {
        recorded.set(i, new Recorded(entry, Outcome.NEW));
      }
    }
    requireExplained(refused, owners, recorded);
    return List.copyOf(recorded);
  }

  /** Returns the hashes of the rows that have the entries' IDs. */
  private Map<UUID, Hashes> ownersOf(List<InboxEntry> entries, Map<UUID, InboxEntry> inserted)
      throws X {
    List<UUID> unknown =
        entries.stream()
            .filter(entry -> entry.kind() != Kind.UNIQUE && !inserted.containsKey(entry.id()))
            .map(InboxEntry::id)
            .distinct()
            .toList();
    Map<UUID, Hashes> owners = new HashMap<>(unknown.isEmpty() ? Map.of() : read(unknown));
    inserted.forEach((id, entry) -> owners.put(id, entry.hashes()));
    return owners;
  }

  /** Compares an entry that was not inserted with the hashes of the row that has its ID. */
  private static Recorded compare(InboxEntry entry, @Nullable Hashes owner) {
    if (owner == null || !owner.matches(entry.hashes())) {
      return new Recorded(entry.reused(), Outcome.DUPLICATE);
    } else if (owner.key() == null) {
      return new Recorded(
          entry,
          entry.kind() == Kind.SHAREABLE ? Outcome.DUPLICATE_BY_ID_ALONE : Outcome.DUPLICATE);
    } else if (entry.kind() == Kind.REUSED) {
      // The record that had the ID was a dead letter, and a duplicate of this one has taken the
      // row.
      InboxEntry owning = new InboxEntry(entry.id(), entry.ownId(), entry.hashes(), Kind.SHAREABLE);
      return new Recorded(owning, Outcome.DUPLICATE);
    }
    return new Recorded(entry, Outcome.DUPLICATE);
  }

  /** Inserts the rows of the entries whose IDs are reused, and returns the IDs of the new ones. */
  private Set<UUID> insertOwnRows(List<Recorded> recorded) throws X {
    List<InboxEntry> own =
        recorded.stream()
            .filter(each -> each.entry().kind() == Kind.REUSED)
            .map(each -> InboxEntry.unique(requireNonNull(each.entry().ownId())))
            .distinct()
            .toList();
    Set<UUID> added = new HashSet<>();
    if (!own.isEmpty()) {
      own.forEach(entry -> added.add(entry.id()));
      added.removeAll(insert(own));
    }
    return added;
  }

  /**
   * Fails if an ID was refused although neither of its record's rows could be found. The row is
   * then newer than the transaction's snapshot, or has just been deleted, so its hashes are
   * unknown.
   */
  private void requireExplained(
      Set<UUID> refused, Map<UUID, Hashes> owners, List<Recorded> recorded) throws X {
    Set<UUID> unexplained = new HashSet<>(refused);
    unexplained.removeAll(owners.keySet());
    recorded.stream()
        .filter(each -> !each.isNew())
        .forEach(each -> unexplained.remove(each.entry().id()));
    if (!unexplained.isEmpty()) {
      throw conflict("Another transaction has just changed the inbox row of a message");
    }
  }
}
