package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.internal.Durability;

/** One call of {@link DeadLetters#redrive}. */
final class Redrive {

  private static final Logger LOG = System.getLogger(Redrive.class.getName());

  private final Settings settings;
  private final Stop stop = new Stop();
  private final Database database;
  private final Effects effects;
  private final ParkedRows rows;
  private final Set<Identity> failed = new HashSet<>();
  private final Set<Identity> waiting = new HashSet<>();
  private int applied;
  private int duplicates;

  Redrive(Settings settings) {
    this.settings = settings;
    database = new Database(settings, stop);
    effects = new Effects(settings, settings.handler(), database);
    rows = new ParkedRows(settings.name(), settings.schema());
  }

  RedriveResult run() {
    try {
      long left = database.own(rows::count);
      boolean goesOn = left > 0;
      while (goesOn) {
        int before = applied + duplicates;
        waiting.clear();
        DeadLetterReader.read(settings, this::redrive);
        left = database.own(rows::count);
        goesOn = left > 0 && applied + duplicates > before;
      }
      warnOfMissing(left - failed.size() - waiting.size());
      return new RedriveResult(applied, duplicates, failed.size(), left);
    } catch (Stopped interrupted) {
      throw new InboxConsumerException("The redrive was interrupted", interrupted);
    }
  }

  private void warnOfMissing(long missing) {
    if (missing > 0) {
      LOG.log(
          Level.WARNING,
          "{0} rows of inbox_parked had no record in dead-letter topic [{1}]. [Hint: redrive again;"
              + " if they remain, the topic was recreated or its records expired: reset the offsets"
              + " of the group to the first such row, so that the consumer copies them again]",
          missing,
          settings.deadLetterTopic());
    }
  }

  private void redrive(Received record) {
    if (failed.contains(Identity.of(record))) {
      return;
    }
    try {
      count(database.transaction(connection -> redrive(connection, record)));
    } catch (HandlerFailure failure) {
      endIfInterrupted(failure.reason());
      noteFailure(record, Failures.describe(failure.reason()));
    }
  }

  /** Whoever interrupts this thread means the redrive, not the record. */
  private static void endIfInterrupted(Throwable failure) {
    if (failure instanceof InterruptedException || Thread.currentThread().isInterrupted()) {
      Thread.currentThread().interrupt();
      throw new Stopped();
    }
  }

  private void count(Step step) {
    switch (step) {
      case APPLIED -> applied++;
      case DUPLICATE -> duplicates++;
      case UNREADABLE, NOT_PARKED, WAITS -> {}
    }
  }

  private Step redrive(Connection connection, Received record) throws SQLException, HandlerFailure {
    RecordPosition row = rows.lock(connection, record.position(), record.messageId()).orElse(null);
    if (row == null) {
      return Step.NOT_PARKED;
    }
    if (!(record instanceof Received.WithMessage readable)) {
      failed.add(Identity.of(record));
      return Step.UNREADABLE;
    }
    if (settings.keyPolicy() == KeyPolicy.WAIT && rows.hasEarlier(connection, record, row)) {
      waiting.add(Identity.of(record));
      return Step.WAITS;
    }
    List<InboxOutcome> outcomes =
        effects.write(
            connection,
            List.of(readable.message()),
            same -> {
              rows.delete(same, row);
              Durability.require(same); // the handler may have turned it off
            });
    return outcomes.contains(InboxOutcome.FIRST_TIME) ? Step.APPLIED : Step.DUPLICATE;
  }

  private void noteFailure(Received record, String error) {
    RecordPosition position = record.position();
    failed.add(Identity.of(record));
    LOG.log(Level.WARNING, "{0} failed again on its way back: {1}", position, error);
    database.own(
        connection -> {
          RecordPosition row = rows.lock(connection, position, record.messageId()).orElse(null);
          if (row != null) {
            rows.fail(connection, row, error);
          }
          return true;
        });
  }

  private record Identity(RecordPosition position, @Nullable UUID messageId) {
    static Identity of(Received record) {
      return new Identity(record.position(), record.messageId());
    }
  }

  private enum Step {
    APPLIED,
    DUPLICATE,
    WAITS,
    UNREADABLE,
    NOT_PARKED
  }
}
