package org.outboxconnect.monitor.internal.alert;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Sends JSON to a webhook in an HTTP POST request. The description of a failure never contains the
 * webhook's URL, because that URL is a secret.
 */
final class Post {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The HTTP status codes with which a webhook rejects the request's body. A retry with the same
   * body would fail too.
   */
  private static final Set<Integer> REFUSED = Set.of(400, 413, 415, 422);

  private final Duration timeout;

  /**
   * The client uses HTTP/1.1. By default, an http:// request asks for an upgrade to HTTP/2, which
   * some servers reject.
   */
  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(CONNECT_TIMEOUT)
          .build();

  /** Creates a sender. The timeout limits each whole exchange, including the response body. */
  Post(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * The result of one attempt.
   *
   * @param kind how the attempt ended. {@code FAILED} means that a retry may succeed. {@code
   *     REFUSED} means that the webhook has rejected the body, so a retry cannot help
   * @param why the HTTP status code, or the class name of the exception if there is no complete
   *     response
   */
  record Outcome(Kind kind, String why) {
    enum Kind {
      DELIVERED,
      FAILED,
      REFUSED
    }
  }

  /**
   * Posts the body to the address once. If either supplier throws an exception, this method catches
   * it and returns a failed outcome. An uncaught exception would end the thread that delivers the
   * alerts.
   */
  Outcome send(Supplier<URI> address, Supplier<String> body) throws InterruptedException {
    try {
      return outcome(exchange(request(address.get(), body.get())));
    } catch (ExecutionException failed) {
      return failed(failed.getCause() == null ? failed : failed.getCause());
    } catch (RuntimeException | TimeoutException failed) {
      // Only the class name is reported, because the exception's message may quote the secret URL.
      return failed(failed);
    }
  }

  private HttpRequest request(URI address, String body) {
    return HttpRequest.newBuilder(address)
        .header("Content-Type", "application/json; charset=utf-8")
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  /**
   * Sends the request and returns the status code, within the timeout. It waits on a future instead
   * of setting the HTTP client's request timeout, because that timeout covers only the response
   * headers, and a slow body could take forever.
   */
  private int exchange(HttpRequest request)
      throws InterruptedException, ExecutionException, TimeoutException {
    CompletableFuture<HttpResponse<Void>> answer =
        client.sendAsync(request, BodyHandlers.discarding());
    try {
      return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS).statusCode();
    } finally {
      answer.cancel(true);
    }
  }

  private static Outcome outcome(int status) {
    if (status / 100 == 2) {
      return new Outcome(Outcome.Kind.DELIVERED, "status " + status);
    }
    return new Outcome(
        REFUSED.contains(status) ? Outcome.Kind.REFUSED : Outcome.Kind.FAILED, "status " + status);
  }

  private static Outcome failed(Throwable failure) {
    return new Outcome(Outcome.Kind.FAILED, failure.getClass().getSimpleName());
  }
}
