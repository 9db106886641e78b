package org.outboxconnect.spring.internal.idempotent;

import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * How far an {@code @Idempotent} listener has come in one partition. The <i>bookmark</i>, which is
 * the metadata of each committed offset, passes that knowledge to the partition's next owner.
 *
 * <p>The bookmark differs from that of an {@code InboxConsumer}, whose inbox rows have other IDs
 * and so do not protect this listener. Not thread-safe.
 */
final class PartitionProgress {
  private static final Pattern BOOKMARK =
      Pattern.compile("idempotent checkpoint=(\\d{1,18}) floor=(\\d{1,18}) (.*)", Pattern.DOTALL);

  enum Rewind {
    NONE,
    /** No poll has returned records since the rewind. The container may still work on old ones. */
    PENDING,
    /** The records are read again, but the container may still hold an offset from before. */
    READING
  }

  Rewind rewind = Rewind.NONE;

  /** During a rewind, the offset of the first record that has not been delivered again. */
  long resumeAt;

  /** An offset that the partition's row in {@code inbox_progress} has durably reached. */
  long checkpoint;

  /** The offset before which the container has finished all records. */
  long finished;

  /**
   * The lowest offset from which records may be read again. An earlier record may have had an
   * effect without an inbox row, or an operator has skipped it.
   */
  long floor;

  /**
   * One new inbox ID of each transaction that the checkpoint does not cover, by the offset of the
   * transaction's last record.
   */
  final NavigableMap<Long, UUID> applied = new TreeMap<>();

  PartitionProgress(long checkpoint, long finished, long floor) {
    this.checkpoint = checkpoint;
    this.finished = finished;
    this.floor = floor;
  }

  /**
   * Reads the bookmark of an offset. Returns null if somebody else has set the offset, such as an
   * operator or an earlier release. A mirror copies bookmarks, but to another topic or offset.
   */
  static @Nullable PartitionProgress of(OffsetAndMetadata offset, String topic, String consumer) {
    Matcher fields = BOOKMARK.matcher(offset.metadata());
    return fields.matches() && fields.group(3).equals(subject(offset, topic, consumer))
        ? new PartitionProgress(
            Long.parseLong(fields.group(1)), offset.offset(), Long.parseLong(fields.group(2)))
        : null;
  }

  /** Adds the bookmark to an offset, unless the application commits metadata of its own. */
  OffsetAndMetadata bookmark(OffsetAndMetadata offset, String topic, String consumer) {
    if (!offset.metadata().isEmpty() && !BOOKMARK.matcher(offset.metadata()).matches()) {
      return offset;
    }
    long lowest = Math.min(floor, offset.offset());
    // The next owner cannot read an unconfirmed record below the floor again. A checkpoint at the
    // floor makes it stop, unless the row has got there by then.
    long required = applied.headMap(lowest).isEmpty() ? checkpoint : Math.max(checkpoint, lowest);
    return new OffsetAndMetadata(
        offset.offset(),
        offset.leaderEpoch(),
        "idempotent checkpoint="
            + Math.min(required, offset.offset())
            + " floor="
            + lowest
            + " "
            + subject(offset, topic, consumer));
  }

  private static String subject(OffsetAndMetadata offset, String topic, String consumer) {
    return "offset=" + offset.offset() + " topic=" + topic + " consumer=" + consumer;
  }

  /** Whether the database has yet to confirm something. */
  boolean isUnconfirmed() {
    return finished != checkpoint || !applied.isEmpty();
  }

  /**
   * Whether the row must be written before the offset is committed. The next owner could otherwise
   * neither confirm the finished records nor read them again, or would take a seek for a restore.
   */
  boolean isUrgent() {
    return finished < checkpoint || Math.min(floor, finished) > checkpoint;
  }

  /** Notes that the row has the finished offset, and that the inbox has all applied IDs. */
  void confirm() {
    if (finished < checkpoint) {
      floor = Math.min(floor, finished);
    }
    checkpoint = finished;
    applied.headMap(finished).clear();
  }

  /** Notes that a poll gives the listener records from this offset on. */
  void polled(long offset) {
    if (rewind != Rewind.NONE) {
      rewind = Rewind.READING;
      resumeAt = offset;
    }
  }

  void delivered(long offset) {
    if (rewind == Rewind.READING) {
      resumeAt = Math.max(resumeAt, offset + 1);
    }
  }

  /** Notes an offset that the container commits, which can be from before a rewind. */
  void committed(long offset) {
    finished = rewind == Rewind.NONE ? offset : Math.min(offset, resumeAt);
    if (rewind == Rewind.READING) {
      rewind = Rewind.NONE;
    }
  }

  /** Notes that the records from this offset on are read again, as far as Kafka has them. */
  void rewind(long offset, long oldest) {
    rewind = Rewind.PENDING;
    resumeAt = Math.max(offset, oldest);
    checkpoint = Math.min(checkpoint, offset);
    finished = offset;
    applied.clear();
  }
}
