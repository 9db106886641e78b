package org.outboxconnect.document.internal;

import java.time.Instant;
import java.util.Optional;
import org.outboxconnect.relay.store.Parked;

/**
 * Named values that are stored with an outbox, such as its version. Each is stored as a {@link
 * ParkedEntry} that has the state {@code RELEASED} and no bucket. This form is needed because every
 * version of Outbox Connect reads all records of the state collection, apart from the {@link
 * SharedState}, as parked entries. Every version ignores an entry of this form.
 */
public enum Metadata {
  /** The version of the stored form. If the value is absent, the version is 1. */
  VERSION,
  /** How long the application wants published events to be kept. See {@link Retention}. */
  RETENTION,
  /**
   * The history of the outbox's replays. See {@link org.outboxconnect.storeadmin.RecordedReplays}.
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

  /** Whether nothing is missing, and the stored version is at least this release's. */
  public static boolean isCurrent(EventCollection outbox) {
    return outbox.isComplete()
        && outbox.shortcomings().isEmpty()
        && VERSION.read(outbox).map(Integer::parseInt).orElse(1) >= StoredForm.VERSION;
  }

  /**
   * Creates what is missing, and then records the version. The version is written last, so that a
   * second call completes an interrupted installation.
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
