package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.UUID;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;

/** One consumer's inbox, written in Spring's current transaction. Thread-safe. */
public interface TransactionInbox {
  /** Records the entries in the inbox, and returns for each whether it is new or a duplicate. */
  List<Recorded> record(List<InboxEntry> entries);

  /** Whether the inbox has the ID. This method does not record the ID. */
  boolean contains(UUID id);

  /**
   * Undoes {@link #record} by deleting these IDs from the inbox. Returns false if the current
   * transaction has already failed. That transaction must then be rolled back.
   */
  boolean remove(List<UUID> ids);
}
