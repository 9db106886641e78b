package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.KafkaSettings;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.polling.Bookmark.TopicIdentity;

/**
 * Periodically asks the brokers for the IDs of the consumer's topics, so that the consumer can
 * detect a topic that was deleted and recreated. This class uses an admin client, because Kafka's
 * consumer API does not expose topic IDs. It also lends that client to other requests. Not
 * thread-safe.
 */
final class TopicIdentities implements AutoCloseable {

  private static final Logger LOG = System.getLogger(TopicIdentities.class.getName());
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration MAX_WAIT = Duration.ofMillis(250);

  /**
   * How long to wait for the brokers' first answer after partitions have been assigned. Until that
   * answer arrives, the consumer cannot tell whether the offsets that it uses or commits belong to
   * the current topic, or to a deleted topic of the same name. This wait is therefore longer than
   * the usual {@link #MAX_WAIT}.
   */
  private static final Duration FIRST_WAIT = Duration.ofSeconds(5);

  private static final int LOG_START_TIMEOUT_MS = 2_000;

  private final Admin admin;
  private final List<String> topics;
  private @Nullable CompletableFuture<Map<String, TopicIdentity>> pending;
  private volatile Set<String> missing = Set.of();
  private long dueAt = System.nanoTime();
  private Duration nextWait = MAX_WAIT;

  TopicIdentities(Settings settings) {
    admin = Admin.create(KafkaSettings.admin(settings.kafka().consumer()));
    topics = settings.topics().stream().distinct().toList();
  }

  Admin admin() {
    return admin;
  }

  /** Returns when a broker answers, and calls {@code waiting} several times a second until then. */
  void awaitBrokers(Runnable waiting) {
    Future<?> answer = admin.describeCluster().nodes();
    while (true) {
      try {
        answer.get(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS);
        return;
      } catch (TimeoutException stillPending) {
        waiting.run();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
      } catch (InterruptedException e) {
        throw new InterruptException(e);
      }
    }
  }

  /** Returns the first offset of each partition whose leader answers in time. */
  Map<TopicPartition, Long> logStarts(Set<TopicPartition> partitions) {
    if (partitions.isEmpty()) {
      return new HashMap<>();
    }
    Map<TopicPartition, OffsetSpec> request = new HashMap<>();
    partitions.forEach(partition -> request.put(partition, OffsetSpec.earliest()));
    ListOffsetsResult answer =
        admin.listOffsets(request, new ListOffsetsOptions().timeoutMs(LOG_START_TIMEOUT_MS));
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (TopicPartition partition : partitions) {
      try {
        starts.put(partition, answer.partitionResult(partition).get().offset());
      } catch (ExecutionException e) {
        LOG.log(Level.WARNING, "Cannot read where {0} starts: {1}", partition, Failures.locate(e));
      } catch (InterruptedException e) {
        throw new InterruptException(e);
      }
    }
    return starts;
  }

  /**
   * Discards the pending request, and makes the next {@link #poll} send a new one. Call this after
   * reading committed offsets.
   *
   * <p>Suppose that a request is sent, that the topic is then recreated, and that offsets are
   * committed for the new topic. The consumer reads those offsets. If it used the answer to the
   * earlier request, it would pair the new topic's offsets with the old topic's ID.
   */
  void expire() {
    pending = null;
    dueAt = System.nanoTime();
    nextWait = FIRST_WAIT;
  }

  /**
   * Returns the identity of each topic by name, if the brokers have answered since the last call.
   * Returns an empty map if they have not. This method sends a new request when one is due. It
   * waits only briefly after sending a request, so that unavailable brokers do not block the poll
   * loop.
   */
  Map<String, TopicIdentity> poll() {
    long waitNanos = 0;
    if (pending == null) {
      if (System.nanoTime() - dueAt < 0) {
        return Map.of();
      }
      pending = request();
      dueAt = System.nanoTime() + INTERVAL.toNanos();
      waitNanos = nextWait.toNanos();
      nextWait = MAX_WAIT;
    }
    try {
      Map<String, TopicIdentity> answer = pending.get(waitNanos, TimeUnit.NANOSECONDS);
      pending = null;
      noteMissing(answer.keySet());
      return answer;
    } catch (TimeoutException stillPending) {
      return Map.of();
    } catch (ExecutionException e) {
      pending = null;
      LOG.log(Level.WARNING, "Cannot read the topic IDs, retrying: {0}", Failures.locate(e));
      return Map.of();
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  private void noteMissing(Set<String> found) {
    Set<String> absent = new TreeSet<>(topics);
    absent.removeAll(found);
    if (!missing.containsAll(absent)) {
      LOG.log(
          Level.WARNING,
          "Waiting for the topics {0}, which do not exist or may not be described. [Hint: check"
              + " their names against the topic pattern of the relay]",
          absent);
    }
    missing = absent;
  }

  /**
   * Returns the topics that the brokers' last answer lacked, because they do not exist, or because
   * the consumer lacks the permission to describe them. Any thread may call this.
   */
  Set<String> missing() {
    return missing;
  }

  /**
   * Requests the identity of each topic. A topic that cannot be described, for example because it
   * does not exist, is left out.
   */
  private CompletableFuture<Map<String, TopicIdentity>> request() {
    var clusterId = admin.describeCluster().clusterId().toCompletionStage().toCompletableFuture();
    CompletableFuture<Map<String, TopicIdentity>> answer =
        clusterId.thenApply(known -> new HashMap<>());
    for (var description : admin.describeTopics(topics).topicNameValues().values()) {
      answer =
          answer.thenCombine(
              description.toCompletionStage().handle((topic, failure) -> topic),
              (found, topic) -> {
                if (topic != null) {
                  String cluster = String.valueOf(clusterId.join());
                  found.put(topic.name(), new TopicIdentity(cluster, topic.topicId().toString()));
                }
                return found;
              });
    }
    return answer;
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }
}
