package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.AbortedTransactionException;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.InboxBatchHandler;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.client.internal.TruncatedIds;

/** Records messages in the inbox and calls the handler for the new ones. */
public record Effects(Settings settings, Settings.Handler handler, Stop stop) {

  /**
   * A callback that runs after the message IDs have been inserted into the inbox, and before the
   * handler is called. It does not run if all records are duplicates.
   */
  @FunctionalInterface
  public interface BeforeHandler {
    /** Does nothing before the handler. */
    BeforeHandler NOTHING = fresh -> {};

    /**
     * Receives the new records that the handler is about to get. An implementation can throw {@link
     * Stopped} to roll the transaction back before the handler is called.
     */
    void run(List<Received.WithMessage> fresh) throws SQLException;
  }

  /**
   * What {@link #apply} has done.
   *
   * @param calls how many records the handler was given
   * @param finished how many records, from the first, are applied or duplicates. It is less than
   *     their number if the {@link CallLimit} has ended the calls early
   */
  public record Result(int calls, int finished, Duration handlerTime) {}

  /**
   * Inserts the message IDs into the inbox and calls the handler for the new messages, both in the
   * open transaction. If the calls end early, the transaction keeps no ID of a remaining record.
   *
   * @throws Regroup.OutOfTime if the calls have ended early, and the transaction must roll back
   */
  Result apply(
      Connection connection, List<Received.WithMessage> records, BeforeHandler beforeHandler)
      throws SQLException, HandlerFailure {
    if (records.isEmpty()) {
      return new Result(0, 0, Duration.ZERO);
    }
    Run run = new Run(connection, records, beforeHandler);
    try {
      return run.apply();
    } catch (SQLException | AbortedTransactionException | EndedTransactionException e) {
      if (run.hasBegunCalls) {
        // The handler has already run, so the exception counts as a failure of the handler. The
        // handler may have swallowed an SQL error, or lost the connection.
        throw new HandlerFailure(e, connection);
      }
      throw e;
    } catch (HandlerFailure | RuntimeException e) {
      throw e;
    } catch (Exception impossible) {
      throw new IllegalStateException(impossible);
    } finally {
      run.releaseUnappliedIds();
    }
  }

  /** The state of one call of {@link Effects#apply}. */
  private final class Run {
    private final Connection connection;
    private final List<Received.WithMessage> records;
    private final BeforeHandler beforeHandler;
    private List<UUID> newIds = List.of();
    private List<Received.WithMessage> fresh = List.of();
    private CallLimit.Next next = CallLimit.Next.CALL;
    private Duration handlerTime = Duration.ZERO;
    private boolean hasBegunCalls;
    private int calls;
    private int applied;

    Run(Connection connection, List<Received.WithMessage> records, BeforeHandler beforeHandler) {
      this.connection = connection;
      this.records = records;
      this.beforeHandler = beforeHandler;
    }

    Result apply() throws Exception {
      List<UUID> ids = idsOf(records);
      InboxBatchHandler<Exception> handling =
          (guarded, inserted) -> {
            newIds = inserted;
            fresh =
                notAppliedEarlier(
                    connection, newIds.size() == ids.size() ? records : withIds(records, newIds));
            ReusedIdCheck.run(settings, connection, records, fresh);
            if (!fresh.isEmpty()) {
              beforeHandler.run(fresh);
              stop.check();
              call(guarded);
            }
          };
      settings.inbox().applyAll(connection, ids, handling);
      if (newIds.isEmpty()) {
        ReusedIdCheck.run(settings, connection, records, List.of());
      }
      int finished = next == CallLimit.Next.CALL ? records.size() : endEarly();
      applied = calls;
      return new Result(calls, finished, handlerTime);
    }

    private void call(Connection guarded) throws SQLException, HandlerFailure {
      hasBegunCalls = true;
      List<Received.WithMessage> resolved = withPayloads(guarded, fresh);
      ConsumedIds.set(resolved.stream().map(Received::raw).toList());
      CallLimit limit = new CallLimit(settings, stop, connection);
      int perCall = settings.handlesBatches() ? resolved.size() : 1;
      long start = System.nanoTime();
      while (calls < resolved.size() && next == CallLimit.Next.CALL) {
        handle(guarded, resolved.subList(calls, calls + perCall));
        calls += perCall;
        handlerTime = Duration.ofNanos(System.nanoTime() - start);
        if (calls < resolved.size()) {
          next = limit.after(handlerTime);
        }
      }
    }

    /** Removes the IDs of the remaining records, and returns the number of the other records. */
    private int endEarly() throws SQLException {
      int finished = records.indexOf(fresh.get(calls));
      if (next == CallLimit.Next.ROLL_BACK) {
        throw new Regroup.OutOfTime(finished);
      }
      Set<UUID> unused = new HashSet<>(newIds);
      idsOf(records.subList(0, finished)).forEach(unused::remove);
      settings.inbox().remove(connection, List.copyOf(unused));
      return finished;
    }

    void releaseUnappliedIds() {
      for (Received.WithMessage record : fresh.subList(applied, fresh.size())) {
        settings.owners().releaseNew(record);
      }
    }
  }

  /**
   * Returns the IDs to record in the inbox. An operator can <em>replay</em> a past event for this
   * consumer, which publishes the event again. The replayed record has an inbox ID that is derived
   * from the event's ID but differs from it, so that the event is applied once more.
   *
   * <p>For a replayed record, the result contains the event's own ID too. The inbox lacks that ID
   * if the original record has not arrived yet. Recording the ID makes the inbox recognize the
   * original record as a duplicate if it arrives after the replay. A reused event ID is never
   * included, because it belongs to another record.
   */
  private static List<UUID> idsOf(List<Received.WithMessage> records) {
    List<UUID> ids = new ArrayList<>(records.size());
    for (Received.WithMessage record : records) {
      ids.add(record.inboxId());
      if (record.idKind() != Received.IdKind.WITH_KEY_AND_TYPE
          && !record.inboxId().equals(record.message().id())) {
        ids.add(record.message().id());
      }
    }
    return ids;
  }

  /**
   * Omits the records that an earlier release of this library has already applied under a truncated
   * ID. Releases up to 0.7.0 dropped digits of some IDs when they parsed the IDs as UUIDs, and
   * stored the truncated IDs in the inbox. A record that such a release has applied therefore looks
   * new when its full ID is inserted.
   */
  private List<Received.WithMessage> notAppliedEarlier(
      Connection connection, List<Received.WithMessage> records) throws SQLException {
    List<Received.WithMessage> fresh = new ArrayList<>(records.size());
    for (Received.WithMessage record : records) {
      UUID truncated = record.truncatedId();
      if (truncated != null && TruncatedIds.isRecorded(settings.inbox(), connection, truncated)) {
        TruncatedIds.warnOfSkip(record.position().toString());
      } else {
        fresh.add(record);
      }
    }
    return fresh;
  }

  /**
   * Returns, for each of the given IDs, the first record with that ID. A message that occurs twice
   * in {@code records} is thus handled only once.
   */
  private static List<Received.WithMessage> withIds(
      List<Received.WithMessage> records, List<UUID> ids) {
    Set<UUID> left = new HashSet<>(ids);
    List<Received.WithMessage> first = new ArrayList<>(ids.size());
    for (Received.WithMessage record : records) {
      if (left.remove(record.inboxId())) {
        first.add(record);
        left.remove(record.message().id());
      }
    }
    return first;
  }

  /**
   * Returns the records with their full payloads. If the writer has put a payload into a payload
   * store such as S3, the record contains only a reference, and this method fetches the payload.
   *
   * <p>The payload of a duplicate may already have expired from the payload store. This method
   * therefore runs after the inbox insert has filtered out the duplicates.
   */
  private List<Received.WithMessage> withPayloads(
      Connection connection, List<Received.WithMessage> records) throws HandlerFailure {
    try {
      return records.stream().map(settings.payloads()::resolve).toList();
    } catch (UnreadablePayloadException e) {
      throw new HandlerFailure(e, connection);
    }
  }

  private void handle(Connection connection, List<Received.WithMessage> records)
      throws HandlerFailure {
    try {
      handler.handle(connection, records);
    } catch (Exception | StackOverflowError | LinkageError | AssertionError e) {
      throw new HandlerFailure(e, connection);
    }
  }
}
