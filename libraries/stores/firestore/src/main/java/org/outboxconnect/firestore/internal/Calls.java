package org.outboxconnect.firestore.internal;

import com.google.cloud.Timestamp;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.outboxconnect.document.internal.Failure;

/**
 * Helpers for calling Firestore's SDK, such as waiting for the results of its asynchronous calls.
 */
public final class Calls {

  /**
   * The maximum number of changes per commit. Firestore allows 500 writes per commit. One of them
   * is reserved for a conditional write to the document that holds the relays' shared state. That
   * write makes the commit fail if the state has changed.
   */
  private static final int MAX_WRITES = 499;

  private Calls() {}

  /**
   * Waits for a call's result. On failure, this method throws the SDK's own exception without
   * wrapping it, because the SDK inspects that exception to decide whether to retry a transaction.
   */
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

  /**
   * Splits a list of changes into parts, and commits the parts in order. A commit may touch at most
   * 10 MiB of documents, and only Firestore knows the documents' sizes. So if Firestore rejects a
   * part, this method tries again with parts of half the size.
   */
  public static <T> void inParts(List<T> all, Consumer<List<T>> commit) {
    int size = MAX_WRITES;
    for (int done = 0; done < all.size(); ) {
      List<T> part = all.subList(done, Math.min(all.size(), done + size));
      try {
        commit.accept(part);
        done += part.size();
      } catch (RuntimeException e) {
        if (part.size() == 1 || Status.fromThrowable(e).getCode() != Status.Code.INVALID_ARGUMENT) {
          throw e;
        }
        size = part.size() / 2;
      }
    }
  }

  /** Converts an instant into Firestore's timestamp. */
  public static Timestamp timestamp(Instant time) {
    return Timestamp.ofTimeSecondsAndNanos(time.getEpochSecond(), time.getNano());
  }
}
