package org.outboxconnect.client.consumer.internal.processing.serial;

import static org.outboxconnect.client.consumer.internal.processing.serial.Marks.ends;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.Begun;
import org.outboxconnect.client.consumer.internal.processing.Processor;
import org.outboxconnect.client.consumer.internal.processing.RecordProcessor;
import org.outboxconnect.client.consumer.internal.processing.RecordProcessor.Counting;
import org.outboxconnect.client.consumer.internal.processing.RequestedRetries;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.consumer.internal.processing.retry.Pauses;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;
import org.outboxconnect.client.consumer.internal.processing.transaction.RecordTransactions;
import org.outboxconnect.client.consumer.internal.processing.transaction.RecordTransactions.Applied;
import org.outboxconnect.client.consumer.internal.processing.transaction.Regroup;
import org.outboxconnect.client.consumer.internal.processing.transaction.Shared;
import org.outboxconnect.client.consumer.internal.processing.transaction.TransactionSize;

/**
 * Processes the records of a poll together, or individually after a failure. Before the handler
 * runs, the records are marked as <em>in flight</em> in {@code inbox_progress}. A mark that is
 * still there at the next start shows which records were being processed during a crash; see {@link
 * Recovery}.
 *
 * <p>If a record fails and has to wait for a retry, the record is <em>postponed</em>: its partition
 * is paused, while the other partitions continue. After the pause, the record is polled again as
 * part of a later batch.
 *
 * <p>This class begins a batch while the thread that polls Kafka is still committing the previous
 * batch's offsets. When that commit has ended, the polling thread <em>releases</em> the new batch.
 * The application's handler must not run before the release. Suppose that the handler crashed the
 * process before the offsets were committed. The consumer would restart with the previous batch,
 * and would overwrite the marks that show which records caused the crash.
 */
public final class BatchProcessor implements Processor {

  /**
   * How long a database transaction may stay idle while it waits for the polling thread to commit
   * the previous batch's offsets to Kafka.
   */
  private static final Duration MAX_IDLE_IN_TRANSACTION = Duration.ofMillis(500);

  private final Settings settings;
  private final ConsumerDatabase database;
  private final DeadLetterTopic topic;
  private final Stop stop;
  private final Pauses pauses;
  private final Marks marks;
  private final RecordTransactions transactions;
  private final RecordProcessor processor;
  private final TransactionSize size = new TransactionSize();
  private final RequestedRetries retries;
  private Recovery recovery = Recovery.NONE;

  /** Creates the processor. The database is the one of the worker's thread. */
  public BatchProcessor(
      Shared shared, ConsumerDatabase database, DeadLetterTopic topic, Stop stop) {
    this.settings = shared.settings();
    this.pauses = shared.pauses();
    this.marks = new Marks(database, pauses);
    this.database = database;
    this.topic = topic;
    this.stop = stop;
    this.transactions = new RecordTransactions(shared, database, stop);
    this.processor = new RecordProcessor(shared, database, transactions, topic, stop);
    this.retries = new RequestedRetries(settings, database, stop);
  }

  @Override
  public void process(Batch batch) {
    batch.finishedEarlierBatches();
    List<Received> records = batch.records().stream().map(settings.reader()::read).toList();
    Begun begun =
        database.query(
            tables -> Begun.begin(settings, tables, batch, batch.checkedRanges(), records));
    if (!records.isEmpty()) {
      processRecords(begun);
    }
    if (begun.anyParked() && retries.isDue()) {
      batch.awaitRelease();
      retries.run(batch.assigned());
    }
  }

  @Override
  public Duration pauseOf(TopicPartition partition) {
    return pauses.remaining(partition);
  }

  private void processRecords(Begun begun) {
    List<Received> resumed =
        pauses.isEmpty()
            ? List.of()
            : byPartition(begun.records()).stream()
                .map(own -> own.get(0))
                .filter(first -> pauses.resume(first) && !begun.parked().contains(first))
                .toList();
    recovery = new Recovery(begun.previous(), begun.records(), ends(resumed).keySet());
    List<Received> records = retry(begun, resumed);
    if (records.isEmpty()) {
      return;
    }
    if (begun.hasDeadLetters()) {
      begun.batch().awaitRelease();
      Set<TopicPartition> active = ends(records).keySet();
      // Kafka can redeliver a record that was dead-lettered earlier. Send such a record to the
      // dead-letter topic again, because its row in inbox_parked does not prove that the topic has
      // the record.
      topic.send(
          begun.parked().redelivered().stream()
              .filter(letter -> active.contains(letter.record().partition()))
              .toList(),
          stop);
    }
    if (!recovery.isNeeded()) {
      processAsUsual(begun, records);
      return;
    }
    for (List<Received> run : recovery.runs(records)) {
      List<Received> left = remaining(begun, run);
      if (recovery.isSuspect(run.get(0))) {
        processIndividually(begun, left, Counting.BEFORE_ATTEMPT);
      } else if (!left.isEmpty() && recovery.wasFinished(run.get(0))) {
        skipDuplicates(begun, left);
      } else if (!left.isEmpty()) {
        processAsUsual(begun, left);
      }
    }
  }

  /**
   * Processes records that precede the mark of a crash. They can be new although their offsets were
   * finished, for example in a truncated log. No mark would show that one of them has ended the
   * process, so each attempt is then counted first.
   */
  private void skipDuplicates(Begun begun, List<Received> records) {
    try {
      processTogether(begun, records);
    } catch (Regroup notOnlyDuplicates) {
      processIndividually(begun, remaining(begun, records), Counting.BEFORE_ATTEMPT);
    }
  }

  private void processAsUsual(Begun begun, List<Received> records) {
    if (settings.transactionPer() == TransactionPer.RECORD) {
      processIndividually(begun, records, Counting.ON_FAILURE);
    } else if (settings.sizesTransactions()) {
      processInParts(begun, records);
    } else {
      processGroup(begun, records);
    }
  }

  /**
   * Applies the records in transactions of about 100 ms. After a conflict with another transaction,
   * such as a deadlock, it applies the rest individually, because transactions with one record hold
   * the fewest locks.
   */
  private void processInParts(Begun begun, List<Received> records) {
    for (List<Received> rest = records; !rest.isEmpty(); rest = remaining(begun, rest)) {
      try {
        processGroup(begun, rest.subList(0, Math.min(size.records(), rest.size())));
      } catch (Regroup.TooLarge tooLarge) {
        // The transaction had too many records and was rolled back. The next iteration tries again
        // with fewer.
      } catch (Regroup.OutOfTime outOfTime) {
        size.limitTo(outOfTime.finishedRecords);
      } catch (Regroup.Conflicted conflicted) {
        processSeparated(begun, remaining(begun, rest));
        return;
      }
    }
  }

  /**
   * Returns the records that still have to be applied or dead-lettered. It leaves out the records
   * of partitions that are paused until a retry.
   */
  private List<Received> remaining(Begun begun, List<Received> records) {
    return records.stream()
        .filter(record -> !begun.batch().isSettled(record) && !pauses.has(record.partition()))
        .toList();
  }

  /**
   * Applies the records together, unless the payloads that must be fetched from external storage,
   * such as S3, are too large to be in memory at the same time. In that case it applies them
   * individually.
   */
  private void processGroup(Begun begun, List<Received> records) {
    if (settings.payloads().fitTogether(records)) {
      processTogether(begun, records);
    } else {
      processSeparated(begun, records);
    }
  }

  /**
   * Retries the postponed records in {@code resumed}, whose pauses have ended, and returns the
   * batch's other records. If a retried record is postponed again, the result omits all records of
   * its partition.
   */
  private List<Received> retry(Begun begun, List<Received> resumed) {
    List<Received> rest = new ArrayList<>(begun.records());
    for (Received record : resumed) {
      if (processOne(begun, record, Counting.BEFORE_ATTEMPT)) {
        rest.remove(record);
        marks.cancel(Set.of(record.partition()));
      } else {
        rest.removeIf(later -> later.partition().equals(record.partition()));
      }
    }
    return rest;
  }

  private static Collection<List<Received>> byPartition(List<Received> records) {
    return records.stream()
        .collect(
            Collectors.groupingBy(Received::partition, LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  /** Returns the records that precede {@code first}, or all of them if that is null. */
  private static <T extends Received> List<T> before(@Nullable Received first, List<T> records) {
    return first == null ? records : records.subList(0, records.indexOf(first));
  }

  /**
   * Processes each record in its own transaction, although the records were meant to share one. If
   * the consumer is stopped, or fails with an {@link InboxConsumerException}, this method removes
   * the in-flight marks, so that the interruption does not look like a crash.
   */
  private void processSeparated(Begun begun, List<Received> records) {
    try {
      processIndividually(begun, records, Counting.ON_FAILURE);
    } catch (Stopped | InboxConsumerException notACrash) {
      marks.cancel(begun.batch().ranges().keySet());
      throw notACrash;
    }
  }

  /**
   * Applies the records in one transaction. If the handler fails in a transaction with records of
   * several partitions, this method tries again with one transaction for each partition. Only a
   * partition whose own transaction fails is then processed record by record.
   */
  private void processTogether(Begun begun, List<Received> records) {
    List<Received.WithMessage> selected = processor.select(records, begun.parked());
    Map<TopicPartition, Long> ends = ends(records);
    try {
      marks.narrowTo(recovery.toMark(records));
      Applied applied =
          applyWhenReleased(
              begun.batch(),
              selected,
              (tables, left) ->
                  Marks.finish(begun.batch(), recovery, ends(before(left, records))).on(tables));
      size.committed(
          before(applied.firstLeft(), selected).size(), applied.calls(), applied.handlerTime());
      begun.batch().finished(ends(before(applied.firstLeft(), records)));
      if (applied.firstLeft() != null) {
        // Unless a stop has ended the transaction, processInParts continues with the rest.
        stop.check();
      }
    } catch (Regroup.Mixed mixed) {
      processSeparated(begun, remaining(begun, records));
    } catch (Regroup regroup) {
      // The caller retries the records in smaller groups, so they keep their in-flight marks.
      throw regroup;
    } catch (Stopped | InboxConsumerException notACrash) {
      marks.cancel(begun.batch().ranges().keySet());
      throw notACrash;
    } catch (HandlerFailure failure) {
      if (selected.size() == 1
          && failure.isAttempt()
          && !processor.mustWait(selected.get(0), failure)) {
        settle(begun, selected.get(0), failure, Counting.BEFORE_ATTEMPT, ends);
      } else if (ends.size() > 1 && selected.size() > 1) {
        byPartition(records).forEach(own -> processTogether(begun, own));
      } else {
        processIndividually(begun, records, Counting.BEFORE_ATTEMPT);
      }
    }
  }

  /**
   * Applies the records in one transaction. This method inserts the message IDs into the inbox at
   * once, and then waits for {@link Batch#release} before it calls the handler. If the release
   * takes longer than {@link #MAX_IDLE_IN_TRANSACTION}, the method rolls the transaction back,
   * waits outside a transaction and starts again.
   */
  private Applied applyWhenReleased(
      Batch batch, List<Received.WithMessage> records, RecordTransactions.Finish finish)
      throws HandlerFailure {
    RecordTransactions.Guard beforeHandler =
        (connection, newRecords) -> {
          if (newRecords > 0 && recovery.wasFinished(records.get(0))) {
            throw new Regroup.TooLarge();
          }
          if (settings.sizesTransactions() && !size.allows(records.size(), newRecords)) {
            throw new Regroup.TooLarge();
          }
          if (!batch.awaitRelease(MAX_IDLE_IN_TRANSACTION)) {
            throw new NotReleased();
          }
        };
    try {
      stop.check();
      return transactions.apply(records, beforeHandler, finish);
    } catch (NotReleased e) {
      batch.awaitRelease();
      return applyWhenReleased(batch, records, finish);
    }
  }

  private void processIndividually(Begun begun, List<Received> records, Counting counting) {
    Set<TopicPartition> postponed = new HashSet<>();
    for (Received record : records) {
      if (!postponed.contains(record.partition()) && !processOne(begun, record, counting)) {
        postponed.add(record.partition());
      }
    }
  }

  /**
   * Applies or dead-letters one record. Returns false if the record is postponed instead, which
   * means that its partition is paused until a later attempt.
   */
  private boolean processOne(Begun begun, Received record, Counting counting) {
    begun.batch().awaitRelease();
    stop.check();
    marks.narrowTo(recovery.toMark(List.of(record)));
    // If this record was the only one in flight during a crash, it may have caused the crash. So
    // count the crash as a failed attempt of this record. Do not do so with TransactionPer.RECORD.
    // In that mode, the records of a batch commit one by one, so it is normal for the batch's last
    // record to be the only one still marked as in flight.
    boolean crashedAlone =
        settings.transactionPer() == TransactionPer.BATCH
            && begun.previous().stream().anyMatch(row -> row.isOnly(record));
    return settle(
        begun,
        record,
        null,
        crashedAlone ? Counting.INCLUDING_LAST_CRASH : counting,
        ends(List.of(record)));
  }

  /**
   * Applies or dead-letters the record and advances the partitions' progress to the offsets in
   * {@code ends}. Returns false, without advancing, if the record is postponed.
   */
  private boolean settle(
      Begun begun,
      Received record,
      @Nullable HandlerFailure earlier,
      Counting counting,
      Map<TopicPartition, Long> ends) {
    begun.batch().awaitRelease();
    try {
      processor.process(
          record, earlier, counting, begun.parked(), Marks.finish(begun.batch(), recovery, ends));
    } catch (Pauses.Postponed postponed) {
      marks.cancel(ends.keySet());
      if (pauses.hasAttempts(record.partition())) {
        marks.narrowTo(List.of(record));
      }
      return false;
    }
    begun.batch().finished(ends);
    return true;
  }

  private static final class NotReleased extends Stopped {
    private static final long serialVersionUID = 1L;
  }
}
