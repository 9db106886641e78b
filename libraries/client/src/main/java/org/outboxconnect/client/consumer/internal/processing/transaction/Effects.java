package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.AbortedTransactionException;
import org.outboxconnect.client.EndedTransactionException;
import org.outboxconnect.client.InboxRecords;
import org.outboxconnect.client.UnreadablePayloadException;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.client.internal.ReplayCopies;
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
   * @param finished the records that are applied or duplicates, each with the entry under which the
   *     inbox has it. The last records are missing if the {@link CallLimit} has ended the calls
   *     early
   */
  public record Result(int calls, List<Received.WithMessage> finished, Duration handlerTime) {}

  /**
   * Inserts the message IDs into the inbox and calls the handler for the new messages, both in the
   * open transaction. If the calls end early, the transaction keeps no ID of a remaining record.
   *
   * @throws Regroup.OutOfTime if the calls have ended early, and the transaction must roll back
   * @throws Regroup.Mixed if the follow-up events of only some new records must be dropped
   */
  Result apply(
      Connection connection, List<Received.WithMessage> records, BeforeHandler beforeHandler)
      throws SQLException, HandlerFailure {
    if (records.isEmpty()) {
      return new Result(0, List.of(), Duration.ZERO);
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
    }
  }

  /**
   * What the inbox has done with one record.
   *
   * @param record the record with the entry under which the inbox has it
   * @param recorded the results for the record's {@link Received.WithMessage#entries}
   */
  private record Stored(Received.WithMessage record, List<Recorded> recorded) {

    /** Whether the record is a replay of an event that the consumer has applied before. */
    boolean isRepeated() {
      return record.original() != null && !recorded.get(1).isNew();
    }
  }

  /** The state of one call of {@link Effects#apply}. */
  private final class Run {
    private final Connection connection;
    private final List<Received.WithMessage> records;
    private final BeforeHandler beforeHandler;
    private final List<Stored> stored = new ArrayList<>();
    private final List<Stored> fresh = new ArrayList<>();
    private CallLimit.Next next = CallLimit.Next.CALL;
    private Duration handlerTime = Duration.ZERO;
    private boolean hasBegunCalls;
    private int calls;

    Run(Connection connection, List<Received.WithMessage> records, BeforeHandler beforeHandler) {
      this.connection = connection;
      this.records = records;
      this.beforeHandler = beforeHandler;
    }

    Result apply() throws Exception {
      List<List<InboxEntry>> entries = records.stream().map(Received.WithMessage::entries).toList();
      InboxRecords.Handler<Exception> handling =
          (guarded, recorded) -> {
            sort(entries, recorded);
            if (!fresh.isEmpty()) {
              beforeHandler.run(recordsOf(fresh));
              stop.check();
              decideOnFollowUps();
              call(guarded);
            }
          };
      List<Recorded> recorded =
          new InboxRecords(settings.inbox())
              .apply(connection, entries.stream().flatMap(List::stream).toList(), handling);
      if (stored.isEmpty()) {
        sort(entries, recorded);
      }
      int finished = next == CallLimit.Next.CALL ? records.size() : endEarly();
      return new Result(calls, recordsOf(stored.subList(0, finished)), handlerTime);
    }

    /** Assigns the inbox's results to the records, and finds the new ones. */
    private void sort(List<List<InboxEntry>> entries, List<Recorded> recorded) throws SQLException {
      int from = 0;
      for (int i = 0; i < records.size(); i++) {
        List<Recorded> own = recorded.subList(from, from + entries.get(i).size());
        from += own.size();
        Stored each = new Stored(records.get(i).storedAs(own.get(0).entry()), own);
        stored.add(each);
        noteContent(each.record);
        if (own.get(0).isNew() && !wasAppliedEarlier(connection, each.record)) {
          fresh.add(each);
        }
      }
    }

    /** Drops the follow-ups of the whole transaction, because callbacks can write them too. */
    private void decideOnFollowUps() {
      int dropping = 0;
      for (Stored each : fresh) {
        if (each.isRepeated()
            && ReplayCopies.asksToDrop(settings.name(), each.record.message().headers())) {
          dropping++;
        }
      }
      if (dropping == fresh.size()) {
        FollowUps.startDropping();
      } else if (dropping > 0) {
        throw new Regroup.Mixed();
      }
    }

    private void call(Connection guarded) throws SQLException, HandlerFailure {
      hasBegunCalls = true;
      List<Received.WithMessage> resolved = withPayloads(guarded, recordsOf(fresh));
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
      int finished = stored.indexOf(fresh.get(calls));
      if (next == CallLimit.Next.ROLL_BACK) {
        throw new Regroup.OutOfTime(finished);
      }
      List<UUID> unused =
          stored.subList(finished, stored.size()).stream()
              .flatMap(each -> each.recorded.stream())
              .filter(Recorded::isNew)
              .flatMap(row -> row.entry().rowIds().stream())
              .toList();
      settings.inbox().remove(connection, unused);
      return finished;
    }
  }

  private static List<Received.WithMessage> recordsOf(List<Stored> stored) {
    return stored.stream().map(Stored::record).toList();
  }

  /** Warns if a duplicate has another value than the record that was applied. */
  private void noteContent(Received.WithMessage record) {
    ConsumerRecord<byte[], byte[]> raw = record.raw();
    if (record.entry().kind() != InboxEntry.Kind.UNIQUE && raw.value() != null) {
      CRC32C checksum = new CRC32C();
      checksum.update(raw.value());
      settings
          .contents()
          .note(
              record.inboxId(),
              (int) checksum.getValue(),
              raw.topic(),
              raw.partition(),
              raw.offset());
    }
  }

  /**
   * Whether an earlier release of this library has applied the record under a truncated ID.
   * Releases up to 0.7.0 dropped digits of some IDs when they parsed the IDs as UUIDs, and stored
   * the truncated IDs in the inbox. A record that such a release has applied therefore looks new
   * when its full ID is inserted.
   */
  private boolean wasAppliedEarlier(Connection connection, Received.WithMessage record)
      throws SQLException {
    UUID truncated = record.truncatedId();
    boolean isRecorded =
        truncated != null && TruncatedIds.isRecorded(settings.inbox(), connection, truncated);
    if (isRecorded) {
      TruncatedIds.warnOfSkip(record.position().toString());
    }
    return isRecorded;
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
