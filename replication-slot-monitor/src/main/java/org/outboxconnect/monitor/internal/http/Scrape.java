package org.outboxconnect.monitor.internal.http;

import com.sun.net.httpserver.HttpExchange;
import io.prometheus.metrics.exporter.httpserver.HttpExchangeAdapter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A request for Prometheus's scrape handler, whose failures are treated like those of every other
 * route. By default, that handler sends a stack trace to the client, and logs a client that
 * disconnects as a severe error.
 */
final class Scrape extends HttpExchangeAdapter {

  private final HttpExchange exchange;

  Scrape(HttpExchange exchange) {
    super(exchange);
    this.exchange = exchange;
  }

  /** Hides a wish for protobuf, which the handler would choose although its writer is absent. */
  @Override
  public HttpRequest getRequest() {
    return new HttpRequest() {
      @Override
      public @Nullable String getHeader(String name) {
        String value = super.getHeader(name);
        return value == null ? null : value.replace("application/vnd.google.protobuf", "");
      }
    };
  }

  @Override
  public void handleException(IOException gone) throws IOException {
    throw gone;
  }

  @Override
  public void handleException(RuntimeException unexpected) {
    Router.fail(exchange, unexpected);
  }
}
