package org.outboxconnect.queue;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets one job run for each core, and further ones only while cores are idle. Some jobs mostly
 * wait, and others need more than a core. With too many of those, their writers and heartbeats use
 * the CPU time that their servers need to start. Safe for use by many threads.
 */
final class Admission {

  private static final double BUSY = 0.8;
  private static final long SAMPLE_MILLIS = 2_000;

  private final int cores = Runtime.getRuntime().availableProcessors();
  private final OperatingSystemMXBean system =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
  private final Lock turn = new ReentrantLock(true);
  private int running;

  /** Waits until another job may start; the caller must {@link #leave} afterwards. */
  void enter() throws InterruptedException {
    turn.lock();
    try {
      awaitRoom();
    } finally {
      turn.unlock();
    }
  }

  private synchronized void awaitRoom() throws InterruptedException {
    double load = 1;
    while (running >= cores && load > BUSY) {
      system.getCpuLoad(); // each call measures the time since the one before
      wait(SAMPLE_MILLIS);
      load = system.getCpuLoad();
    }
    running++;
  }

  synchronized void leave() {
    running--;
    if (running < cores) {
      notifyAll();
    }
  }
}
