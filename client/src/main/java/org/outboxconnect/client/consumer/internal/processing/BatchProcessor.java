package org.outboxconnect.client.consumer.internal.processing;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.TransactionPer;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterTopic;
import org.outboxconnect.client.consumer.internal.processing.RecordProcessor.Counting;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.consumer.internal.tables.ProgressTable.Progress;
import org.outboxconnect.client.internal.InboxDefect;

/** Processes the records of a poll together, or individually after a failure or a crash. */
final class BatchProcessor {

  /** How long an open transaction waits for the offset commit of the previous batch. */
  private static final Duration MAX_IDLE_IN_TRANSACTION = Duration.ofMillis(500);

  private final Settings settings;
  private final Database database;
  private final DeadLetterTopic topic;
  private final Stop stop;
  private final ConsumerTables tables;
  private final RecordProcessor processor;
  private final RequestedRetries retries;

  BatchProcessor(
      Settings settings, Database database, DeadLetterTopic topic, Outages outages, Stop stop) {
    this.settings = settings;
    this.database = database;
    this.topic = topic;
    this.stop = stop;
    this.tables = new ConsumerTables(settings.name(), settings.schema(), settings.keyPolicy());
    this.processor = new RecordProcessor(settings, database, tables, topic, outages, stop);
    this.retries = new RequestedRetries(settings, database, tables, stop);
  }

  /** A batch's records, and what the tables held about them when it began. */
  private record Begun(
      Batch batch, List<Received> records, List<Progress> previous, ParkedRecords parked) {

    boolean hasDeadLetters() {
      return !parked.isEmpty() || records.stream().anyMatch(Received.Unreadable.class::isInstance);
    }
  }

  /**
   * Processes the batch and records its progress in it.
   *
   * @throws Stopped on request, or if the database has lost transactions
   * @throws InboxConsumerException if the consumer cannot continue
   */
  void process(Batch batch) {
    List<Received> records = batch.records().stream().map(settings.reader()::read).toList();
    Begun begun = database.query(connection -> begin(connection, batch, records));
    if (!records.isEmpty()) {
      processRecords(begun);
    }
    if (begun.previous.stream().anyMatch(Progress::anyParked)) {
      retries.runIfDue(batch);
    }
  }

  private void processRecords(Begun begun) {
    if (begun.hasDeadLetters()) {
      begun.batch.awaitRelease();
      topic.send(begun.parked.redelivered()); // a row does not prove that the topic has the record
    }
    if (begun.previous.stream().anyMatch(Progress::interrupted)) {
      processIndividually(begun, Counting.BEFORE_ATTEMPT);
    } else if (settings.transactionPer() == TransactionPer.RECORD) {
      processIndividually(begun, Counting.ON_FAILURE);
    } else if (settings.payloads().fitTogether(begun.records)) {
      processTogether(begun);
    } else {
      processLarge(begun);
    }
  }

  /** Keeps one stored payload in memory at a time. */
  private void processLarge(Begun begun) {
    try {
      processIndividually(begun, Counting.ON_FAILURE);
    } catch (Stopped | InboxConsumerException notACrash) {
      cancel(begun.batch);
      throw notACrash;
    }
  }

  private void cancel(Batch batch) {
    database.execute(
        connection -> tables.on(connection).progress().cancel(connection, batch.ranges().keySet()));
  }

  private Begun begin(Connection connection, Batch batch, List<Received> records)
      throws SQLException {
    List<Progress> previous =
        tables.on(connection).progress().begin(connection, batch.assignedRanges(), records);
    requireCheckpoints(connection, batch, previous);
    ParkedRecords parked =
        !records.isEmpty() && previous.stream().anyMatch(Progress::anyParked)
            ? tables.on(connection).parked().find(connection, records, batch.ranges())
            : new ParkedRecords(settings.keyPolicy());
    Begun begun = new Begun(batch, records, previous, parked);
    if (records.isEmpty() || begun.hasDeadLetters()) { // otherwise the first insert checks it
      Optional<InboxDefect> defect = InboxDefect.find(connection, settings.schema());
      if (defect.isPresent()) {
        throw new InboxConsumerException(
            "Inbox consumer [%s] cannot continue: %s"
                .formatted(settings.name(), defect.get().explanation()),
            null);
      }
    }
    return begun;
  }

  /** Rolls back and requests a rewind if the database is behind what it has committed. */
  private void requireCheckpoints(Connection connection, Batch batch, List<Progress> previous)
      throws SQLException {
    List<Progress> behind = new ArrayList<>();
    for (Progress row : previous) {
      Long mirrored = batch.mirroredCheckpoint(row.partition());
      // A mirror can rename a topic, and the database then has the checkpoint under the old name.
      if (row.unfinished().first() < batch.checkpoint(row.partition())
          && !(row.run() == null
              && mirrored != null
              && tables
                  .on(connection)
                  .progress()
                  .hasReachedUnderOtherName(connection, row.partition(), mirrored))) {
        behind.add(row);
      }
    }
    for (Progress row : behind) {
      if (row.run() == null && !settings.kafka().resetsToEarliest()) {
        throw new InboxConsumerException(
            ("Inbox consumer [%s] has committed offsets for %s, but inbox_progress has no row for it:"
                    + " the database was restored or replaced, and effects may be missing. [Hint: choose"
                    + " where to resume with kafka-consumer-groups --reset-offsets, or set"
                    + " auto.offset.reset=earliest]")
                .formatted(settings.name(), row.partition()),
            null);
      }
      batch.rewind(
          row.partition(),
          row.run() == null ? OptionalLong.empty() : OptionalLong.of(row.unfinished().first()));
    }
    if (!behind.isEmpty()) {
      throw new Stopped();
    }
  }

  private void processTogether(Begun begun) {
    Batch batch = begun.batch;
    List<Received.WithMessage> records = processor.select(begun.records, begun.parked);
    Database.Write finish = finish(batch, batch.ends());
    try {
      applyWhenReleased(batch, records, finish);
    } catch (Stopped | InboxConsumerException notACrash) {
      cancel(batch);
      throw notACrash;
    } catch (HandlerFailure failure) {
      if (records.size() != 1
          || failure.unreadable().isPresent()
          || processor.mustWait(records.get(0), failure)) {
        processIndividually(begun, Counting.BEFORE_ATTEMPT);
        return;
      }
      batch.awaitRelease();
      try {
        processor.process(records.get(0), failure, Counting.BEFORE_ATTEMPT, begun.parked, finish);
      } catch (Outages.Postponed postponed) {
        cancel(batch);
        return;
      }
    }
    batch.finished(batch.ends());
  }

  /**
   * Inserts the message IDs while the previous offsets are being committed; only the handler has to
   * wait for that. If the commit is slow, rolls back and waits outside the transaction.
   */
  private void applyWhenReleased(
      Batch batch, List<Received.WithMessage> records, Database.Write finish)
      throws HandlerFailure {
    Runnable beforeHandler =
        () -> {
          if (!batch.awaitRelease(MAX_IDLE_IN_TRANSACTION)) {
            throw new NotReleased();
          }
          stop.check();
        };
    try {
      stop.check();
      processor.apply(records, beforeHandler, finish);
    } catch (NotReleased e) {
      batch.awaitRelease();
      applyWhenReleased(batch, records, finish);
    }
  }

  private void processIndividually(Begun begun, Counting counting) {
    begun.batch.awaitRelease();
    Set<TopicPartition> postponed = new HashSet<>();
    for (Received record : begun.records) {
      stop.check();
      try {
        if (!postponed.contains(record.partition())) {
          processOne(begun, record, counting);
        }
      } catch (Outages.Postponed outage) {
        postponed.add(record.partition());
        database.execute(
            connection ->
                tables.on(connection).progress().cancel(connection, Set.of(record.partition())));
      }
    }
  }

  private void processOne(Begun begun, Received record, Counting counting) {
    // With a transaction per record, being the last one of a batch says nothing about a crash.
    boolean crashedAlone =
        settings.transactionPer() == TransactionPer.BATCH
            && begun.previous.stream().anyMatch(row -> row.isOnly(record));
    Map<TopicPartition, Long> end = Map.of(record.partition(), record.raw().offset() + 1);
    processor.process(
        record,
        null,
        crashedAlone ? Counting.INCLUDING_LAST_CRASH : counting,
        begun.parked,
        finish(begun.batch, end));
    begun.batch.finished(end);
  }

  private Database.Write finish(Batch batch, Map<TopicPartition, Long> ends) {
    return connection ->
        tables.on(connection).progress().finish(connection, ends, batch::checkpoint);
  }

  private static final class NotReleased extends Stopped {
    private static final long serialVersionUID = 1L;
  }
}
