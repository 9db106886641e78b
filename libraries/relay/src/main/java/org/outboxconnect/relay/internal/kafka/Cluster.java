package org.outboxconnect.relay.internal.kafka;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.kafka.Replicas;

/**
 * Tracks whether an embedded relay can reach Kafka, and which cluster it reaches. To find out, this
 * class periodically requests the cluster's ID. Such a request is called a <i>probe</i> here. Only
 * one thread may use an instance, except where a method says otherwise.
 */
final class Cluster implements AutoCloseable {

  private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * How long Kafka may go without answering before it counts as unreachable. By then, two probes in
   * a row have failed.
   */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final ProducerSettings settings;
  private TopicAdmin admin;
  private volatile @Nullable String id;
  private volatile boolean hasAnswered = true;
  private long silentSinceNanos;
  private long nextProbeNanos = System.nanoTime() + PROBE_NANOS;

  Cluster(ProducerSettings settings) {
    this.settings = settings;
    this.admin = settings.newAdmin();
  }

  TopicAdmin admin() {
    return admin;
  }

  /**
   * The cluster's ID; null until Kafka has answered. The ID can change, because the configured
   * broker address can later point to another cluster.
   */
  @Nullable String id() {
    return id;
  }

  /**
   * Requests the cluster's ID, and waits up to 10 seconds for the answer. An answer shows that
   * Kafka is reachable and accepts the relay's credentials.
   */
  void connect() throws ExecutionException, InterruptedException {
    try {
      id = Replicas.await(admin.cluster());
      answered();
    } catch (ExecutionException | KafkaException e) {
      replaceAdmin();
      throw e;
    }
  }

  /** Records that Kafka has answered. Thread-safe. */
  void answered() {
    hasAnswered = true;
  }

  /**
   * Whether Kafka has been silent for longer than {@link #SILENCE_NANOS}, which means that it has
   * neither answered a probe nor acknowledged a record. This method also starts the next probe if
   * it is due, but does not block.
   */
  boolean isUnreachable() {
    long now = System.nanoTime();
    if (now - nextProbeNanos >= 0) {
      nextProbeNanos = now + PROBE_NANOS;
      if (hasAnswered) {
        hasAnswered = false;
        silentSinceNanos = now;
      } else {
        replaceAdmin();
      }
      probe();
    }
    return !hasAnswered && now - silentSinceNanos > SILENCE_NANOS;
  }

  private void probe() {
    try {
      var unused = admin.cluster().thenApply(this::identified);
    } catch (KafkaException unresolvable) {
      // The admin client could not be created, for example because no broker's name resolves. This
      // counts as a probe without an answer.
    }
  }

  private String identified(String clusterId) {
    id = clusterId;
    answered();
    return clusterId;
  }

  /**
   * Replaces the admin client with a new instance. After a failure, the old client would go on
   * retrying and logging. It may also be unusable, because its thread may have died.
   */
  void replaceAdmin() {
    admin.close();
    admin = settings.newAdmin();
  }

  @Override
  public void close() {
    admin.close();
  }
}
