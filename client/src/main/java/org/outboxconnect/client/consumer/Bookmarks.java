package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.Bookmark.TopicIdentity;

/** The {@link Bookmark} of each assigned partition. For the thread that polls. */
final class Bookmarks {

  private static final Logger LOG = System.getLogger(Bookmarks.class.getName());
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(5);

  private final String name;
  private final Consumer<byte[], byte[]> consumer;
  private final TopicIdentities identities;
  private final Map<TopicPartition, Bookmark> bookmarks = new HashMap<>();

  Bookmarks(String name, Consumer<byte[], byte[]> consumer, TopicIdentities identities) {
    this.name = name;
    this.consumer = consumer;
    this.identities = identities;
  }

  /** Reads the bookmarks of newly assigned partitions, and returns whether there were any. */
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

  /** Returns the partitions whose position belongs to a deleted topic; the caller rewinds them. */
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
            return new Bookmark(topic, bookmark.checkpoint());
          }
          recreated.add(partition);
          return new Bookmark(topic, 0);
        });
    if (!recreated.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] reads {1} from the beginning, because the topic was deleted and"
              + " recreated. Records that it had not read before the deletion are lost",
          name,
          recreated);
    }
    return recreated;
  }

  Map<TopicPartition, Long> checkpoints() {
    Map<TopicPartition, Long> checkpoints = new HashMap<>();
    bookmarks.forEach((partition, bookmark) -> checkpoints.put(partition, bookmark.checkpoint()));
    return checkpoints;
  }

  void setCheckpoint(TopicPartition partition, long checkpoint) {
    bookmarks.computeIfPresent(partition, (same, old) -> new Bookmark(old.topic(), checkpoint));
  }

  /** The offset to commit, with the partition's bookmark as its metadata. */
  OffsetAndMetadata offset(TopicPartition partition, long next) {
    return new OffsetAndMetadata(
        next, bookmarks.getOrDefault(partition, Bookmark.NONE).toMetadata(name));
  }

  void forget(Collection<TopicPartition> partitions) {
    bookmarks.keySet().removeAll(partitions);
  }
}
