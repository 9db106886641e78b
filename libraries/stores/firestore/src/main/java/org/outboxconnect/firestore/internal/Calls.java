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

/** Waits for the asynchronous SDK. */
public final class Calls {

  /**
   * The maximum number of changes per commit. Firestore allows 500 writes, and one is reserved for
   * a conditional write, which checks that the state that the outbox's relays share has not
   * changed.
   */
  private static final int MAX_WRITES = 499;

  private Calls() {}

  /**
   * Waits for a call's result. On failure it throws the SDK's own exception, from which a
   * transaction decides whether to retry.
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
   * Commits changes in order and in parts. A commit may touch 10 MiB of documents, whose sizes only
   * Firestore knows, so if Firestore rejects a part, this method tries again with parts of half the
   * size.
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
