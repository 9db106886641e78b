package org.outboxconnect.client.consumer.internal.tables;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.KeyPolicy;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;

/**
 * Gives access to the table {@code inbox_parked}, which lists the unresolved dead letters. Each row
 * has the position of its record in the source topic, and the record's key.
 *
 * <p>The key matters with {@link KeyPolicy#WAIT}. With that policy, a record has to wait while an
 * earlier record with the same key is a dead letter. To find out whether a record has to wait, the
 * consumer looks up the <i>first dead letters</i> of the record's key. These are the key's rows
 * with the lowest offset, one for each partition in which the key has rows.
 */
public abstract class ParkedTable {

  final ConsumerRows rows;

  ParkedTable(ConsumerRows rows) {
    this.rows = rows;
  }

  /**
   * A row of the table. The lookup of a key's first dead letters reads only {@code position} and
   * {@code key}. In the rows from that lookup, and only in those, {@code reason} is null.
   */
  record Row(
      RecordPosition position,
      @Nullable String key,
      @Nullable UUID messageId,
      @Nullable String reason,
      @Nullable String error,
      int attempts) {}

  /**
   * Returns all rows in the offset ranges. For each record in {@code ofKeys}, the result also
   * contains the first dead letters of the record's key.
   */
  abstract List<Row> rows(List<Received> ofKeys, Map<TopicPartition, Range> ranges)
      throws SQLException;

  /**
   * Moves the rows of a deleted topic to negative offsets. A topic that is recreated with the same
   * name reuses the offsets, so the old rows would otherwise collide with the new topic's records.
   *
   * <p>{@code stale} is the position of a row that is known to belong to the deleted topic. This
   * method moves that row. It also moves each row of the same partition that has a higher offset,
   * or that was dead-lettered no later than the stale row.
   */
  abstract void move(RecordPosition stale) throws SQLException;

  /**
   * Finds out which of these records are already dead letters, and which of their keys have a dead
   * letter.
   *
   * <p>A row can have the same offset as one of the records, but a different key or message ID. The
   * topic must then have been deleted and recreated since the row was written. This method calls
   * {@link #move} to give the row a negative offset, and searches again.
   */
  public ParkedRecords find(List<Received> records, Map<TopicPartition, Range> ranges)
      throws SQLException {
    Map<RecordPosition, Received> byPosition = new HashMap<>();
    records.forEach(record -> byPosition.put(record.position(), record));
    ParkedRecords parked = new ParkedRecords(rows.policy());
    List<RecordPosition> stale = new ArrayList<>();
    for (Row row : rows(rows.policy() == KeyPolicy.PASS ? List.of() : records, ranges)) {
      Received record = byPosition.get(row.position);
      if (row.reason == null) {
        parked.addKey(row.position, row.key);
      } else if (record != null) {
        DeadLetterReason reason = DeadLetterReason.valueOf(row.reason.toUpperCase(Locale.ROOT));
        if (reason == DeadLetterReason.REUSED_ID && record instanceof Received.WithMessage reused) {
          record = reused.identifiedByKeyAndType();
        }
        if (Objects.equals(record.key(), row.key)
            && (Objects.equals(record.messageId(), row.messageId)
                || Objects.equals(record.formerMessageId(), row.messageId))) {
          parked.addRedelivered(
              // An unreadable record has no ID that could be compared with the row's, so the row
              // may belong to another record. In that case, take the dead letter's reason from the
              // record instead of the row.
              record instanceof Received.Unreadable
                  ? DeadLetter.untried(record)
                  : new DeadLetter(record, reason, row.error, row.attempts));
        } else {
          stale.add(row.position);
        }
      }
    }
    if (stale.isEmpty()) {
      return parked;
    }
    move(Collections.min(stale, Comparator.comparingLong(RecordPosition::offset)));
    return find(records, ranges);
  }

  /** Inserts a row for each dead letter that does not have one yet. */
  public abstract void insert(List<DeadLetter> letters) throws SQLException;

  /** Locks the record's row until the transaction ends, and returns the row's position. */
  public abstract Optional<RecordPosition> lock(Received record) throws SQLException;

  /**
   * Whether another dead letter with the record's key precedes the record's own row. {@code row} is
   * the position of that row.
   */
  public abstract boolean hasEarlier(Received record, RecordPosition row) throws SQLException;

  /** Deletes a row that {@link #lock} returned. */
  public abstract void delete(RecordPosition row) throws SQLException;

  /** Counts a failed redrive as another attempt of the row's record, and stores the error. */
  public abstract void fail(RecordPosition row, String error) throws SQLException;

  /** The number of this consumer's rows. */
  public abstract long count() throws SQLException;
}
