package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;

/**
 * Rows of an outbox that no relay has published yet.
 *
 * @param count the number of rows. Counting stops at {@link #LIMIT}
 * @param oldest age of the oldest; zero if there are none
 * @param estimated whether the count is an estimate taken from the view {@code outbox_status}; the
 *     limit does not apply to such an estimate
 */
public record WaitingRows(long count, Duration oldest, boolean estimated) {

  /**
   * The maximum number of rows that the monitor counts. Counting stops at this number, so that the
   * monitor stays cheap when the backlog is large.
   */
  public static final int LIMIT = 10_001;

  /** No row waits. */
  public static final WaitingRows NONE = new WaitingRows(0, Duration.ZERO);

  /** Creates waiting rows with a count that is not an estimate. */
  public WaitingRows(long count, Duration oldest) {
    this(count, oldest, false);
  }
}
