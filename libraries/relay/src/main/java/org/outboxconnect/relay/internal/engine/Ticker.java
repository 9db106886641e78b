package org.outboxconnect.relay.internal.engine;

/** A relay's clock, which a test can simulate. */
public interface Ticker {
  Ticker SYSTEM = System::nanoTime;

  long nanos();

  /** The wall-clock time, for values that another process compares with its own clock. */
  default long epochMillis() {
    return System.currentTimeMillis();
  }

  /**
   * Returns how long the caller should really block in order to wait for {@code millis}. The system
   * clock returns the argument. A simulated clock advances its own time instead of making the
   * caller block.
   */
  default long blockFor(long millis) {
    return millis;
  }

  /** Waits for this many milliseconds. A simulated clock advances its own time instead. */
  default void sleep(long millis) throws InterruptedException {
    long blocked = blockFor(millis);
    if (blocked > 0) {
      Thread.sleep(blocked);
    }
  }
}
