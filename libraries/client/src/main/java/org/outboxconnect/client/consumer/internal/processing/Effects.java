package org.outboxconnect.client.consumer.internal.processing;

import java.sql.Connection;
import java.sql.SQLException;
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
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.internal.TruncatedIds;

/** Records messages in the inbox and calls the handler for the new ones. */
record Effects(Settings settings, Settings.Handler handler) {

  /**
   * A callback that runs after the message IDs have been inserted into the inbox, and before the
   * handler is called. It does not run if all records are duplicates.
   */
  @FunctionalInterface
  interface BeforeHandler {
    BeforeHandler NOTHING = newRecords -> {};

    /**
     * Receives the number of new records that the handler is about to get. An implementation can
     * throw {@link Stopped} to roll the transaction back before the handler is called.
     */
    void run(int newRecords) throws SQLException;
  }

  /**
   * Inserts the message IDs into the inbox and calls the handler for the new messages, both in the
   * open transaction. Returns the number of new messages.
   */
  int apply(Connection connection, List<Received.WithMessage> records, BeforeHandler beforeHandler)
      throws SQLException, HandlerFailure {
    if (records.isEmpty()) {
      return 0;
    }
    List<UUID> ids = idsOf(records);
    List<Received.WithMessage> handled = new ArrayList<>();
    InboxBatchHandler<Exception> handling =
        (guarded, newIds) -> {
          List<Received.WithMessage> fresh =
              notAppliedEarlier(
                  connection, newIds.size() == ids.size() ? records : withIds(records, newIds));
          if (!fresh.isEmpty()) {
            beforeHandler.run(fresh.size());
            handled.addAll(fresh);
            handle(guarded, withPayloads(guarded, fresh));
          }
        };
    try {
      settings.inbox().applyAll(connection, ids, handling);
      return handled.size();
    } catch (SQLException | AbortedTransactionException | EndedTransactionException e) {
      if (!handled.isEmpty()) {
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
   * Returns the IDs to record in the inbox. An operator can <em>replay</em> a past event for this
   * consumer, which publishes the event again. The replayed record has an inbox ID that is derived
   * from the event's ID but differs from it, so that the event is applied once more.
   *
   * <p>For a replayed record, the result contains the event's own ID too. The inbox lacks that ID
   * if the original record has not arrived yet. Recording the ID makes the inbox recognize the
   * original record as a duplicate if it arrives after the replay.
   */
  private static List<UUID> idsOf(List<Received.WithMessage> records) {
    List<UUID> ids = new ArrayList<>(records.size());
    for (Received.WithMessage record : records) {
      ids.add(record.inboxId());
      if (!record.inboxId().equals(record.message().id())) {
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
