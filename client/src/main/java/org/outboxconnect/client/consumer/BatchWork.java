package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.Effects.Alongside;
import org.outboxconnect.client.consumer.ProgressTable.Progress;
import org.outboxconnect.client.internal.Durability;
import org.outboxconnect.client.internal.InboxDefect;

/**
 * What is done with the records of a poll: together if that goes well, and one by one after a
 * failure or a crash. For one thread, the worker's.
 */
final class BatchWork {

  private final Settings settings;
  private final Database database;
  private final Effects effects;
  private final SettingAside settingAside;
  private final Attempts attempts;
  private final ProgressTable progress;
  private final ParkedTable parked;
  private final Stop stop;
  private final DeadLetterTopic topic;
  private Map<TopicPartition, Progress> leftBehind = Map.of();

  BatchWork(Settings settings, Database database, DeadLetterTopic topic, Stop stop) {
    this.settings = settings;
    this.database = database;
    this.stop = stop;
    this.topic = topic;
    effects = new Effects(settings, this::handle, database);
    settingAside = new SettingAside(settings, database, topic);
    attempts = new Attempts(settings, database, effects, settingAside, stop);
    progress = new ProgressTable(settings.name(), settings.schema());
    parked = new ParkedTable(settings.name(), settings.schema(), settings.keyPolicy());
  }

  private void handle(Connection connection, List<InboxMessage> messages) throws Exception {
    try {
      settings.handler().handle(connection, messages);
    } finally {
      stop.forgetInterrupt();
    }
  }

  /**
   * Works on the batch and notes in it how far that has come.
   *
   * @throws Stopped if somebody asked for it, or the database has lost transactions
   * @throws InboxConsumerException if the consumer can't go on
   */
  void run(Batch batch) {
    List<Received> records = batch.records().stream().map(settings.reader()::read).toList();
    Aside aside = database.own(connection -> begin(connection, batch, records));
    batch.awaitTurn();
    if (records.isEmpty()) {
      return;
    }
    topic.send(aside.redelivered()); // a row does not prove that the topic still has the record
    if (isSuspect(batch)) {
      oneByOne(batch, records, aside, this::carefully);
    } else if (settings.transactionPer() == TransactionPer.RECORD) {
      oneByOne(batch, records, aside, this::quickly);
    } else {
      together(batch, records, aside);
    }
  }

  /** Looks at what was left behind, and notes the beginning; each attempt has one of its own. */
  private Aside begin(Connection connection, Batch batch, List<Received> records)
      throws SQLException {
    leftBehind = progress.read(connection, batch.assigned());
    requireCheckpoints(batch);
    if (records.isEmpty()) {
      requireSoundInbox(connection);
      return new Aside(settings.keyPolicy());
    }
    Map<TopicPartition, Range> started = new HashMap<>(batch.ranges());
    if (isSuspect(batch)) { // only inbox_attempt says what is in flight, but each needs a row
      started.keySet().removeIf(partition -> isSuspect(batch, partition));
      started.replaceAll((partition, range) -> new Range(range.first(), range.first()));
    }
    progress.start(connection, started, records);
    Aside aside = parked.look(connection, records, batch.ranges());
    if (!aside.isEmpty() || records.stream().anyMatch(Received.Unreadable.class::isInstance)) {
      requireSoundInbox(connection);
    }
    return aside;
  }

  /** For batches that may dead-letter a record before they use the inbox, or never use it. */
  private void requireSoundInbox(Connection connection) throws SQLException {
    Optional<InboxDefect> defect = InboxDefect.find(connection, settings.schema());
    if (defect.isPresent()) {
      throw new InboxConsumerException(
          "Inbox consumer [%s] cannot continue: %s"
              .formatted(settings.name(), defect.get().explanation()),
          null);
    }
  }

  /** Ends the batch and requests a rewind if the database is behind what it has committed. */
  private void requireCheckpoints(Batch batch) {
    boolean behind = false;
    for (TopicPartition partition : batch.assigned()) {
      Progress row = leftBehind.get(partition);
      long finishedTo = row == null ? 0 : row.unfinished().first();
      if (finishedTo < batch.checkpoint(partition)) {
        if (row == null && !settings.kafka().resetsToEarliest()) {
          throw noPosition(partition);
        }
        batch.rewind(partition, row == null ? OptionalLong.empty() : OptionalLong.of(finishedTo));
        behind = true;
      }
    }
    if (behind) {
      throw new Stopped();
    }
  }

  private InboxConsumerException noPosition(TopicPartition partition) {
    return new InboxConsumerException(
        ("Inbox consumer [%s] has committed offsets for %s, but inbox_progress has no row for it:"
                + " the database was restored or replaced, and effects may be missing. [Hint: choose"
                + " where to resume with kafka-consumer-groups --reset-offsets, or set"
                + " auto.offset.reset=earliest]")
            .formatted(settings.name(), partition),
        null);
  }

  /**
   * Whether a process, maybe another one, has ended or failed while it had some of this in work.
   */
  private boolean isSuspect(Batch batch) {
    return batch.ranges().keySet().stream().anyMatch(partition -> isSuspect(batch, partition));
  }

  private boolean isSuspect(Batch batch, TopicPartition partition) {
    Progress left = leftBehind.get(partition);
    Range range = batch.ranges().get(partition);
    return left != null && range != null && left.overlaps(range);
  }

  private void together(Batch batch, List<Received> records, Aside aside) {
    List<Received.WithMessage> able = setUnableAside(records, aside);
    Alongside finish = connection -> progress.finish(connection, ends(batch), batch::checkpoint);
    try {
      stop.check();
      effects.apply(able, finish);
      batch.finishedAll();
    } catch (Stopped | InboxConsumerException noCrash) {
      database.own(connection -> progress.takeBack(connection, batch.ranges().keySet()));
      throw noCrash;
    } catch (HandlerFailure failure) {
      if (able.size() == 1) {
        attempts.goOn(able.get(0), failure, aside, finish);
        batch.finishedAll();
      } else {
        oneByOne(batch, records, aside, this::carefully);
      }
    }
  }

  /** Sets aside what can't be applied now, and returns the rest. */
  private List<Received.WithMessage> setUnableAside(List<Received> records, Aside aside) {
    Aside next = aside.copy();
    List<DeadLetter> letters = new ArrayList<>();
    List<Received.WithMessage> able = new ArrayList<>();
    for (Received record : records) {
      if (next.contains(record)) {
        continue;
      }
      if (record instanceof Received.WithMessage readable && !next.blocks(record)) {
        able.add(readable);
        continue;
      }
      letters.add(DeadLetter.untried(record));
      next.add(record.position(), record.key());
    }
    settingAside.accept(letters, aside, Durability::require);
    return able;
  }

  private void oneByOne(Batch batch, List<Received> records, Aside aside, Way way) {
    for (Received record : records) {
      stop.check();
      Map<TopicPartition, Long> end = Map.of(record.partition(), record.raw().offset() + 1);
      Alongside finish = connection -> progress.finish(connection, end, batch::checkpoint);
      if (aside.contains(record)) {
        database.own(
            connection -> {
              finish.write(connection);
              return true;
            });
      } else if (record instanceof Received.WithMessage readable && !aside.blocks(record)) {
        way.handle(readable, aside, finish);
      } else {
        settingAside.accept(List.of(DeadLetter.untried(record)), aside, finish);
      }
      batch.finished(record);
    }
  }

  private void carefully(Received.WithMessage record, Aside aside, Alongside finish) {
    Progress left = leftBehind.get(record.partition());
    boolean wasAlone = // with a transaction for each record, the others may have been finished
        settings.transactionPer() == TransactionPer.BATCH && left != null && left.isOnly(record);
    // Counted as one attempt, but never as the only one: it may have been a kill from outside.
    attempts.make(record, wasAlone ? Math.min(2, settings.attempts()) : 1, aside, finish);
  }

  private void quickly(Received.WithMessage record, Aside aside, Alongside finish) {
    try {
      effects.apply(List.of(record), finish);
    } catch (HandlerFailure failure) {
      attempts.goOn(record, failure, aside, finish);
    }
  }

  private static Map<TopicPartition, Long> ends(Batch batch) {
    Map<TopicPartition, Long> ends = new HashMap<>();
    batch.ranges().forEach((partition, range) -> ends.put(partition, range.end()));
    return ends;
  }

  /** How one record is handled that can be. */
  @FunctionalInterface
  private interface Way {
    void handle(Received.WithMessage record, Aside aside, Alongside finish);
  }
}
