package org.outboxconnect.storeadmin.internal;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Looks up the messages that the consumers of one inbox have applied. */
public interface AppliedMessages {

  /** Lists the consumers that have a row in the inbox. */
  List<String> consumers();

  /** Returns a consumer's rows with these IDs. */
  List<Row> rows(String consumer, List<UUID> ids);

  /** A row of the inbox. Its hashes are null if it does not tell records with one ID apart. */
  record Row(UUID id, Instant receivedAt, @Nullable Long keyHash, @Nullable Long typeHash) {}

  /** Returns the time of the oldest row. Pruning may have deleted rows before that time. */
  Optional<Instant> oldest();
}
