package org.outboxconnect.relay.internal.engine;

/** The engine's time, which a test can simulate. */
interface Ticker {
  Ticker SYSTEM = System::nanoTime;

  long nanos();

  /** How long to block for a wait of this length. A simulation advances its time instead. */
  default long blockFor(long millis) {
    return millis;
  }
}
