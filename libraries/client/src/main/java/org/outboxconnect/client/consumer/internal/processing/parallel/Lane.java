package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Range;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Restored;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.RecordProcessor;
import org.outboxconnect.client.consumer.internal.processing.RecordProcessor.Counting;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Outcome;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.RecordTransactions;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables.Tables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;

/**
 * Holds the objects that one thread needs to run the tasks of a {@link KeyScheduler}. The scheduler
 * lets a consumer process the records of different keys in parallel. A lane runs one task at a
 * time, and each task processes one record.
 *
 * <p>A record runs in one of two ways. Either it runs <em>ahead</em>, while earlier records of its
 * partition may still be unfinished, or it runs in its <em>turn</em>, after all those records have
 * finished. The table {@code inbox_progress} stores the offset up to which each partition is
 * finished.
 *
 * <p>A restore of the database can undo the work of earlier records. To detect a restore, the lane
 * checks the checkpoint and the predecessors of a task:
 *
 * <ul>
 *   <li>The task's <em>checkpoint</em> is an offset that {@code inbox_progress} has already
 *       reached. The table must still be at or beyond that offset.
 *   <li>The task's <em>predecessors</em> are earlier records of the same key. The inbox must still
 *       have their rows.
 * </ul>
 *
 * <p>Other threads may use only {@link #stop}, {@link #database} and {@link #thread}.
 */
final class Lane {

  final Stop stop = new Stop();
  final ConsumerDatabase database;

  /** The thread that runs this lane's current task, or null if the lane is idle. */
  volatile @Nullable Thread thread;

  private final Shared shared;
  private final DeadLetterTopic topic;
  private final RecordTransactions transactions;
  private final RecordProcessor processor;
  private final InboxRows rows;
  private boolean hasCalledHandler;

  /** Creates a lane. All lanes share {@code topic}, the writer of the dead-letter topic. */
  Lane(Shared shared, DeadLetterTopic topic) {
    this.shared = shared;
    this.topic = topic;
    database = new ConsumerDatabase(shared, stop);
    transactions = new RecordTransactions(shared, database, stop);
    processor = new RecordProcessor(shared, database, transactions, topic, stop);
    rows = new InboxRows(shared.settings(), database);
  }

  /**
   * Applies a record while earlier records of its partition may be unfinished.
   *
   * @throws Restored if the inbox has lost the row of a predecessor, or {@code inbox_progress} is
   *     below the checkpoint
   */
  Outcome runAhead(Task<Pending> task, CallNotes notes) throws HandlerFailure {
    stop.check();
    return notes.around(database, () -> checkAndApply(task));
  }

  private Outcome checkAndApply(Task<Pending> task) throws HandlerFailure {
    if (shared.settings().context() != null) {
      // Check the checkpoint in a separate transaction, because the record's own transaction may
      // wrongly skip that check.
      //
      // In a multi-tenant application, the MessageContext can direct the record's transaction to a
      // tenant's database instead of the consumer's own database. Only the consumer's own database
      // has the consumer's row in inbox_progress. A transaction that does not find that row
      // therefore assumes that it is in a tenant's database, and skips the check. But a restore of
      // the consumer's own database can remove the row too. The transaction would then skip the
      // check, and the restore would go unnoticed.
      database.execute(tables -> requireCheckpoint(tables, task));
    }
    try {
      return apply(task, task.predecessors());
    } catch (Restored missing) {
      if (shared.settings().context() == null || hasCalledHandler) {
        throw missing;
      }
      // A predecessor's row may be missing only because it is in another tenant's database: the
      // same key can belong to several tenants. So look for each predecessor's row in the database
      // that the MessageContext selects for that predecessor.
      rows.requireInContexts(task.predecessors());
      return apply(task, List.of());
    }
  }

  private Outcome apply(Task<Pending> task, List<Pending> predecessors) throws HandlerFailure {
    hasCalledHandler = false;
    RecordTransactions.Applied applied =
        transactions.applyAhead(
            task.record().readable(),
            new PredecessorCheck(task.record().readable(), predecessors),
            tables -> {
              if (hasCalledHandler) {
                requireCheckpoint(tables, task);
              }
              if (task.mode() == Task.Mode.ALONE) {
                // Delete the attempt together with the effect, so that no crash can make an applied
                // record a dead letter.
                tables.attempts().delete(List.of(task.record().record));
              }
            });
    task.record().isOfTenant = !applied.isInOwnDatabase();
    if (applied.accepted().isEmpty()) {
      return Outcome.FILTERED;
    }
    // If another record has the same event ID, the row has this record's own ID.
    task.record().inboxId = applied.accepted().get(0).inboxId();
    return applied.calls() > 0 ? Outcome.APPLIED : Outcome.DUPLICATE;
  }

  private static void requireCheckpoint(Tables tables, Task<Pending> task) throws SQLException {
    if (!tables.progress().hasReached(task.partition(), task.checkpoint())) {
      throw new Restored();
    }
  }

  /** Checks in a record's transaction that the inbox still has the earlier records of its key. */
  private final class PredecessorCheck implements RecordTransactions.Guard {
    private final Received.WithMessage record;
    private final List<Pending> predecessors;

    PredecessorCheck(Received.WithMessage record, List<Pending> predecessors) {
      this.record = record;
      this.predecessors = predecessors;
    }

    /**
     * Checks that the inbox still has the row of each predecessor that has the same ID as this
     * record. The IDs are the same if this record is a duplicate of the predecessor, or if an
     * operator has published the predecessor's event again with {@code outboxctl replay}.
     *
     * <p>This check has to run before this record's own ID is inserted into the inbox. Suppose that
     * a restore has removed the predecessor's row. The insert would recreate that row, and a check
     * after the insert would find nothing missing.
     */
    @Override
    public void checkBeforeInsert(Connection connection) throws SQLException {
      List<UUID> own = record.entries().stream().flatMap(each -> each.rowIds().stream()).toList();
      rows.require(
          connection, predecessors.stream().filter(each -> own.contains(each.inboxId)).toList());
    }

    @Override
    public void check(Connection connection, int newRecords) throws SQLException {
      rows.require(connection, predecessors);
      // A stop may have been requested while this transaction waited for a connection or a lock.
      stop.check();
      hasCalledHandler = true;
    }
  }

  private ParkedRecords findParked(Task<Pending> task) {
    Received record = task.record().record;
    Range range = new Range(record.raw().offset(), record.raw().offset() + 1);
    return database.query(
        tables -> tables.parked().find(List.of(record), Map.of(task.partition(), range)));
  }

  /**
   * Runs a record's turn: applies or dead-letters the first unfinished record of a partition, and
   * advances {@code inbox_progress}. Returns whether the record is a dead letter.
   *
   * @throws Pauses.Postponed if the record has to wait for a service that is down, or for its next
   *     attempt
   */
  boolean runTurn(Task<Pending> task) {
    stop.check();
    Pending pending = task.record();
    Received record = pending.record;
    ParkedRecords parked = findParked(task);
    // If the record already is a dead letter, send it again. Its row in inbox_parked does not
    // prove that the dead-letter topic has the record.
    topic.send(parked.redelivered(), stop);
    HandlerFailure earlier = pending.failure;
    pending.failure = null;
    if (earlier != null
        && pending.hasStoredAttempts
        && !processor.mustWait(pending.readable(), earlier)) {
      // Count the call that has failed. Storing a failure counts it only if it is the first.
      database.execute(tables -> tables.attempts().start(record, 0));
    }
    processor.process(
        record,
        earlier,
        earlier != null || pending.hasStoredAttempts
            ? Counting.BEFORE_ATTEMPT
            : Counting.ON_FAILURE,
        parked,
        tables -> {
          if (task.isNoted()) {
            tables.attempts().calls().delete(List.of(record));
          }
          tables
              .progress()
              .finish(
                  Map.of(task.partition(), record.raw().offset() + 1), any -> task.checkpoint());
        });
    return parked.contains(record);
  }
}
