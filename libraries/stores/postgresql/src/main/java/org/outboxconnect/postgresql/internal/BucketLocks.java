package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Share;

/**
 * The advisory locks of a polling relay's database session. Relays share their work by buckets,
 * which are the 64 groups into which the aggregates are divided. There are three kinds of lock:
 *
 * <ul>
 *   <li>The session holds an exclusive lock for each bucket that it owns.
 *   <li>Embedded relays that divide the buckets among themselves take a shared lock on a common
 *       key. They count the holders of that lock to learn how many relays there are.
 *   <li>Each relay takes a shared lock whose key contains the relay's <i>destination</i>. The
 *       destination is a digest of the topics and the Kafka cluster to which the relay sends.
 *       Taking this lock is called <i>declaring</i> the destination. If other relays see a
 *       destination that differs from their own, they know that two services share an outbox by
 *       mistake.
 * </ul>
 *
 * <p>The locks belong to one backend process of the server. A connection pooler in transaction mode
 * can move the connection to another backend, which does not hold the locks. The relay therefore
 * cannot work through such a pooler, and fails if it detects one.
 */
final class BucketLocks {

  /**
   * The query that calls an advisory lock function for each given bucket, and returns the buckets
   * for which the call succeeded. The lock keys must never change, or two relays would not exclude
   * each other during an upgrade. The keys are 64-bit hashes, so an application will not use one of
   * them by chance.
   */
  private static final String BUCKETS =
      "SELECT bucket FROM unnest(?::integer[]) AS bucket WHERE %s(hashtextextended(?, bucket))";

  private static final int MEMBERS_SEED = -1;

  private static final String MEMBERS =
      """
      SELECT count(*) FILTER (WHERE pid < pg_backend_pid()), count(*), bool_or(pid = pg_backend_pid()) FROM pg_locks
      WHERE locktype = 'advisory' AND objsubid = 1 AND granted
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND ((classid::bigint << 32) | objid::bigint) = hashtextextended(?, ?)
      """;

  private static final String DESTINATIONS =
      """
      SELECT objid::bigint::bit(32)::integer, regexp_replace(coalesce(application_name, ''), '^\\S+ ', ''), pid = pg_backend_pid()
      FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
      WHERE locktype = 'advisory' AND objsubid = 2 AND classid = hashtext(?)::oid
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
      """;

  private final Connection connection;
  private final String key;
  private final Problem pooler;
  private boolean isMember;
  private boolean hasDeclared;

  BucketLocks(Connection connection, OutboxTable table, Problem pooler) {
    this.pooler = pooler;
    this.connection = connection;
    this.key = "outbox polling " + table.oid();
  }

  /** SQL for the bucket of an aggregate ID. */
  static String bucketOf(String aggregateId) {
    return "(hashtextextended(%s, 0) & %d)::integer"
        .formatted(aggregateId, StoreSession.BUCKETS - 1);
  }

  Share share() throws SQLException {
    if (!isMember) {
      Queries.run(
          connection, "SELECT pg_advisory_lock_shared(hashtextextended(?, ?))", key, MEMBERS_SEED);
      isMember = true;
    }
    Queries.RowMapper<Share> share =
        row -> {
          // Fail if the current backend does not hold the shared lock that was taken above. A
          // missing lock shows that a pooler has moved the connection to another backend.
          if (!row.getBoolean(3)) {
            throw new UnusableTableException(pooler);
          }
          return new Share(row.getInt(1), row.getInt(2));
        };
    return Queries.one(connection, MEMBERS, share, key, MEMBERS_SEED);
  }

  int declare(int destination) throws SQLException {
    hasDeclared = true;
    return Queries.run(
        connection, "SELECT pg_advisory_lock_shared(hashtext(?), ?::integer)", key, destination);
  }

  /**
   * Returns the destinations that other sessions have declared, each with the name of a relay that
   * declared it. This method fails if the current backend lacks the lock that {@link #declare}
   * took, which shows that a pooler has moved the connection to another backend. The similar check
   * in {@link #share} is not enough, because a relay that takes all buckets never calls {@code
   * share}.
   */
  Map<Integer, String> destinations() throws SQLException {
    record Lock(int destination, String instance, boolean isOwn) {}
    List<Lock> locks =
        Queries.query(
            connection,
            DESTINATIONS,
            row -> new Lock(row.getInt(1), row.getString(2), row.getBoolean(3)),
            key);
    if (hasDeclared && locks.stream().noneMatch(Lock::isOwn)) {
      throw new UnusableTableException(pooler);
    }
    Map<Integer, String> peers = new HashMap<>();
    locks.stream()
        .filter(lock -> !lock.isOwn)
        .forEach(peer -> peers.put(peer.destination, peer.instance));
    return peers;
  }

  Set<Integer> acquire(Set<Integer> buckets) throws SQLException {
    return apply("pg_try_advisory_lock", buckets);
  }

  Set<Integer> release(Set<Integer> buckets) throws SQLException {
    return apply("pg_advisory_unlock", buckets);
  }

  private Set<Integer> apply(String function, Set<Integer> buckets) throws SQLException {
    return Set.copyOf(
        Queries.query(
            connection,
            BUCKETS.formatted(function),
            row -> row.getInt(1),
            connection.createArrayOf("integer", buckets.toArray()),
            key));
  }
}
