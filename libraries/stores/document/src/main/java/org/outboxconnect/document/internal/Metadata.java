package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.Optional;
import org.outboxconnect.relay.store.Parked;

/**
 * Named values that are stored with an outbox, such as its version.
 *
 * <p>The values are kept in the outbox's state collection. That collection also holds the {@link
 * SharedState} of the relays, and one {@link ParkedEntry} for each parked event. Every release of
 * Outbox Connect decodes each record of the collection, apart from the shared state, as a {@code
 * ParkedEntry}. A value must therefore be stored as a {@code ParkedEntry} too.
 *
 * <p>The entry for a value has the state {@code RELEASED} and no bucket. Every release ignores an
 * entry with that combination, so no release mistakes a value for a parked event.
 */
public enum Metadata {
  /**
   * The version of the layout of the outbox's collections and events ({@link StoredForm}). If the
   * value is absent, the version is 1.
   */
  VERSION,
  /** How long the application wants published events to be kept. See {@link Retention}. */
  RETENTION,
  /**
   * The history of the outbox's replays. A replay sends published events again. See {@link
   * org.outboxconnect.storeadmin.internal.RecordedReplays}.
   */
  REPLAYS;

  private String key() {
    return "outbox-connect " + name();
  }

  Optional<String> read(EventCollection outbox) {
    return outbox.entries().stream()
        .map(ParkedEntry::decode)
        .filter(entry -> entry.key().equals(key()))
        .map(ParkedEntry::reason)
        .filter(value -> !value.isEmpty())
        .findFirst();
  }

  /** Stores the value. An empty value removes it. */
  SharedState write(EventCollection outbox, String value) {
    Instant now = Instant.now();
    ParkedEntry entry = new ParkedEntry(key(), -1, Parked.State.RELEASED, 0, value, now, now);
    return SharedState.update(outbox, state -> state.putUnnoticed(entry));
  }

  /**
   * Whether the outbox has all its collections and indexes, and its stored {@link #VERSION} is at
   * least the version that this release installs.
   */
  public static boolean isCurrent(EventCollection outbox) {
    return outbox.isComplete()
        && outbox.shortcomings().isEmpty()
        && VERSION.read(outbox).map(Integer::parseInt).orElse(1) >= StoredForm.VERSION;
  }

  /**
   * Creates the outbox's missing collections and indexes, and then records the version. The version
   * is written last, so that a second call completes an interrupted installation.
   */
  public static void install(EventCollection outbox) {
    outbox.requireOurs();
    boolean isNew = !outbox.exists();
    outbox.create();
    if (isNew) {
      Inspection.parkEarlierEvents(outbox);
    }
    if (VERSION.read(outbox).map(Integer::parseInt).orElse(0) < StoredForm.VERSION) {
      VERSION.write(outbox, String.valueOf(StoredForm.VERSION));
    }
  }
}
