package org.outboxconnect.bench.recovery;

import java.util.Locale;

/** The backlogs, in the order in which they are measured. A large one has ten times the events. */
public enum Kind {
  TABLE,
  LARGE_TABLE,
  HELD,
  LARGE_HELD;

  /** The backlog of normal size that waits in the same place. */
  Kind small() {
    return switch (this) {
      case LARGE_TABLE -> TABLE;
      case LARGE_HELD -> HELD;
      default -> this;
    };
  }

  int size(int events) {
    return this == small() ? events : Math.multiplyExact(events, 10);
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
