package org.outboxconnect.diagnosis.internal.observe;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;

/**
 * Measures the size of the WAL directory once per interval, and returns the cached size in between.
 * The size is cached because measuring it costs more than all other queries of a poll. Not
 * thread-safe.
 */
final class WalDirectoryCache {

  private final Duration interval;
  private @Nullable Reading<WalDirectory> last;
  private Instant taken = Instant.MIN;

  /**
   * Creates a cache that measures again after {@code interval}, or at every poll if that is zero.
   */
  WalDirectoryCache(Duration interval) {
    this.interval = interval;
  }

  Reading<WalDirectory> reading(Session session, Instant now) {
    Reading<WalDirectory> kept = last;
    if (kept != null && isFresh(now)) {
      return kept;
    }
    Reading<WalDirectory> found = session.ask(ServerProbes::walDirectory);
    boolean failed = found.whyUnknown().filter(Reason.FAILED::equals).isPresent();
    // If a privilege is missing or the query has timed out, cache that outcome like a result, so
    // that the query is not retried before the interval has passed. After any other error, cache
    // nothing, so that the next poll retries the query.
    last = failed ? null : found;
    taken = now;
    return found;
  }

  private boolean isFresh(Instant now) {
    return !now.isBefore(taken) && Duration.between(taken, now).compareTo(interval) < 0;
  }

  /**
   * Discards the cached result. This method is called when the database connection is closed,
   * because the next connection may reach another server. The next measurement is not brought
   * forward, so the size stays unknown until the current interval has passed.
   */
  void forget() {
    if (last != null) {
      last = Reading.unknown(Reason.NOT_APPLICABLE, "not measured since the monitor reconnected");
    }
  }
}
