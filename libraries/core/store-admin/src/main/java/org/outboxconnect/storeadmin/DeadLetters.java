package org.outboxconnect.storeadmin;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A selection of dead letters. It never includes dead letters that arrive after the selection was
 * made.
 */
public interface DeadLetters {

  /** Lists up to {@code limit} of the selected dead letters, oldest first. */
  List<DeadLetter> list(long limit);

  /** Counts the selected dead letters of each consumer that has any. */
  List<Count> counts();

  /**
   * Asks the consumers to redrive the selected dead letters, and the later records with the same
   * keys that wait behind them.
   */
  void requestRetry();

  /**
   * Counts what is left after this object's {@link #requestRetry}: the selected dead letters, and
   * the waiting records with the same keys, whenever those arrived. The default counts only the
   * selected dead letters.
   */
  default List<Count> remaining() {
    return counts();
  }

  /**
   * Deletes the selected dead letters, and asks the consumers to redrive the records that waited
   * behind them.
   */
  void discard();

  /**
   * Counts the retry requests that these consumers have not finished, including those outside this
   * selection.
   */
  long pending(List<String> consumers);

  /**
   * A record that a consumer has not applied.
   *
   * @param id its message ID, or its position if it has none
   * @param position {@code topic:partition:offset}
   */
  record DeadLetter(
      String id,
      String consumer,
      String position,
      @Nullable String key,
      String reason,
      int attempts,
      Instant parkedAt,
      @Nullable String error) {}

  /** The number of dead letters of one consumer. */
  record Count(String consumer, long records) {}
}
