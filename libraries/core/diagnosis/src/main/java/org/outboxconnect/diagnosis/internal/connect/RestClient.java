package org.outboxconnect.diagnosis.internal.connect;

import static java.util.Objects.requireNonNullElse;

import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/**
 * A client for the REST API of one Kafka Connect cluster. It sends each request to the worker that
 * answered last. If that worker is unreachable or reports a server error, the client fails over to
 * the next one. Not thread-safe.
 *
 * <p>The client does not follow redirects, so that a response cannot make it send the password to
 * another host. It does not need redirects, because workers forward requests among themselves.
 */
public final class RestClient {

  /**
   * The maximum size of a response to the monitor's periodic requests (its polls). The limit allows
   * a listing of several hundred connectors, and keeps a larger response from exhausting the
   * monitor's heap.
   */
  private static final long MAX_POLL_BYTES = 4L << 20;

  /**
   * The maximum size of a response to a request from a command-line tool. This limit is higher than
   * the limit for polls, because such a tool runs with the JVM's default heap size.
   */
  private static final long MAX_COMMAND_BYTES = 256L << 20;

  private final HttpClient http;
  private final List<URI> workers;
  private final @Nullable Supplier<String> login;
  private int preferred;

  /**
   * Creates a client for the given workers, of which there must be at least one.
   *
   * @param http a client from {@link #http}
   * @param login supplies {@code user:password} for each request; null if none is needed
   */
  public RestClient(HttpClient http, List<URI> workers, @Nullable Supplier<String> login) {
    this.http = http;
    this.workers = List.copyOf(workers);
    this.login = login;
  }

  /** The HTTP status and the body of a response. */
  @SuppressWarnings("ArrayRecordComponent") // A reply is never compared.
  public record Reply(int status, byte[] body) {}

  /** Prepares the HTTP client, which several clusters can share. */
  public static HttpClient.Builder http(Duration connectTimeout) {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .followRedirects(HttpClient.Redirect.NEVER)
        .connectTimeout(connectTimeout);
  }

  /** Returns the body of a successful GET. */
  public Reading<byte[]> get(String path, TimeLeft time) {
    return send(path, HttpRequest.newBuilder().GET(), time);
  }

  /** Returns the body of a successful POST that sends no body. */
  public Reading<byte[]> post(String path, TimeLeft time) {
    return send(path, HttpRequest.newBuilder().POST(BodyPublishers.noBody()), time);
  }

  /**
   * Sends one request to one worker, and returns its response whatever the status. Unlike {@link
   * #get} and {@link #post}, this method does not try another worker after a failure. The request
   * may change something, and the first worker may already have carried it out.
   *
   * @param json the request's body; null for none
   */
  public Reading<Reply> exchange(String method, String path, @Nullable String json, TimeLeft time) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri(path))
            .header("Content-Type", "application/json")
            .method(method, json == null ? BodyPublishers.noBody() : BodyPublishers.ofString(json));
    authorize(request);
    return exchange(request.build(), MAX_COMMAND_BYTES, time);
  }

  /** Tells whether this {@code host:port} is one of the configured workers. */
  public boolean knows(String worker) {
    return workers.stream().map(URI::getAuthority).anyMatch(worker::equals);
  }

  /** Whether this {@code host:port} responds as a healthy worker. Sends no password. */
  public boolean answers(String worker, TimeLeft time) {
    try {
      URI health = URI.create("%s://%s/health".formatted(workers.get(0).getScheme(), worker));
      return isAlive(exchange(HttpRequest.newBuilder(health).build(), MAX_POLL_BYTES, time));
    } catch (IllegalArgumentException noAddress) {
      return false; // The host name is invalid, for example because it has an underscore.
    }
  }

  private Reading<byte[]> send(String path, HttpRequest.Builder request, TimeLeft time) {
    authorize(request);
    Reading<Reply> reply = Reading.unknown(Reason.TIMED_OUT, "the poll timed out");
    for (int tried = 0; tried < workers.size() && !time.isOver(); tried++) {
      URI uri = uri(path);
      reply = exchange(request.uri(uri).build(), MAX_POLL_BYTES, time);
      if (isAlive(reply)) {
        break;
      } else if (reply instanceof Reading.Unknown<?> failure) {
        reply =
            Reading.unknown(
                failure.reason(),
                "worker [%s]: %s".formatted(uri.getAuthority(), failure.detail()));
      }
      preferred = (preferred + 1) % workers.size();
    }
    return reply.flatMap(
        found -> found.status() / 100 == 2 ? Reading.known(found.body()) : error(found.status()));
  }

  private void authorize(HttpRequest.Builder request) {
    if (login != null) {
      String pair = login.get();
      request.setHeader(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8)));
    }
  }

  /**
   * The URL of the worker that gets the next request, normally the one that answered last. The URL
   * contains no user name or password, because a configured worker URL is not allowed to contain
   * them.
   */
  public String url() {
    return workers.get(preferred).toString().replaceFirst("/+$", "");
  }

  private URI uri(String path) {
    return URI.create(url() + path);
  }

  /** Whether the worker has answered without a server error, even if it rejected the request. */
  private static boolean isAlive(Reading<Reply> reply) {
    return reply.value().filter(found -> found.status() < 500).isPresent();
  }

  private Reading<Reply> exchange(HttpRequest request, long maxBytes, TimeLeft time) {
    List<byte[]> parts = new ArrayList<>();
    AtomicInteger size = new AtomicInteger();
    Consumer<byte[]> collect =
        part -> {
          if (size.addAndGet(part.length) > maxBytes) {
            // The client then closes the connection, and fails the request.
            throw new IllegalStateException("the response is too long");
          }
          parts.add(part);
        };
    CompletableFuture<HttpResponse<Void>> pending =
        http.sendAsync(request, BodyHandlers.ofByteArrayConsumer(part -> part.ifPresent(collect)));
    try {
      // Apply the deadline here, because HttpClient's own timeout covers only the response's
      // headers.
      int status = pending.get(time.nanos(), TimeUnit.NANOSECONDS).statusCode();
      ByteBuffer body = ByteBuffer.allocate(size.get());
      parts.forEach(body::put);
      return Reading.known(new Reply(status, body.array()));
    } catch (TimeoutException late) {
      return Reading.unknown(Reason.TIMED_OUT, "timed out");
    } catch (ExecutionException failed) {
      Throwable cause = requireNonNullElse(failed.getCause(), failed);
      Reason reason = cause instanceof HttpTimeoutException ? Reason.TIMED_OUT : Reason.FAILED;
      boolean isRefused = cause instanceof ConnectException && cause.getMessage() == null;
      return Reading.unknown(reason, isRefused ? "no connection" : cause.toString());
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
      return Reading.unknown(Reason.FAILED, "interrupted");
    } finally {
      pending.cancel(true);
    }
  }

  /**
   * Describes an HTTP error status. It omits the body, because a configuration or stack trace in it
   * may contain secrets.
   */
  private static Reading<byte[]> error(int status) {
    String cause =
        switch (status) {
          case 301, 302, 303, 307, 308 ->
              ": redirects are not followed. [Hint: use the target URL]";
          case 401, 403 -> ": access denied. [Hint: check the cluster's user and password]";
          case 404 -> ": not found. [Hint: check the connector name and the cluster's URL]";
          case 409 -> ": the cluster is rebalancing";
          default -> "";
        };
    Reason reason = status == 401 || status == 403 ? Reason.MISSING_PRIVILEGE : Reason.FAILED;
    return Reading.unknown(reason, "HTTP " + status + cause);
  }
}
