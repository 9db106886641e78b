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

  /** Runs between the insert and the handler, unless all records are duplicates. */
  @FunctionalInterface
  interface BeforeHandler {
    BeforeHandler NOTHING = newRecords -> {};

    /** Throws {@link Stopped} to roll back before the handler is called for these many records. */
    void run(int newRecords) throws SQLException;
  }

  /**
   * Records and applies the messages in the open transaction, and returns the number of new
   * messages.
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
      if (!handled
          .isEmpty()) { // The handler has run, so this counts as its failure: it may have swallowed
        // an SQL error or lost the connection.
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
   * Returns the IDs to record in the inbox. A record that an operator has replayed for this
   * consumer has a derived inbox ID, so that it is applied once more. For such a record, the
   * event's own ID is recorded too, because the original record may never have arrived.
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
   * Omits the records that an earlier release has recorded in the inbox under a truncated ID. Such
   * releases dropped digits of some IDs when they parsed them as UUIDs.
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
   * Returns the first record that has each of the given IDs, so that a message that occurs twice in
   * the list is handled once.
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
   * Fetches the stored payloads of these records. It runs after the inbox insert, so that nothing
   * is fetched for a duplicate, whose payload may have expired from the payload store.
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
