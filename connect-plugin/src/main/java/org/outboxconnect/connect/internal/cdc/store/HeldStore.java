package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.RowKey;

/**
 * Gives access to the table {@code outbox_held} of one installation, which is a schema in which the
 * outbox migrations ran. The table lists the rows that the CDC relay has read but cannot send yet.
 *
 * <p>In this interface, every event in that table is called <i>held</i>. A held event is
 * <i>parked</i> if it has itself failed, for example because it is too large. Other held events
 * wait, for example behind a parked event or for their topic.
 *
 * <p>The events of an aggregate are sent in the order of their positions. An aggregate is
 * identified by a hash of its type and ID.
 */
public interface HeldStore {

  /**
   * Why an event is held.
   *
   * @param rule the rule that a parked event has violated, or the reason why an event in the state
   *     {@link HeldState#QUEUED} waits
   */
  record HoldReason(HeldState state, @Nullable String rule) {}

  /** An event to list. */
  record NewRow(RowKey key, long aggregate, String topic, HoldReason reason) {}

  /**
   * A listed event.
   *
   * @param isFree false if the event is parked, or if its aggregate has a held event before the
   *     page
   * @param isRefused whether it has once caused a task to fail
   */
  record Entry(
      RowKey key,
      long aggregate,
      String topic,
      HeldState state,
      boolean isFree,
      boolean isRefused) {}

  /** The new reason for holding an event that still cannot be sent. */
  record Update(RowKey key, String topic, HoldReason reason) {}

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
   * @param isFirst whether its aggregate has no earlier held event
   */
  record Failed(RowKey key, long aggregate, String reason, int attempts, boolean isFirst) {}

  /** Returns all events that were parked because they had caused a task to fail. */
  List<Failed> failed() throws SQLException;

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

  /** Lists events of one outbox, unless they are listed. */
  void add(List<NewRow> rows) throws SQLException;

  /**
   * Returns the next events of one outbox, beginning with the first after the given one that is not
   * parked. The list is empty after the last outbox.
   */
  List<Entry> page(RowKey after) throws SQLException;

  void update(List<Update> updates) throws SQLException;

  /**
   * Parks an event that has caused the task to fail. If another event of the same topic was parked
   * for that reason within the last ten minutes, and is still parked, all events of the topic have
   * to wait. That rule does not apply if the given event is already parked, which means that an
   * automatic retry has failed.
   */
  void parkRefused(RowKey key, String topic, String cause) throws SQLException;

  /** Removes events of one outbox from the list, and settles their rows. */
  void delete(List<RowKey> keys) throws SQLException;
}
