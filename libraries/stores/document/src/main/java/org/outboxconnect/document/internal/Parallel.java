package org.outboxconnect.document.internal;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/** Runs independent requests at the same time. */
public final class Parallel {

  private static final int THREADS = 16;

  private Parallel() {}

  /**
   * Runs a request for each input, and returns the results in order. If a request fails, this
   * method first waits for the requests of the earlier inputs. It then cancels the remaining
   * requests, and throws.
   */
  public static <T, R> List<R> map(List<T> inputs, Function<T, R> request) {
    if (inputs.size() < 2) {
      return inputs.stream().map(request).toList();
    }
    ExecutorService threads = Executors.newFixedThreadPool(Math.min(THREADS, inputs.size()));
    try {
      List<CompletableFuture<R>> results =
          inputs.stream()
              .map(input -> CompletableFuture.supplyAsync(() -> request.apply(input), threads))
              .toList();
      return results.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      threads.shutdownNow();
    }
  }
}
