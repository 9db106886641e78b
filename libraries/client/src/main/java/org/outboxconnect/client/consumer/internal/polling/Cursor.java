package org.outboxconnect.client.consumer.internal.polling;

import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.polling.Bookmark.TopicIdentity;
import org.outboxconnect.client.consumer.internal.processing.Batch;

/**
 * Tracks how far the consumer has come in one partition, and decides which offset to commit.
 *
 * <p>The cursor also keeps the <em>leader epoch</em> of the last record that was read. Every commit
 * and seek carries that epoch, so that Kafka can tell whether its log still contains what the
 * consumer has read. Suppose that the consumer has read to offset 20 in epoch 0, and that a new
 * leader has only the first 10 records. The leader reports that epoch 0 ends at 10. Without the
 * epoch, the consumer would continue at 20, and skip the new records at the offsets 10 to 19.
 *
 * <p>The same epoch also serves for lower offsets. Kafka reports a truncation only if the epoch
 * ends before the offset. Not thread-safe.
 */
final class Cursor {

  private final String consumer;
  private Bookmark bookmark;
  private Optional<Integer> epoch;

  /** The offset before which all records are finished. */
  private long finishedTo;

  /** The end of the records that the worker has taken. It may still be processing them. */
  private long takenTo;

  /** The highest {@link #finishedTo} from which the consumer has gone back, as after a restore. */
  private long finishedBeforeRestore;

  private boolean isMirrored;
  private boolean hasProgress;
  private boolean isCommitDue;
  private @Nullable OffsetAndMetadata committed;

  /** Creates a cursor at the committed offset, which is null if the group has none. */
  Cursor(String consumer, @Nullable OffsetAndMetadata committed) {
    this.consumer = consumer;
    this.committed = committed;
    bookmark = committed == null ? Bookmark.NONE : Bookmark.parse(committed.metadata(), consumer);
    epoch = committed == null ? Optional.empty() : committed.leaderEpoch();
    finishedTo = committed == null ? 0 : committed.offset();
  }

  Bookmark bookmark() {
    return bookmark;
  }

  Optional<Integer> epoch() {
    return epoch;
  }

  long finishedTo() {
    return finishedTo;
  }

  long finishedBeforeRestore() {
    return finishedBeforeRestore;
  }

  /** Whether the offset was committed in another cluster, from which the topic was mirrored. */
  boolean isMirrored() {
    return isMirrored;
  }

  /** Whether the worker has finished all records that it has taken. */
  boolean isSettled() {
    return finishedTo >= takenTo;
  }

  /** Notes the topic's current identity. */
  void identify(TopicIdentity topic) {
    isMirrored |= bookmark.topic() != null && !bookmark.topic().equals(topic);
    bookmark = new Bookmark(topic, bookmark.checkpoint());
  }

  /** Notes the leader epoch of the last record or transaction marker that a poll has read. */
  void readIn(Optional<Integer> leaderEpoch) {
    if (leaderEpoch.isPresent()) {
      epoch = leaderEpoch;
    }
  }

  /** Notes that a new batch begins at this offset. */
  void beginAt(long first) {
    if (isSettled()) {
      finishedTo = Math.max(finishedTo, first);
    }
  }

  void takenTo(long end) {
    takenTo = end;
  }

  /**
   * Notes the progress that the worker has reported. The worker knows nothing of {@link #idleAt},
   * so it can report an offset that the cursor has already passed.
   */
  void advance(Batch.Commit commit) {
    finishedTo = Math.max(finishedTo, commit.offset());
    setCheckpoint(commit.checkpoint());
    hasProgress = true;
    isCommitDue = true;
  }

  /**
   * Whether the consumer's position may be committed after a poll without records of this
   * partition. A mirrored partition first needs a row in {@code inbox_progress}, because a commit
   * replaces the bookmark that explains why the row is missing.
   */
  boolean mayCommitPosition() {
    return isSettled() && (!isMirrored || hasProgress);
  }

  /**
   * Advances to the consumer's position, past transaction markers and aborted records. An empty
   * partition gets an offset too, which later shows whether Kafka has deleted unread records.
   */
  void idleAt(long position) {
    if (position > finishedTo || (committed == null && position == finishedTo)) {
      finishedTo = position;
      isCommitDue = true;
    }
  }

  /** Notes that the consumer reads the partition again from this offset. */
  void seek(long offset) {
    finishedBeforeRestore = Math.max(finishedBeforeRestore, finishedTo);
    finishedTo = Math.min(finishedTo, offset);
    takenTo = Math.min(takenTo, offset);
  }

  /** Goes back to the offset that a restored database has reached. */
  void restore(long offset) {
    seek(offset);
    setCheckpoint(offset);
    isCommitDue = false;
  }

  /**
   * Goes back to the end of a truncated log. The checkpoint goes back too, because the next batch
   * lowers {@code inbox_progress}, which would otherwise look like a restore.
   */
  void truncate(long end) {
    seek(end);
    finishedBeforeRestore = Math.min(finishedBeforeRestore, end);
    setCheckpoint(Math.min(bookmark.checkpoint(), end));
    isCommitDue = true;
  }

  /** Forgets the position, which does not belong to the partition's log. */
  void reset() {
    truncate(0);
    epoch = Optional.empty();
    isCommitDue = false;
  }

  /** Makes the next commit replace the group's offset with this one, even if it is 0. */
  void startAt(long offset) {
    finishedTo = offset;
    isCommitDue = true;
  }

  private void setCheckpoint(long checkpoint) {
    bookmark = new Bookmark(bookmark.topic(), checkpoint);
  }

  /** The offset to commit; empty if Kafka already has it. */
  Optional<OffsetAndMetadata> uncommitted() {
    if (!isCommitDue) {
      return Optional.empty();
    }
    OffsetAndMetadata offset =
        new OffsetAndMetadata(finishedTo, epoch, bookmark.toMetadata(consumer));
    isCommitDue = !offset.equals(committed);
    return isCommitDue ? Optional.of(offset) : Optional.empty();
  }

  void committed(OffsetAndMetadata offset) {
    committed = offset;
    isCommitDue = false;
  }

  void abandonCommit() {
    isCommitDue = false;
  }
}
