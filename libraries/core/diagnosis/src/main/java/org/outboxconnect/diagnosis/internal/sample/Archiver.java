package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The WAL archiver's statistics. They matter because a failing archiver makes the server retain
 * WAL, as a slot does.
 *
 * @param archived segments archived
 * @param failed attempts that failed
 * @param sinceArchived time since the last archived segment; null if there was none
 * @param sinceFailed time since the last failed attempt; null if there was none
 * @param statisticsSince when these counters were last reset; null if unknown. A crash of the
 *     server, or even of one backend, resets them along with all other statistics
 */
public record Archiver(
    long archived,
    long failed,
    @Nullable Duration sinceArchived,
    @Nullable Duration sinceFailed,
    @Nullable Instant statisticsSince) {

  /** Tells whether the newest attempt failed. */
  public boolean isFailing() {
    Duration failure = sinceFailed;
    Duration success = sinceArchived;
    return failure != null && (success == null || failure.compareTo(success) < 0);
  }
}
