package org.outboxconnect.diagnosis.internal.history;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;

/**
 * Detects that a server was replaced or rewound between two polls. After such a change, its LSNs
 * cannot be compared with the LSNs of earlier polls.
 *
 * @param systemIdentifier the server's system identifier; null if unknown
 * @param timeline its timeline; null if unknown
 * @param head the LSN at which the server's WAL ended at the time of the poll
 */
record Continuity(@Nullable Long systemIdentifier, @Nullable Integer timeline, Lsn head) {

  static Continuity of(ServerSample sample) {
    Optional<ServerIdentity> identity = sample.around().identity().value();
    return new Continuity(
        identity.map(ServerIdentity::systemIdentifier).orElse(null),
        identity.map(ServerIdentity::timeline).orElse(null),
        sample.position().head());
  }

  /** Why the next poll is not comparable with this one; empty if it is comparable. */
  Optional<String> brokenBy(Continuity next) {
    if (differ(systemIdentifier, next.systemIdentifier)) {
      return Optional.of("a different server now has this address");
    }
    if (differ(timeline, next.timeline)) {
      return Optional.of("the server is on another timeline: it was promoted or restored");
    }
    return next.head.compareTo(head) < 0
        ? Optional.of("the server's LSN went backwards: it was restored or replaced")
        : Optional.empty();
  }

  /** Returns a copy whose unknown values are taken from the previous poll. */
  Continuity after(Continuity before) {
    return new Continuity(
        systemIdentifier == null ? before.systemIdentifier : systemIdentifier,
        timeline == null ? before.timeline : timeline,
        head);
  }

  private static boolean differ(@Nullable Object one, @Nullable Object other) {
    return one != null && other != null && !one.equals(other);
  }
}
