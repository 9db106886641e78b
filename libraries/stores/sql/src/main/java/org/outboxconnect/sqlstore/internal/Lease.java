package org.outboxconnect.sqlstore.internal;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.relay.store.StoreSession.Share;
import org.outboxconnect.sql.internal.RelayName;
import org.outboxconnect.sql.internal.Sql;
import org.outboxconnect.sql.internal.Table;

/**
 * Manages a polling relay's <i>lease</i>, which is its expiring claim to some buckets. A bucket is
 * a group of aggregates whose events one relay sends. The lease belongs to one {@link SqlSession},
 * called the session below. It consists of the session's row in {@code <outbox>_relay}, and the
 * rows of {@code <outbox>_bucket} that name the session.
 *
 * <p>The session owns its buckets for as long as its row exists. Other relays delete the row once
 * it has expired by the database's clock, and only then take the buckets. A session whose row has
 * expired can therefore still renew its lease until the row is deleted.
 *
 * <p>Each statement commits at once, so a relay holds no locks between statements. A relay whose
 * process hangs or is suspended therefore does not block the other relays.
 */
final class Lease {

  private static final String NOBODY = "-";

  final String id = UUID.randomUUID().toString();
  private final Table relays;
  private final Table buckets;
  private final long durationMicros;
  private boolean isBalanced;

  Lease(Table outbox, Duration duration) {
    this.relays = outbox.with("relay");
    this.buckets = outbox.with("bucket");
    this.durationMicros = duration.toMillis() * 1_000;
  }

  /**
   * Starts the lease by inserting the session's row. The session owns no buckets yet. This method
   * first creates any missing rows of {@code <outbox>_bucket}.
   */
  int begin(Sql sql, String instance) throws SQLException {
    Set<Integer> missing =
        IntStream.range(0, StoreSession.BUCKETS)
            .boxed()
            .collect(Collectors.toCollection(TreeSet::new));
    sql.query("SELECT bucket FROM " + buckets, row -> row.getInt(1)).forEach(missing::remove);
    if (!missing.isEmpty()) {
      sql.insertIfAbsent(
          "INSERT INTO %s (bucket, session_id) VALUES %s"
              .formatted(
                  buckets,
                  missing.stream()
                      .map(bucket -> "(%s, '%s')".formatted(bucket, NOBODY))
                      .collect(Collectors.joining(", "))));
    }
    return sql.update(
        "INSERT INTO %s (session_id, instance, is_balanced, expires_at) VALUES (?, ?, 0, %s + %s)"
            .formatted(relays, sql.dialect().nowMicros(), durationMicros),
        id,
        instance);
  }

  /**
   * Extends the lease. Returns false if the session's row has been deleted. Another relay can
   * delete the row once the lease has expired. Thread-safe.
   */
  boolean renew(Sql sql) throws SQLException {
    return sql.update(
            "UPDATE %s SET expires_at = %s + %s WHERE session_id = ?"
                .formatted(relays, sql.dialect().nowMicros(), durationMicros),
            id)
        > 0;
  }

  int declare(Sql sql, String instance, int destination) throws SQLException {
    return sql.update(
        "UPDATE %s SET instance = ? WHERE session_id = ?".formatted(relays),
        new RelayName(instance, destination).column(),
        id);
  }

  Map<Integer, String> destinations(Sql sql) throws SQLException {
    Map<Integer, String> peers = new HashMap<>();
    sql.query(
            "SELECT instance FROM %s WHERE expires_at > %s AND session_id <> ?"
                .formatted(relays, sql.dialect().nowMicros()),
            row -> RelayName.parse(row.getString(1)),
            id)
        .forEach(peer -> peers.put(peer.destination(), peer.instance()));
    peers.remove(0);
    return peers;
  }

  /**
   * Returns an SQL condition that is true while the session still owns its buckets. The condition
   * checks that the session's row exists.
   */
  String isHeld() {
    return "EXISTS (SELECT 1 FROM %s WHERE session_id = '%s')".formatted(relays, id);
  }

  /** Whether the session's row still exists, and the session owns exactly {@code count} buckets. */
  boolean owns(Sql sql, int count) throws SQLException {
    return sql.number(
            "SELECT (SELECT count(*) FROM %s WHERE session_id = ?) FROM %s WHERE session_id = ?"
                .formatted(buckets, relays),
            id,
            id)
        .equals(Optional.of((long) count));
  }

  /**
   * Adds this session to the relays that divide the buckets among themselves. Returns the number of
   * those relays, and this session's index among them. Returns empty if the session's row has been
   * deleted.
   */
  Optional<Share> share(Sql sql) throws SQLException {
    if (!isBalanced) {
      sql.update("UPDATE %s SET is_balanced = 1 WHERE session_id = ?".formatted(relays), id);
      isBalanced = true;
    }
    List<String> members =
        sql.query(
            "SELECT session_id FROM %s WHERE is_balanced = 1 AND (expires_at > %s OR session_id = ?) ORDER BY session_id"
                .formatted(relays, sql.dialect().nowMicros()),
            row -> row.getString(1),
            id);
    return members.contains(id)
        ? Optional.of(new Share(members.indexOf(id), members.size()))
        : Optional.empty();
  }

  /**
   * Takes each wanted bucket that has no owner. Returns all buckets that the session owns,
   * including those that it owned before.
   */
  Set<Integer> acquire(Sql sql, Set<Integer> wanted) throws SQLException {
    String expired = "expires_at <= " + sql.dialect().nowMicros();
    for (String other :
        sql.query(
            "SELECT session_id FROM %s WHERE %s AND session_id <> ?".formatted(relays, expired),
            row -> row.getString(1),
            id)) {
      sql.update("DELETE FROM %s WHERE session_id = ? AND %s".formatted(relays, expired), other);
    }
    String chosen = "bucket IN (%s)".formatted(Sql.numbers(wanted));
    // The update matches only rows that still name the former owner. If two relays try to take the
    // same bucket, only one of them therefore succeeds.
    for (String former :
        sql.query(
            "SELECT DISTINCT session_id FROM %s WHERE %s AND session_id NOT IN (SELECT session_id FROM %s)"
                .formatted(buckets, chosen, relays),
            row -> row.getString(1))) {
      sql.update(
          "UPDATE %s SET session_id = ? WHERE %s AND session_id = ?".formatted(buckets, chosen),
          id,
          former);
    }
    return Set.copyOf(
        sql.query(
            "SELECT bucket FROM %s WHERE session_id = ?".formatted(buckets),
            row -> row.getInt(1),
            id));
  }

  int release(Sql sql, Set<Integer> released) throws SQLException {
    return sql.update(
        "UPDATE %s SET session_id = ? WHERE bucket IN (%s) AND session_id = ?"
            .formatted(buckets, Sql.numbers(released)),
        NOBODY,
        id);
  }

  /** Ends a session, which frees its buckets. */
  int end(Sql sql, String session) throws SQLException {
    return sql.update("DELETE FROM %s WHERE session_id = ?".formatted(relays), session);
  }
}
