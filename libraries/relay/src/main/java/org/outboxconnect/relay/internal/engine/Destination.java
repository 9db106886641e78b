package org.outboxconnect.relay.internal.engine;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;

/**
 * Keeps the live relays of an outbox in agreement about its topics and Kafka cluster. The relays
 * divide the events by aggregate, so if they disagreed, each would send its share to a different
 * place.
 *
 * <p>A relay's <i>destination</i> is its topic pattern together with its Kafka cluster. Each relay
 * <i>declares</i> its destination, which means that it makes a digest of the destination visible to
 * the other relays through the database. On PostgreSQL, the digest is part of the key of an
 * advisory lock, so it is limited to 32 bits. It has 16 bits for the topic pattern and 16 bits for
 * the cluster. The cluster's bits are 0 while the relay does not know its cluster.
 */
public final class Destination {

  private static final int CLUSTER = 0xFFFF;

  private final StoreSession session;
  private final String pattern;
  private int declared;

  Destination(StoreSession session, String pattern) {
    this.session = session;
    this.pattern = pattern;
  }

  /** Whether another live relay has declared the Kafka cluster to which it sends. */
  public boolean hasPeerWithCluster() throws StoreException {
    return session.destinations().keySet().stream().anyMatch(Destination::hasCluster);
  }

  /**
   * Whether a declared destination includes a Kafka cluster. A Connect task never declares its
   * cluster. An embedded relay declares its cluster only after it has connected to Kafka.
   */
  public static boolean hasCluster(int destination) {
    return (destination & CLUSTER) != 0;
  }

  /**
   * Declares this relay's destination to the other relays, unless it has already done so. If a live
   * relay has another destination, this method fails before it declares anything.
   *
   * <p>The check has to come first, because a misconfigured relay keeps retrying. If that relay
   * declared its wrong destination before each check, a correctly configured relay could see the
   * wrong destination and fail too.
   *
   * @param cluster the cluster's ID; null if this relay does not know it
   * @throws StoreException of the given {@code kind} if a live relay has another destination
   */
  public void declare(@Nullable String cluster, StoreException.Kind kind) throws StoreException {
    int own = digest(pattern) << 16 | (cluster == null ? 0 : digest(cluster));
    if (own == declared) {
      return;
    } else if ((declared & CLUSTER) != 0) {
      throw new StoreException(
          StoreException.Kind.TRANSIENT, "The brokers now belong to another Kafka cluster.", null);
    }
    requireAgreement(own, kind);
    session.declare(own);
    declared = own;
    // Check again, because another relay may have declared its destination at the same time.
    requireAgreement(own, kind);
  }

  private void requireAgreement(int own, StoreException.Kind kind) throws StoreException {
    for (Map.Entry<Integer, String> peer : session.destinations().entrySet()) {
      int other = peer.getKey();
      boolean hasSameTopics = other >>> 16 == own >>> 16;
      if (!hasSameTopics || (other != own && (other & CLUSTER) != 0 && (own & CLUSTER) != 0)) {
        throw new StoreException(
            kind,
            "Relay [%s] already sends this outbox to %s, and the two would divide the events between them. [Hint: give each service its own outbox, in Spring Boot with outbox.table=SERVICE.outbox on PostgreSQL, or outbox.table=SERVICE_outbox elsewhere; to change the destination, first stop all relays that use the old one]"
                .formatted(
                    peer.getValue(),
                    hasSameTopics
                        ? "another Kafka cluster"
                        : "other topics than [%s]".formatted(pattern)),
            null);
      }
    }
  }

  /** Hashes a string to a number from 1 to 65,535. */
  private static int digest(String text) {
    CRC32 checksum = new CRC32();
    checksum.update(text.getBytes(StandardCharsets.UTF_8));
    return (int) (checksum.getValue() % CLUSTER) + 1;
  }
}
