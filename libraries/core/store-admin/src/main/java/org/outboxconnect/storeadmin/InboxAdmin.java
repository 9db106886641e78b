package org.outboxconnect.storeadmin;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Administers the inbox of a database. */
public interface InboxAdmin extends Installable {

  /** Returns the backlog of each consumer that has dead letters. */
  List<Backlog> backlogs();

  /** Selects dead letters by consumer and IDs. A null argument matches all. */
  DeadLetters deadLetters(@Nullable String consumer, @Nullable List<String> ids);

  /** The topics of each consumer that has recorded its progress. */
  Map<String, List<String>> topics();

  /** Whether the inbox is known to have no rows. */
  default boolean isEmpty() {
    return false;
  }

  /**
   * The data source for {@code InboxPruner}; empty if the store itself deletes expired inbox
   * entries.
   */
  Optional<DataSource> dataSource();

  /**
   * The dead letters of a consumer, and the age of the oldest.
   *
   * @param isEstimated whether counting has stopped at a limit, so that there may be more dead
   *     letters, and older ones
   */
  record Backlog(
      String consumer, long deadLetters, Instant oldest, Duration age, boolean isEstimated) {

    /** Creates a backlog with an exact count. */
    public Backlog(String consumer, long deadLetters, Instant oldest, Duration age) {
      this(consumer, deadLetters, oldest, age, false);
    }
  }
}
