package org.outboxconnect.monitor.internal.http;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.prometheus.metrics.exporter.common.PrometheusScrapeHandler;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.StatusBoard;
import org.outboxconnect.diagnosis.internal.thread.SmallThreads;
import org.outboxconnect.monitor.internal.config.MonitorConfig;
import org.outboxconnect.monitor.internal.json.StatusJson;
import org.outboxconnect.monitor.internal.metrics.StatusMetrics;
import org.outboxconnect.monitor.internal.page.view.Overview;

/**
 * Serves the status page, metrics, JSON and health checks over HTTP. Every response is built from
 * the results of the latest polls, which the {@link StatusBoard} supplies, so no request queries a
 * database. Thread-safe. The server starts in two steps: {@link #bind} reserves the address, and
 * {@link #serve} starts to answer requests. {@link #close} stops the server.
 *
 * <p>The server has no authentication or encryption. Its responses contain names and measurements,
 * but never table rows or secrets. If the names and measurements must be protected, put a proxy in
 * front of the server.
 */
public final class MonitorServer implements AutoCloseable {

  private static final int THREADS = 8;
  private static final int QUEUE = 64;
  private static final int IDLE_SECONDS = 60;
  private static final int BACKLOG = 64;

  private final HttpServer server;
  private final ExecutorService threads;

  private MonitorServer(HttpServer server, ExecutorService threads) {
    this.server = server;
    this.threads = threads;
  }

  /**
   * Binds the address without serving requests yet.
   *
   * @param listen the address; port 0 for any free one
   * @throws ListenException if the address can't be used
   */
  public static MonitorServer bind(MonitorConfig.Listen listen) {
    ServerLimits.apply();
    return new MonitorServer(bound(listen), threads());
  }

  /**
   * Starts to answer requests, and registers the metrics that are computed from the board's status.
   * Call this method only once.
   *
   * @param board supplies the status for each request
   * @param alive whether the monitor is polling; called for each request
   * @param registry holds the metrics to serve; this method adds the metrics that are computed from
   *     the board's status
   * @param clock used to compute the age of the status
   */
  public void serve(
      StatusBoard board, BooleanSupplier alive, PrometheusRegistry registry, InstantSource clock) {
    StatusBoard now = () -> at(board.get(), clock);
    registry.register(new StatusMetrics(now));
    server.setExecutor(threads);
    server.createContext("/", new Router(handlers(now, alive, registry)));
    server.start();
  }

  private static HttpServer bound(MonitorConfig.Listen listen) {
    try {
      InetSocketAddress address = new InetSocketAddress(listen.host(), listen.port());
      if (address.isUnresolved()) {
        throw new UnknownHostException("the host name does not resolve");
      }
      return HttpServer.create(address, BACKLOG);
    } catch (IOException refused) {
      throw new ListenException(listen, refused);
    }
  }

  /**
   * Returns a copy of the status whose timestamp is the current time. The ages in a response are
   * then measured up to now, even if no poll has changed the status for a long time.
   */
  private static MonitorStatus at(MonitorStatus status, InstantSource clock) {
    return new MonitorStatus(
        clock.instant(),
        status.pollInterval(),
        status.servers(),
        status.connectors(),
        status.canaries(),
        status.thresholds());
  }

  private static Map<String, HttpHandler> handlers(
      StatusBoard board, BooleanSupplier alive, PrometheusRegistry registry) {
    PrometheusScrapeHandler metrics = new PrometheusScrapeHandler(registry);
    return Map.of(
        "/",
        exchange ->
            Response.of(Response.OK, Response.HTML, new Overview(board.get()).render())
                .send(exchange),
        "/metrics",
        exchange -> metrics.handleRequest(new Scrape(exchange)),
        "/api/v1/slots",
        exchange -> json(board.get()).send(exchange),
        "/health/live",
        exchange -> Health.live(alive).send(exchange),
        "/health/ready",
        exchange -> Health.ready(board).send(exchange));
  }

  private static Response json(MonitorStatus status) {
    return new Response(Response.OK, Response.JSON, out -> StatusJson.writeSlots(status, out));
  }

  /**
   * Creates the thread pool that handles HTTP requests. The pool is small and has a short queue.
   * Excess requests are rejected by closing their connection.
   */
  private static ExecutorService threads() {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(QUEUE),
            new SmallThreads("outbox-monitor-http"));
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /** The port on which the server listens. */
  public int port() {
    return server.getAddress().getPort();
  }

  /** Stops at once and aborts the requests in flight. */
  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
