package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The parked and held events that one installation (a schema in which the outbox migrations ran) has for the slot. Each event has a sequence number,
 * and the events of an aggregate leave in that order. An aggregate is known by its hash.
 */
public interface HeldStore {

  /**
   * A row of an outbox, with its values as strings.
   *
   * @param types the names of {@code ColumnType}
   */
  record Columns(List<String> names, List<String> types, List<@Nullable String> texts) {

    /** Whether the row is an event. That is false for a malformed message. */
    public boolean isEvent() {
      return names.contains("payload");
    }
  }

  /**
   * Why an event is held.
   *
   * @param rule what a parked event has violated, or why a queued one waits
   */
  record HoldReason(HeldState state, @Nullable String rule) {}

  /**
   * An event to store.
   *
   * @param table schema.table; null if the event names none
   * @param lsn 0 for a fallback row
   * @param commitMicros 0 if it is unknown
   */
  record NewRow(
      String id,
      @Nullable String table,
      long lsn,
      long commitMicros,
      long aggregate,
      String topic,
      HoldReason reason,
      Columns columns) {}

  /**
   * A stored event.
   *
   * @param columns null if the event is parked, or if its aggregate has an event on an earlier page of {@link HeldStore#page}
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

  /** A stored event that stays for another reason than before. */
  record Update(long sequence, String topic, HoldReason reason) {}

  /**
   * The state of the held events after the operators' last change.
   *
   * @param count a number that rises whenever an operator retries or discards an event
   * @param parkedTopics the topics that have refused two events in a short time
   */
  record OperatorChanges(long count, List<String> missingTopics, List<String> parkedTopics) {}

  /**
   * An event that was parked after it had failed a task.
   *
   * @param attempts how often it has done that since an operator last retried it
   */
  record Failed(long sequence, long aggregate, String reason, int attempts) {}

  /**
   * Whether the schema supports {@link #failed} and {@link #parked}. Without them, only an operator
   * retries an event.
   */
  boolean canRetry();

  /** Returns all events that were parked after they had failed a task. */
  List<Failed> failed() throws SQLException;

  /**
   * A parked event with its columns, unless it is gone or an earlier one of its aggregate waits. It
   * is also empty while the table is locked, which postpones an automatic retry.
   */
  Optional<Row> parked(long sequence) throws SQLException;

  /** Passes on each aggregate that has rows. */
  void forEachAggregate(LongConsumer action) throws SQLException;

  /** Returns those of the given aggregates that have held events. */
  List<Long> heldAmong(long[] aggregates) throws SQLException;

  /**
   * Identifies an event that an operator has discarded or corrected, so that the relay recognizes the original if the slot delivers it again.
   *
   * @param fallbackOf the event's table if it was a fallback row, and otherwise null. The LSN of
   *     such a row is unknown, so {@code lsn} is only an upper bound
   */
  record Discard(long lsn, UUID id, @Nullable String fallbackOf) {

    /** Whether it concerns the change with this ID at an LSN. A message has no table. */
    public boolean covers(long changeLsn, @Nullable String table) {
      return fallbackOf == null ? changeLsn == lsn : fallbackOf.equals(table) && changeLsn < lsn;
    }
  }

  /** The discards of these events. An older schema remembers none. */
  List<Discard> discards(List<UUID> ids) throws SQLException;

  /**
   * The sequence numbers in this inclusive range whose events have failed a task, and which an
   * operator has released since. An older schema remembers none.
   */
  List<Long> retried(long firstSequence, long lastSequence) throws SQLException;

  /**
   * Returns the operators' changes. The result is empty if the count is still the known one, or
   * while the table is locked. With a negative count it waits for the lock, because the caller does
   * not know yet which topics are held.
   */
  Optional<OperatorChanges> operatorChanges(long knownCount) throws SQLException;

  /**
   * Appends events in one durable transaction, and returns the sequence number of the first. An
   * event that is already stored moves to the end instead. It keeps its number if it is a fallback
   * row, or if the relay has stored a fallback row of its aggregate behind it before it last reconnected. A discarded
   * event is not stored again.
   */
  long append(List<NewRow> rows) throws SQLException;

  /** The highest sequence number that was ever given out. Only a restore lowers it. */
  long lastSequence() throws SQLException;

  /** The next rows after a sequence number. */
  List<Row> page(long afterSequence) throws SQLException;

  void update(List<Update> updates) throws SQLException;

  /**
   * Parks an event that has failed the task. The second such event of a topic also holds that
   * topic.
   */
  void parkRefused(long sequence, String topic, String cause) throws SQLException;

  /** Deletes acknowledged events, and marks their retained rows as published. */
  void delete(List<Long> sequences) throws SQLException;
}
