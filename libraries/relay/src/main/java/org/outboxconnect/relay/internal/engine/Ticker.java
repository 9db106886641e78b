package org.outboxconnect.relay.internal.engine;

/** A relay's clock, which a test can simulate. */
public interface Ticker {
  Ticker SYSTEM = System::nanoTime;

  long nanos();

  /** The wall-clock time, for values that another process compares with its own clock. */
  default long epochMillis() {
    return System.currentTimeMillis();
  }

  /** How long to block for a wait of this length. A simulation advances its time instead. */
  default long blockFor(long millis) {
    return millis;
  }

  /** Lets this much time pass. */
  default void sleep(long millis) throws InterruptedException {
    long blocked = blockFor(millis);
    if (blocked > 0) {
      Thread.sleep(blocked);
    }
  }
}
