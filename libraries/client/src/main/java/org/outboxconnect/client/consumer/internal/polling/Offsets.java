package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.polling.Bookmark.TopicIdentity;
import org.outboxconnect.client.consumer.internal.processing.Batch;

/**
 * Loads and commits the offsets of the assigned partitions, each of which has a {@link Cursor}. A
 * {@link Bookmark} is committed as each offset's metadata. Not thread-safe.
 *
 * <p>A bookmark contains the topic's ID, so that the consumer can detect a recreated topic. If the
 * topic later has another ID in the same cluster, it has been recreated.
 *
 * <p>A bookmark also contains a <i>checkpoint</i>. The consumer records its progress in each
 * partition in the database, as an offset. The checkpoint is an offset that this recorded progress
 * has durably reached. If the recorded progress is later found to be below the checkpoint, the
 * database has lost transactions, for example in a restore.
 */
final class Offsets {

  private static final Logger LOG = System.getLogger(Offsets.class.getName());
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(10);

  private final String name;
  private final Consumer<byte[], byte[]> consumer;
  private final TopicIdentities identities;
  private final Map<TopicPartition, Cursor> cursors = new HashMap<>();

  /** The topics in which Kafka's client has seen a leader epoch above 0. */
  private final Set<SeenTopic> withLaterEpoch = new HashSet<>();

  private boolean needsNewClient;

  private record SeenTopic(String name, Bookmark bookmark) {}

  Offsets(String name, Consumer<byte[], byte[]> consumer, TopicIdentities identities) {
    this.name = name;
    this.consumer = consumer;
    this.identities = identities;
  }

  /** Creates the cursors of newly assigned partitions, and returns whether there were any. */
  boolean load(Set<TopicPartition> assigned) {
    if (cursors.keySet().containsAll(assigned)) {
      return false;
    }
    Set<TopicPartition> added = new HashSet<>(assigned);
    added.removeAll(cursors.keySet());
    Map<TopicPartition, OffsetAndMetadata> committed = committed(added);
    added.forEach(partition -> cursors.put(partition, new Cursor(name, committed.get(partition))));
    identities.expire();
    return true;
  }

  /** Reads the group's offsets. A partition that has none is missing, or has the value null. */
  Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
    return consumer.committed(partitions, LOAD_TIMEOUT);
  }

  /** The partition's cursor; empty if the partition is not assigned, or not loaded yet. */
  Optional<Cursor> cursor(TopicPartition partition) {
    return Optional.ofNullable(cursors.get(partition));
  }

  /**
   * Returns the partitions whose topic has been deleted and recreated. The consumer's position in
   * such a partition still refers to the old topic, so the caller must seek to the beginning.
   */
  Set<TopicPartition> recreated() {
    Map<String, TopicIdentity> current = identities.poll();
    if (current.isEmpty()) {
      return new HashSet<>();
    }
    Set<TopicPartition> recreated = new HashSet<>();
    cursors.forEach(this::noteEpoch);
    for (Map.Entry<TopicPartition, Cursor> entry : cursors.entrySet()) {
      TopicIdentity topic = current.get(entry.getKey().topic());
      if (topic != null) {
        if (entry.getValue().bookmark().predates(topic)) {
          recreated.add(entry.getKey());
          entry.setValue(new Cursor(name, null));
        }
        entry.getValue().identify(topic);
      }
    }
    for (SeenTopic seen : withLaterEpoch) {
      TopicIdentity topic = current.get(seen.name);
      needsNewClient |= topic != null && seen.bookmark.predates(topic);
    }
    if (!recreated.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] reads {1} from the beginning, because the topic was deleted and"
              + " recreated. Records that it had not read before the deletion are lost",
          name,
          recreated);
    }
    if (needsNewClient) {
      // Replace the old topic's offsets, from which the new client would learn the epoch again.
      identities.logStarts(recreated).forEach(this::startAt);
    }
    return recreated;
  }

  private void noteEpoch(TopicPartition partition, Cursor cursor) {
    if (cursor.epoch().orElse(0) > 0) {
      withLaterEpoch.add(
          new SeenTopic(partition.topic(), new Bookmark(cursor.bookmark().topic(), 0)));
    }
  }

  private void startAt(TopicPartition partition, long offset) {
    cursor(partition).ifPresent(cursor -> cursor.startAt(offset));
  }

  /**
   * Whether Kafka's client has to be replaced, because it may remember a leader epoch of a deleted
   * topic. The client keeps the highest epoch of every offset that it has committed, loaded or
   * sought, and ignores a leader with a lower epoch. A recreated topic begins again with epoch 0,
   * so the client might never read it.
   */
  boolean needsNewClient() {
    return needsNewClient;
  }

  /**
   * The partitions whose offset was committed in another Kafka cluster, from which the topic has
   * been mirrored.
   */
  Set<TopicPartition> mirrored() {
    Set<TopicPartition> mirrored = new HashSet<>();
    cursors.forEach((partition, cursor) -> {
      if (cursor.isMirrored()) {
        mirrored.add(partition);
      }
    });
    return mirrored;
  }

  Map<TopicPartition, Long> checkpoints() {
    Map<TopicPartition, Long> checkpoints = new HashMap<>();
    cursors.forEach(
        (partition, cursor) -> checkpoints.put(partition, cursor.bookmark().checkpoint()));
    return checkpoints;
  }

  /**
   * Notes the offsets that a batch has reached, so that the next call of {@link #commit} commits
   * them.
   */
  void advance(Batch batch) {
    batch.taken().forEach((each, end) -> cursor(each).ifPresent(cursor -> cursor.takenTo(end)));
    batch.commits().forEach((each, to) -> cursor(each).ifPresent(cursor -> cursor.advance(to)));
  }

  /**
   * Commits the offsets that have changed, and returns false if the partitions were reassigned.
   * After a retriable failure, the next call tries again.
   */
  boolean commit() {
    Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
    cursors.forEach((each, cursor) -> cursor.uncommitted().ifPresent(to -> changed.put(each, to)));
    if (changed.isEmpty()) {
      return true;
    }
    try {
      consumer.commitSync(changed, COMMIT_TIMEOUT);
      changed.forEach((each, to) -> cursor(each).ifPresent(cursor -> cursor.committed(to)));
    } catch (CommitFailedException e) {
      LOG.log(Level.WARNING, "The partitions were reassigned before their offsets were committed");
      cursors.values().forEach(Cursor::abandonCommit);
      return false;
    } catch (RetriableException | RebalanceInProgressException e) {
      LOG.log(Level.INFO, "Cannot commit offsets, retrying: {0}", Failures.describe(e));
    }
    return true;
  }

  void revoked(Collection<TopicPartition> partitions) {
    for (TopicPartition partition : partitions) {
      Cursor cursor = cursors.remove(partition);
      if (cursor != null) {
        noteEpoch(partition, cursor);
      }
    }
  }
}
