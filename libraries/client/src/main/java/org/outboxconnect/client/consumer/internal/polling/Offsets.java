package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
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
 * Tracks and commits the offsets of the assigned partitions. For each partition, it also keeps a
 * {@link Bookmark}, which is committed as the offset's metadata. Not thread-safe.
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
  private final Map<TopicPartition, Bookmark> bookmarks = new HashMap<>();
  private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
  private final Set<TopicPartition> mirrored = new HashSet<>();

  Offsets(String name, Consumer<byte[], byte[]> consumer, TopicIdentities identities) {
    this.name = name;
    this.consumer = consumer;
    this.identities = identities;
  }

  /**
   * Reads the bookmarks of newly assigned partitions, and returns whether there were any such
   * partitions.
   */
  boolean load() {
    Set<TopicPartition> assigned = new HashSet<>(consumer.assignment());
    assigned.removeAll(bookmarks.keySet());
    if (assigned.isEmpty()) {
      return false;
    }
    Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(assigned, LOAD_TIMEOUT);
    for (TopicPartition partition : assigned) {
      OffsetAndMetadata offset = committed.get(partition);
      bookmarks.put(
          partition, offset == null ? Bookmark.NONE : Bookmark.parse(offset.metadata(), name));
    }
    identities.expire();
    return true;
  }

  /**
   * Returns the partitions whose topic has been deleted and recreated. The consumer's position in
   * such a partition still refers to the old topic, so the caller must seek to the beginning.
   */
  Set<TopicPartition> recreated() {
    Map<String, TopicIdentity> current = identities.poll();
    Set<TopicPartition> recreated = new HashSet<>();
    bookmarks.replaceAll(
        (partition, bookmark) -> {
          TopicIdentity topic = current.get(partition.topic());
          if (topic == null) {
            return bookmark;
          }
          if (!bookmark.predates(topic)) {
            if (bookmark.topic() != null && !bookmark.topic().equals(topic)) {
              mirrored.add(partition);
            }
            return new Bookmark(topic, bookmark.checkpoint());
          }
          recreated.add(partition);
          return new Bookmark(topic, 0);
        });
    if (!recreated.isEmpty()) {
      uncommitted.keySet().removeAll(recreated);
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] reads {1} from the beginning, because the topic was deleted and"
              + " recreated. Records that it had not read before the deletion are lost",
          name,
          recreated);
    }
    return recreated;
  }

  /**
   * The partitions whose offset was committed in another Kafka cluster, from which the topic has
   * been mirrored.
   */
  Set<TopicPartition> mirrored() {
    return mirrored;
  }

  Map<TopicPartition, Long> checkpoints() {
    Map<TopicPartition, Long> checkpoints = new HashMap<>();
    bookmarks.forEach((partition, bookmark) -> checkpoints.put(partition, bookmark.checkpoint()));
    return checkpoints;
  }

  /**
   * Notes the offsets that a batch has reached, so that the next call of {@link #commit} commits
   * them.
   */
  void advance(Batch batch) {
    batch
        .commits()
        .forEach(
            (partition, commit) -> {
              setCheckpoint(partition, commit.checkpoint());
              String metadata = bookmarks.getOrDefault(partition, Bookmark.NONE).toMetadata(name);
              uncommitted.put(partition, new OffsetAndMetadata(commit.offset(), metadata));
            });
  }

  void rewind(TopicPartition partition, long checkpoint) {
    uncommitted.remove(partition);
    setCheckpoint(partition, checkpoint);
  }

  private void setCheckpoint(TopicPartition partition, long checkpoint) {
    bookmarks.computeIfPresent(partition, (same, old) -> new Bookmark(old.topic(), checkpoint));
  }

  /**
   * Commits the pending offsets, and returns false if the partitions were reassigned. After a
   * retriable failure, the next call tries again.
   */
  boolean commit() {
    if (uncommitted.isEmpty()) {
      return true;
    }
    try {
      consumer.commitSync(uncommitted, COMMIT_TIMEOUT);
      uncommitted.clear();
    } catch (CommitFailedException e) {
      LOG.log(Level.WARNING, "The partitions were reassigned before their offsets were committed");
      uncommitted.clear();
      return false;
    } catch (RetriableException | RebalanceInProgressException e) {
      LOG.log(Level.INFO, "Cannot commit offsets, retrying: {0}", Failures.describe(e));
    }
    return true;
  }

  /**
   * Discards the bookmarks of newly assigned partitions, so that they are read again. With {@code
   * group.protocol=consumer}, Kafka still lists a partition as assigned for a short time after
   * revoking it. {@link #load} may have read the partition's bookmark during that time, and that
   * bookmark can be stale when the partition is assigned again.
   */
  void assigned(Collection<TopicPartition> partitions) {
    bookmarks.keySet().removeAll(partitions);
  }

  void revoked(Collection<TopicPartition> partitions) {
    bookmarks.keySet().removeAll(partitions);
    uncommitted.keySet().removeAll(partitions);
    mirrored.removeAll(partitions);
  }
}
