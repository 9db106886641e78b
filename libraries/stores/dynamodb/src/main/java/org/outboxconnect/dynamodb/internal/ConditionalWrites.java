package org.outboxconnect.dynamodb.internal;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkServiceException;
import software.amazon.awssdk.services.dynamodb.model.ConditionalCheckFailedException;
import software.amazon.awssdk.services.dynamodb.model.TransactionConflictException;

/**
 * Runs conditional writes to one table, and retries them while DynamoDB throttles that table. For
 * example, the relay marks events as published with such writes. The relay waits for these writes
 * to finish, so it sends events no faster than the table's capacity allows. Thread-safe.
 */
final class ConditionalWrites {
  private static final int MAX_CONFLICTS = 5;
  private static final long MAX_STANDSTILL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_DOUBLINGS = 8;

  private volatile long lastSuccessNanos = System.nanoTime();

  /**
   * Runs a write with retries, and returns whether its condition held. While the table is
   * throttled, this method keeps retrying until neither this write nor any other has succeeded for
   * a minute. It then throws the last error.
   */
  boolean succeeds(Runnable write) {
    long start = System.nanoTime();
    int conflicts = 0;
    for (int attempt = 1; ; attempt++) {
      try {
        write.run();
        lastSuccessNanos = System.nanoTime();
        return true;
      } catch (ConditionalCheckFailedException e) {
        return false;
      } catch (TransactionConflictException e) {
        // Retry a few times, because the conflict can be harmless. Each event of an aggregate is
        // stored under its own sequence number. Suppose that two writers both try to use the same
        // number. The first writer stores its event. The second writer's transaction fails, but it
        // briefly locks the first writer's event. If the relay updates that event at the same
        // moment, it gets this conflict.
        if (++conflicts == MAX_CONFLICTS) {
          throw e;
        }
      } catch (SdkServiceException e) {
        long now = System.nanoTime();
        if (!e.isThrottlingException()
            || Thread.currentThread().isInterrupted()
            || Math.min(now - start, now - lastSuccessNanos) > MAX_STANDSTILL_NANOS) {
          throw e;
        }
      } catch (ApiCallTimeoutException e) {
        if (lastSuccessNanos - start < 0
            || System.nanoTime() - lastSuccessNanos > MAX_STANDSTILL_NANOS) {
          // While other writes succeed, a timeout only means that the SDK's own retries took too
          // long, so the loop tries again. Here, however, no other write has succeeded since this
          // write began, or none has succeeded in the last minute. So give up.
          throw e;
        }
      }
      long millis = 5L << Math.min(attempt, MAX_DOUBLINGS);
      LockSupport.parkNanos(
          TimeUnit.MILLISECONDS.toNanos(ThreadLocalRandom.current().nextLong(millis, 2 * millis)));
    }
  }
}
