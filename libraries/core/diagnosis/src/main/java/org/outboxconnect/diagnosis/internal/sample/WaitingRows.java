package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;

/**
 * Rows of an outbox that no relay has published yet.
 *
 * @param count the number of rows. Counting stops at {@link #LIMIT}
 * @param oldest age of the oldest; zero if there are none
 */
public record WaitingRows(long count, Duration oldest) {

  /**
   * The maximum number of rows that the monitor counts. Counting stops at this number, so that the
   * monitor stays cheap when the backlog is large.
   */
  public static final int LIMIT = 10_001;

  /** No row waits. */
  public static final WaitingRows NONE = new WaitingRows(0, Duration.ZERO);
}
