package org.outboxconnect.storeadmin.internal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Administers the inbox of a database. */
public interface InboxAdmin extends Installable {

  /** Returns the number and the age of the dead letters of each consumer that has any. */
  List<Backlog> backlogs();

  /** Selects dead letters by consumer and IDs. A null argument matches all. */
  DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids);

  /**
   * Returns the topics that each consumer reads, by consumer name. It includes only the consumers
   * that have recorded their progress in the database. It omits {@code @Idempotent} listeners,
   * whose rows have the run 0, because their group need not be their name.
   */
  Map<String, List<String>> topics();

  /** Gives access to the applied messages; empty if this kind of store cannot look them up. */
  default Optional<AppliedMessages> applied() {
    return Optional.empty();
  }

  /** Whether the inbox is known to have no rows. */
  default boolean isEmpty() {
    return false;
  }

  /**
   * Returns the data source with which the class {@code InboxPruner} can delete expired inbox
   * entries. The result is empty if the store deletes those entries by itself.
   */
  Optional<DataSource> dataSource();

  /**
   * The dead letters of a consumer, and the age of the oldest.
   *
   * @param isEstimated whether counting has stopped at a limit, so that there may be more dead
   *     letters, and older ones
   */
  record Backlog(
      String consumer, long deadLetters, Instant oldest, Duration age, boolean isEstimated) {}
}
