package org.outboxconnect.stack.net;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** What the proxy currently does to bytes and connections. Safe for use by many threads. */
final class Traffic {

  private enum Mode {
    FLOWING,
    STALLED,
    CUT
  }

  private Mode mode = Mode.FLOWING;
  private long delayNanos;
  private long nanosPerByte;
  private long busyUntilNanos = System.nanoTime();
  private long carriedBytes;

  synchronized void cut() {
    change(Mode.CUT);
  }

  synchronized void stall() {
    change(Mode.STALLED);
  }

  synchronized void restore() {
    delayNanos = 0;
    nanosPerByte = 0;
    change(Mode.FLOWING);
  }

  synchronized void delay(Duration delay) {
    delayNanos = delay.toNanos();
    notifyAll();
  }

  synchronized void throttle(int bytesPerSecond) {
    nanosPerByte = 1_000_000_000L / bytesPerSecond;
  }

  synchronized long carriedBytes() {
    return carriedBytes;
  }

  /** Counts bytes, and returns how long the shared link needs until it has carried them. */
  synchronized long carry(int bytes) {
    long now = System.nanoTime();
    carriedBytes += bytes;
    busyUntilNanos =
        now + (nanosPerByte == 0 ? 0 : Math.max(0, busyUntilNanos - now) + bytes * nanosPerByte);
    return busyUntilNanos - now;
  }

  synchronized boolean isCut() {
    return mode == Mode.CUT;
  }

  /**
   * Returns when bytes that were read at the given {@link System#nanoTime()} may go on. The delay
   * is looked at again on each change, so that restoring frees bytes that are already on their way.
   */
  synchronized void awaitPassage(long readAtNanos) throws InterruptedException {
    long left = nanosLeft(readAtNanos);
    while (left > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = nanosLeft(readAtNanos);
    }
  }

  private long nanosLeft(long readAtNanos) {
    // A cut blocks too: stalled bytes must not slip through before their sockets are reset.
    return mode == Mode.FLOWING ? readAtNanos + delayNanos - System.nanoTime() : Long.MAX_VALUE;
  }

  private void change(Mode next) {
    mode = next;
    notifyAll();
  }
}
