package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.client.InboxOutcome;

/** One call of {@link DeadLetters#redrive}. */
final class Redrive {

  private static final Logger LOG = System.getLogger(Redrive.class.getName());

  private final Settings settings;
  private final Stop stop = new Stop();
  private final Database database;
  private final Effects effects;
  private final ParkedRows rows;
  private final Set<RecordPosition> failed = new HashSet<>();
  private int applied;
  private int duplicates;

  Redrive(Settings settings) {
    this.settings = settings;
    database = new Database(settings, stop);
    effects = new Effects(settings, settings.handler(), database);
    rows = new ParkedRows(settings.name());
  }

  RedriveResult run() {
    try {
      long left = database.own(rows::count);
      boolean goesOn = left > 0;
      while (goesOn) {
        int before = applied + duplicates;
        DeadLetterReader.read(settings, this::redrive);
        left = database.own(rows::count);
        goesOn = left > 0 && applied + duplicates > before;
      }
      return new RedriveResult(applied, duplicates, failed.size(), left);
    } catch (Stopped interrupted) {
      throw new InboxConsumerException("The redrive was interrupted", interrupted);
    }
  }

  private void redrive(Received record) {
    if (failed.contains(record.position())) {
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
    RecordPosition position = record.position();
    if (!rows.lock(connection, position, record.messageId())) {
      return Step.NOT_PARKED;
    }
    if (!(record instanceof Received.WithMessage readable)) {
      failed.add(position);
      return Step.UNREADABLE;
    }
    if (settings.keyPolicy() == KeyPolicy.WAIT && rows.hasEarlier(connection, record)) {
      return Step.WAITS;
    }
    List<InboxOutcome> outcomes =
        effects.write(connection, List.of(readable.message()), same -> rows.delete(same, position));
    return outcomes.contains(InboxOutcome.FIRST_TIME) ? Step.APPLIED : Step.DUPLICATE;
  }

  private void noteFailure(Received record, String error) {
    RecordPosition position = record.position();
    failed.add(position);
    LOG.log(Level.WARNING, "{0} failed again on its way back: {1}", position, error);
    database.own(
        connection -> {
          rows.fail(connection, position, error);
          return true;
        });
  }

  private enum Step {
    APPLIED,
    DUPLICATE,
    WAITS,
    UNREADABLE,
    NOT_PARKED
  }
}
