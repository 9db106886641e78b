package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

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
  private final Map<TopicPartition, Range> unfinished = new HashMap<>();

  BatchWork(Settings settings, Database database, DeadLetterTopic topic, Stop stop) {
    this.settings = settings;
    this.database = database;
    this.stop = stop;
    effects = new Effects(settings, this::handle, database);
    settingAside = new SettingAside(settings, database, topic);
    attempts = new Attempts(settings, database, effects, settingAside, stop);
    progress = new ProgressTable(settings.name());
    parked = new ParkedTable(settings.name(), settings.keyPolicy());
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
   * @throws Stopped if somebody asked for it
   * @throws InboxConsumerException if the consumer can't go on
   */
  void run(Batch batch) {
    List<Received> records = batch.records().stream().map(RecordReader::read).toList();
    Aside aside = database.own(connection -> begin(connection, batch, records));
    batch.awaitTurn();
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
    if (!batch.fresh().isEmpty()) {
      unfinished.keySet().removeAll(batch.fresh());
      unfinished.putAll(progress.unfinished(connection, batch.fresh()));
    }
    if (!isSuspect(batch)) {
      progress.start(connection, batch.ranges());
    }
    return parked.look(connection, records, batch.ranges());
  }

  /**
   * Whether a process, maybe another one, has ended or failed while it had some of this in work.
   */
  private boolean isSuspect(Batch batch) {
    return batch.ranges().entrySet().stream()
        .anyMatch(
            entry -> {
              Range left = unfinished.get(entry.getKey());
              return left != null && left.overlaps(entry.getValue());
            });
  }

  private void together(Batch batch, List<Received> records, Aside aside) {
    List<Received.WithMessage> able = setUnableAside(records, aside);
    try {
      stop.check();
      effects.apply(able, connection -> progress.finish(connection, ends(batch)));
      batch.finishedAll();
    } catch (Stopped asked) {
      database.own(connection -> progress.takeBack(connection, batch.ranges().keySet()));
      throw asked;
    } catch (HandlerFailure failure) {
      if (able.size() == 1) {
        attempts.goOn(able.get(0), failure, aside);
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
    settingAside.accept(letters, aside);
    return able;
  }

  private void oneByOne(Batch batch, List<Received> records, Aside aside, Way way) {
    for (Received record : records) {
      stop.check();
      if (!aside.contains(record)) {
        if (record instanceof Received.WithMessage readable && !aside.blocks(record)) {
          way.handle(readable, aside);
        } else {
          settingAside.accept(List.of(DeadLetter.untried(record)), aside);
        }
      }
      batch.finished(record);
    }
  }

  private void carefully(Received.WithMessage record, Aside aside) {
    Range left = unfinished.get(record.partition());
    boolean wasAlone = // with a transaction for each record, the others may have been finished
        settings.transactionPer() == TransactionPer.BATCH
            && left != null
            && left.isOneRecord()
            && left.contains(record.raw().offset());
    // Counted as one attempt, but never as the only one: it may have been a kill from outside.
    attempts.make(record, wasAlone ? Math.min(2, settings.attempts()) : 1, aside);
  }

  private void quickly(Received.WithMessage record, Aside aside) {
    Map<TopicPartition, Long> end = Map.of(record.partition(), record.raw().offset() + 1);
    try {
      effects.apply(List.of(record), connection -> progress.finish(connection, end));
    } catch (HandlerFailure failure) {
      attempts.goOn(record, failure, aside);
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
    void handle(Received.WithMessage record, Aside aside);
  }
}
