package org.outboxconnect.firestore.internal;

import com.google.cloud.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.outboxconnect.document.internal.Failure;

/** Waits for the asynchronous SDK. */
public final class Calls {

  private Calls() {}

  /** Throws the SDK's own exception, from which a transaction decides whether to retry. */
  public static <T> T await(Future<T> call) {
    return await(call, Duration.ofDays(1));
  }

  static <T> T await(Future<T> call, Duration timeout) {
    try {
      return call.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      call.cancel(true);
      throw new Failure.Known(
          Failure.UNAVAILABLE,
          "Firestore has not answered within %d s".formatted(timeout.toSeconds()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while waiting for Firestore", e);
    }
  }

  /** The same time as Firestore stores it. */
  public static Timestamp timestamp(Instant time) {
    return Timestamp.ofTimeSecondsAndNanos(time.getEpochSecond(), time.getNano());
  }
}
