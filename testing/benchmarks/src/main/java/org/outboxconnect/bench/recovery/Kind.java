package org.outboxconnect.bench.recovery;

import java.util.Locale;

/** Where the events of a backlog wait. */
enum Kind {
  TABLE,
  HELD;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
