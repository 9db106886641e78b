package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the table {@code outbox_held} of one installation, which is a schema in which the
 * outbox migrations ran. The table stores the events that the CDC relay has read but cannot send
 * yet.
 *
 * <p>In this interface, every event in that table is called <i>held</i>. A held event is
 * <i>parked</i> if it has itself failed, for example because it is too large. Other held events
 * wait, for example behind a parked event or for their topic.
 *
 * <p>Each stored event has a sequence number, and the events of an aggregate are sent in the order
 * of these numbers. An aggregate is identified by a hash of its type and ID. The relay reads the
 * stored events in batches, which are called pages.
 */
public interface HeldStore {

  /**
   * A row of an outbox, with its values as strings.
   *
   * @param types the type of each column, as the name of a {@code ColumnType} constant
   */
  record Columns(List<String> names, List<String> types, List<@Nullable String> texts) {

    /**
     * Whether the row is an event. That is false for a malformed logical decoding message, which an
     * earlier release has stored with only its prefix and content.
     */
    public boolean isEvent() {
      return names.contains("payload");
    }
  }

  /**
   * Why an event is held.
   *
   * @param rule the rule that a parked event has violated, or the reason why an event in the state
   *     {@link HeldState#QUEUED} waits
   */
  record HoldReason(HeldState state, @Nullable String rule) {}

  /**
   * An event to store.
   *
   * @param table the event's outbox as {@code schema.table}
   * @param lsn the LSN of the event, or 0 if it was read from the table
   * @param rowPosition the position of the event's row; null if it is unknown
   * @param commitMicros the commit time of the event's transaction, or 0 if that time is unknown
   */
  record NewRow(
      String id,
      String table,
      long lsn,
      @Nullable Long rowPosition,
      long commitMicros,
      long aggregate,
      String topic,
      HoldReason reason,
      Columns columns) {}

  /**
   * A stored event.
   *
   * @param columns the event's content, or null if the event must not be sent yet. An event must
   *     not be sent if it is parked, or if the table still has an event of the same aggregate that
   *     precedes the current page (see {@link HeldStore#page})
   */
  record Row(
      long sequence,
      boolean isLast,
      long aggregate,
      String topic,
      HeldState state,
      String schema,
      String table,
      @Nullable Columns columns) {}

  /** The new reason for holding a stored event that still cannot be sent. */
  record Update(long sequence, String topic, HoldReason reason) {}

  /**
   * A counter of the operators' changes to held events, together with the topics whose events have
   * to wait.
   *
   * @param count a number that rises whenever an operator retries or discards an event
   * @param parkedTopics the topics whose events all wait for an operator. A topic gets into this
   *     list if two of its events cause a task to fail within a short time (see {@link
   *     HeldStore#parkRefused})
   */
  record OperatorChanges(long count, List<String> missingTopics, List<String> parkedTopics) {}

  /**
   * An event that was parked because it had caused a task to fail.
   *
   * @param attempts how often the event has caused a task to fail since an operator last retried it
   */
  record Failed(long sequence, long aggregate, String reason, int attempts) {}

  /** Returns all events that were parked because they had caused a task to fail. */
  List<Failed> failed() throws SQLException;

  /**
   * Returns a parked event with its columns, so that the relay can retry it automatically. The
   * result is empty if the event is gone, or if an earlier event of its aggregate is still waiting.
   * It is also empty while the table is locked, and the retry is then postponed.
   */
  Optional<Row> parked(long sequence) throws SQLException;

  /**
   * Returns the next hashes above a given one, of the aggregates that have held events. They are in
   * ascending order, and the list is empty after the last.
   *
   * @param after null for the first page
   */
  List<Long> aggregatesAfter(@Nullable Long after) throws SQLException;

  /** Returns those of the given aggregates that have held events. */
  List<Long> heldAmong(long[] aggregates) throws SQLException;

  /**
   * Identifies an event that an operator has discarded, or whose content an operator has corrected.
   * The slot can deliver the original event again, and the relay must then recognize and skip it.
   *
   * @param tableOf the event's table if it was read from there, and otherwise null. The LSN of such
   *     a row is unknown, so {@code lsn} is only an upper bound
   */
  record Discard(long lsn, UUID id, @Nullable String tableOf) {

    /**
     * Whether a change from the slot is the original of the discarded or corrected event. Call this
     * method only for a change that has the same event ID, and pass the LSN and the table of that
     * change.
     */
    public boolean covers(long changeLsn, String table) {
      return tableOf == null ? changeLsn == lsn : tableOf.equals(table) && changeLsn < lsn;
    }
  }

  /**
   * Returns a {@link Discard} for each event with one of these IDs that an operator has discarded
   * or corrected.
   */
  List<Discard> discards(List<UUID> ids) throws SQLException;

  /**
   * The sequence numbers in this inclusive range whose events have caused a task to fail, and have
   * since been released for a retry by an operator.
   */
  List<Long> retried(long firstSequence, long lastSequence) throws SQLException;

  /**
   * Returns the current {@link OperatorChanges} if an operator has retried or discarded an event
   * since the caller's last call. {@code knownCount} is the {@link OperatorChanges#count} that the
   * caller last read. The result is empty if the count is unchanged.
   *
   * <p>The result is normally also empty while the table is locked. The exception is a negative
   * {@code knownCount}, which means that the caller does not know yet for which topics the events
   * have to wait. The caller cannot continue without that knowledge, so this method then waits for
   * the lock.
   */
  Optional<OperatorChanges> operatorChanges(long knownCount) throws SQLException;

  /**
   * Appends events in one durable transaction, and returns the sequence number of the first. An
   * event that an operator has discarded is not stored again.
   *
   * <p>An event that is already stored is not stored twice, but gets a new sequence number at the
   * end. Suppose that event A is still in flight to Kafka when the relay stores the later event B.
   * The relay then restarts, and the slot delivers A and B again. If A has to be stored this time,
   * it gets a higher number than B. B must therefore move behind A, to restore the order.
   */
  long append(List<NewRow> rows) throws SQLException;

  /**
   * Orders the events up to a baseline by their rows' positions, ahead of the later events of their
   * aggregates. No slot repeats such an event, so {@link #append} cannot restore its order.
   */
  void sort(Baseline baseline) throws SQLException;

  /**
   * The highest sequence number that was ever given out. Only a restore of the database lowers it.
   */
  long lastSequence() throws SQLException;

  /** Returns the next page of stored events, which begins after the given sequence number. */
  List<Row> page(long afterSequence) throws SQLException;

  void update(List<Update> updates) throws SQLException;

  /**
   * Parks an event that has caused the task to fail. If another event of the same topic was parked
   * for that reason within the last ten minutes, and is still parked, all events of the topic have
   * to wait. That rule does not apply if the given event is already parked, which means that an
   * automatic retry has failed.
   */
  void parkRefused(long sequence, String topic, String cause) throws SQLException;

  /**
   * Deletes the held events that Kafka has acknowledged. If such an event has a {@code RETAINED}
   * row in its outbox, this method marks that row as published.
   */
  void delete(List<Long> sequences) throws SQLException;
}
