package org.outboxconnect.client.consumer;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** Work that goes on while the test does. */
final class InBackground {

  /** Work without a result. */
  interface Work {
    void run() throws Exception;
  }

  private InBackground() {}

  static CompletableFuture<Void> run(String name, Work work) {
    return call(
        name,
        () -> {
          work.run();
          return null;
        });
  }

  static <T> CompletableFuture<T> call(String name, Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread thread =
        new Thread(
            () -> {
              try {
                result.complete(work.call());
              } catch (Exception | AssertionError e) {
                result.completeExceptionally(e);
              }
            },
            name);
    thread.setDaemon(true);
    thread.start();
    return result;
  }
}
