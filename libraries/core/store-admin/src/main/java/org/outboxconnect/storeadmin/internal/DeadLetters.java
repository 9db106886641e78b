package org.outboxconnect.storeadmin.internal;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A selection of dead letters. It never includes dead letters that arrive after the selection was
 * made.
 *
 * <p>To keep the records of one key in order, a consumer by default does not apply a record while
 * an earlier record with the same key is a dead letter. The later record <i>waits behind</i> that
 * dead letter.
 */
public interface DeadLetters {

  /** Lists up to {@code limit} of the selected dead letters, oldest first. */
  List<DeadLetter> list(long limit);

  /** Counts the selected dead letters of each consumer that has any. */
  List<Count> counts();

  /**
   * Asks the consumers to redrive the selected dead letters, and the records that wait behind them.
   */
  void requestRetry();

  /**
   * Counts the records that are still unapplied after {@link #requestRetry} has been called on this
   * object. The count includes the selected dead letters. It also includes the records that wait
   * behind them, even if those records arrived after the selection was made. The default
   * implementation counts only the selected dead letters.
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
   * Counts the dead letters of the given consumers whose retry has been requested but has not
   * finished. The count is not limited to this selection.
   */
  long pending(List<String> consumers);

  /**
   * A record that a consumer has not applied.
   *
   * @param id the record's message ID, or its {@code position} if the record has no valid message
   *     ID
   * @param position the record's position in Kafka, as {@code topic:partition:offset}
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
