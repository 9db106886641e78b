package org.outboxconnect.client.consumer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import org.outboxconnect.client.consumer.Effects.Alongside;

/** Sends records to the dead-letter topic, and remembers that they are there. For one thread. */
final class SettingAside {

  private static final Logger LOG = System.getLogger(SettingAside.class.getName());

  private final DeadLetterTopic topic;
  private final Database database;
  private final ParkedTable parked;
  private final AttemptTable attempts;
  private final SafeListener<InboxListener> listener;

  SettingAside(Settings settings, Database database, DeadLetterTopic topic) {
    this.topic = topic;
    this.database = database;
    this.parked = new ParkedTable(settings.name(), settings.schema(), settings.keyPolicy());
    this.attempts = new AttemptTable(settings.name(), settings.schema());
    this.listener = settings.listener();
  }

  /**
   * Sets all of them aside. In this order: a crash in between repeats a dead letter, of which only
   * one is redriven; the other order would lose one.
   *
   * @param alongside written in the same transaction; it makes the commit durable
   */
  void accept(List<DeadLetter> letters, Aside aside, Alongside alongside) {
    if (letters.isEmpty()) {
      return;
    }
    topic.send(letters);
    database.own(
        connection -> {
          parked.insert(connection, letters);
          for (DeadLetter letter : letters) {
            attempts.delete(connection, letter.record());
          }
          alongside.write(connection);
          return true;
        });
    letters.forEach(letter -> announce(letter, aside));
  }

  private void announce(DeadLetter letter, Aside aside) {
    Received record = letter.record();
    aside.add(record.position(), record.key());
    LOG.log(
        letter.reason() == DeadLetterReason.WAITS ? Level.DEBUG : Level.WARNING,
        "{0} was set aside after {1} attempts, reason {2}: {3}",
        record.position(),
        letter.attempts(),
        letter.reason().text(),
        letter.error());
    listener.tell(told -> told.deadLettered(record.position(), letter.reason(), letter.attempts()));
  }
}
