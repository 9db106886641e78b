package org.outboxconnect.client.consumer.internal.processing.parallel;

/**
 * Limits the threads that a {@link KeyScheduler} spends on records that run ahead again after a
 * failure. Not thread-safe.
 */
final class RetriesAhead {

  private final int threads;
  private int running;

  /**
   * How many retries may run at once. Each successful retry adds one, and each failed retry halves
   * the number. So retries use one thread while a service that the handler calls is down, and can
   * use all threads soon after that service has recovered.
   */
  private int most = 1;

  private long lastStartedAt;
  private long yieldUntil = Long.MIN_VALUE;

  RetriesAhead(int threads) {
    this.threads = threads;
  }

  boolean hasRoom() {
    return running < most;
  }

  /**
   * Whether new records take priority over retries. After a retry has failed, they do so for as
   * long as that retry took, so that slow failures cannot occupy a thread that the records of other
   * keys need.
   */
  boolean yields(long now) {
    return now <= yieldUntil;
  }

  void begin(long now) {
    running++;
    lastStartedAt = now;
  }

  void end() {
    running--;
  }

  void succeeded() {
    most = Math.min(threads, most + 1);
  }

  void failed(long now) {
    most = Math.max(1, most / 2);
    yieldUntil = now + (now - lastStartedAt);
  }
}
