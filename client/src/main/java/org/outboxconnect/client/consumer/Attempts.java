package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import org.outboxconnect.client.consumer.AttemptTable.Attempt;
import org.outboxconnect.client.consumer.Effects.Alongside;

/**
 * Tries a record on its own until it is applied or set aside. Each attempt is noted before it
 * begins, so that one in which the process ends counts, too. For one thread.
 */
final class Attempts {

  private static final Logger LOG = System.getLogger(Attempts.class.getName());
  private static final String PROCESS_ENDED = "the process ended while it was handled";

  private final Settings settings;
  private final Database database;
  private final Effects effects;
  private final SettingAside settingAside;
  private final AttemptTable table;
  private final Stop stop;

  Attempts(
      Settings settings, Database database, Effects effects, SettingAside settingAside, Stop stop) {
    this.settings = settings;
    this.database = database;
    this.effects = effects;
    this.settingAside = settingAside;
    this.table = new AttemptTable(settings.name(), settings.schema());
    this.stop = stop;
  }

  /**
   * Tries a record of which it is not known how it fails.
   *
   * @param numberIfFirst number of this attempt if no other one is noted: 2 if the process is known
   *     to have ended with this record in work
   * @param finish written in the transaction that applies or dead-letters the record
   */
  void make(Received.WithMessage record, int numberIfFirst, Aside aside, Alongside finish) {
    Attempt attempt = start(record, numberIfFirst);
    while (!isSettled(record, attempt, aside, finish)) {
      attempt = start(record, 1);
    }
  }

  private Attempt start(Received.WithMessage record, int numberIfFirst) {
    return database.own(connection -> table.start(connection, record, numberIfFirst));
  }

  /** Makes the attempt; an orderly end takes it back, as that is no failure. */
  private boolean isSettled(
      Received.WithMessage record, Attempt attempt, Aside aside, Alongside finish) {
    try {
      if (attempt.number() > settings.attempts()) {
        settingAside.accept(List.of(letter(record, attempt)), aside, finish);
      } else {
        effects.apply(
            List.of(record),
            connection -> {
              table.delete(connection, record);
              finish.write(connection);
            });
      }
      return true;
    } catch (Stopped | InboxConsumerException notTheRecordsFault) {
      database.own(connection -> table.takeBack(connection, record, attempt));
      throw notTheRecordsFault;
    } catch (HandlerFailure failure) {
      return isGivenUp(record, failure, aside, finish);
    }
  }

  /** For a record that had all its attempts before this one. */
  private static DeadLetter letter(Received.WithMessage record, Attempt attempt) {
    int made = attempt.number() - 1;
    return attempt
        .lastError()
        .map(error -> new DeadLetter(record, DeadLetterReason.FAILED, error, made))
        .orElseGet(
            () -> new DeadLetter(record, DeadLetterReason.PROCESS_ENDED, PROCESS_ENDED, made));
  }

  /** Goes on after a failure that is known to be this record's, as it was alone. */
  void goOn(Received.WithMessage record, HandlerFailure failure, Aside aside, Alongside finish) {
    if (!isGivenUp(record, failure, aside, finish)) {
      make(record, 1, aside, finish);
    }
  }

  /** Counts the failure; sets the record aside if it was the last, and otherwise pauses. */
  private boolean isGivenUp(
      Received.WithMessage record, HandlerFailure failure, Aside aside, Alongside finish) {
    RecordPosition position = record.position();
    String error = Failures.describe(failure.reason());
    int number = database.own(connection -> table.fail(connection, record, error));
    LOG.log(
        Level.WARNING,
        "{0} failed at attempt {1} of {2}: {3}",
        position,
        number,
        settings.attempts(),
        Failures.locate(failure.reason()));
    settings.listener().tell(told -> told.attemptFailed(position, number, failure.reason()));
    if (number < settings.attempts()) {
      stop.pause(settings.backoff().after(number));
      return false;
    }
    settingAside.accept(
        List.of(new DeadLetter(record, DeadLetterReason.FAILED, error, number)), aside, finish);
    return true;
  }
}
