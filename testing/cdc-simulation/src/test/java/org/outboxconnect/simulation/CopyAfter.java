package org.outboxconnect.simulation;

/** The values of {@code outbox_set_copy_after} that the simulation uses. */
enum CopyAfter {
  DEFAULT("default", 30_000_000),
  ZERO("0s", 0),
  THREE_SECONDS("3s", 3_000_000),
  NEVER("never", Long.MAX_VALUE / 2);

  final String text;
  final long micros;

  CopyAfter(String text, long micros) {
    this.text = text;
    this.micros = micros;
  }
}
