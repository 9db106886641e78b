package org.outboxconnect.storeadmin.internal;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the replays of one outbox. A replay sends published events again. At most one replay is
 * unfinished at a time.
 *
 * <p>An operator requests a replay with a <i>command</i>. The command's <i>label</i> is a string
 * that describes the selected events. Two requests count as the same command if they have the same
 * label and are meant for the same consumer. Each replay that a command starts is a <i>run</i> of
 * that command.
 */
public interface Replays {

  /** Returns the unfinished replay, if there is one. */
  Optional<Run> running();

  /**
   * Returns the latest replay for which {@link #prepare} was given this label and this consumer.
   */
  Optional<Run> latest(String label, @Nullable String consumer);

  /**
   * Prepares a replay without starting it, and without changing anything in the store. The replay
   * covers the published events that match the selection at the time of this call.
   *
   * @param label the command's label, which describes the selection
   * @param again whether to send the events even if an earlier run of the same command has already
   *     sent them
   */
  Prepared prepare(
      OutboxAdmin.Selection selection, String label, @Nullable Target target, boolean again);

  /** Lists the events that a running replay has yet to send. */
  Rows unsent(Run run);

  /**
   * Returns the rate limit of a running replay in events per second, if {@link #recordRate} has
   * stored one. The value 0 means no limit.
   */
  default Optional<Integer> rate(Run run) {
    return Optional.empty();
  }

  /**
   * Records a replay's {@link #rate}, unless the installed version of the schema cannot store it.
   */
  default void recordRate(Run run, int rate) {}

  /**
   * Hands up to {@code limit} more events of the replay to the relay, and returns the replay's new
   * state.
   */
  Run advance(Run run, int limit);

  /** Ends a replay without sending the remaining events, and returns its last state. */
  Run cancel(Run run);

  /**
   * The one consumer that is to apply a replay's events again.
   *
   * @param followUps the value of the header {@code outboxReplayFollowUps}. It is null in a replay
   *     that a release before 0.11.0 has started
   */
  record Target(String consumer, @Nullable String followUps) {}

  /**
   * A stored event.
   *
   * @param position orders the events of one aggregate
   * @param payload can be null or incomplete, except for the explicit topic that it may hold
   */
  record Row(
      String id,
      long position,
      String aggregateType,
      String aggregateId,
      String eventType,
      @Nullable String headers,
      @Nullable String payload) {

    /** Reads a result whose columns are in the order of the components. */
    public static Row of(ResultSet row) throws SQLException {
      return new Row(
          row.getString(1),
          row.getLong(2),
          row.getString(3),
          row.getString(4),
          row.getString(5),
          row.getString(6),
          row.getString(7));
    }
  }

  /** Reads stored events in any order, without holding all of them in memory. */
  interface Rows {
    /** Calls the action for each event. The action must not use the store. */
    void forEach(Consumer<Row> action);
  }

  /**
   * A replay that has not started.
   *
   * @param events how many events the replay will send, by aggregate type
   * @param rows those events
   * @param discarded how many matching events the replay omits because an operator has discarded
   *     them. A discarded event is replayed only if it is selected by its ID, and never for one
   *     consumer
   * @param sent how many events an earlier, unrecorded run of the same command has already sent. A
   *     run is unrecorded if the store has no {@link Run} for it, which can happen if an earlier
   *     release of Outbox Connect started the run
   */
  record Prepared(
      Map<String, Long> events, Rows rows, long discarded, long sent, Supplier<Run> start) {}

  /**
   * A replay that has started.
   *
   * @param id the value of the header {@code outboxReplayId}
   * @param state {@code running}, {@code completed} or {@code cancelled}
   * @param selection the label that was passed to {@link Replays#prepare}
   * @param sent how many events the replay has sent so far. The final number is lower than {@code
   *     events} if some events were deleted before the replay reached them
   */
  record Run(
      String id,
      String state,
      @Nullable String selection,
      @Nullable String forConsumer,
      long events,
      long sent,
      Instant startedAt,
      @Nullable String followUps) {

    /** Returns the consumer that the replay is meant for, if any. */
    public @Nullable Target target() {
      return forConsumer == null ? null : new Target(forConsumer, followUps);
    }
  }
}
