package org.outboxconnect.monitor.internal.http;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.internal.page.view.Html;
import org.outboxconnect.monitor.internal.page.view.ManualPage;

/**
 * Finds the handler for a path, and sets the headers that all responses share. Paths must match
 * exactly. The request body is ignored.
 */
final class Router implements HttpHandler {

  private static final Logger LOG = System.getLogger(Router.class.getName());
  private static final String DOCS = "/docs/";
  private static final String RUNBOOKS = DOCS + "runbooks/README.md";
  private static final Set<String> METHODS = Set.of("GET", "HEAD");
  private static final int NOT_SENT = -1;

  private final Map<String, HttpHandler> handlers;

  Router(Map<String, HttpHandler> handlers) {
    this.handlers = Map.copyOf(handlers);
  }

  @Override
  public void handle(HttpExchange exchange) {
    try (exchange) {
      setCommonHeaders(exchange.getResponseHeaders());
      route(exchange);
    } catch (IOException gone) {
      LOG.log(Level.DEBUG, "The HTTP client disconnected before the response was sent", gone);
    }
  }

  private static void setCommonHeaders(Headers headers) {
    headers.set("Cache-Control", "no-store");
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Referrer-Policy", "no-referrer");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
    headers.set("Content-Security-Policy", Html.CONTENT_SECURITY_POLICY);
  }

  private void route(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    HttpHandler handler = path == null ? null : find(path);
    if (handler == null) {
      String paths = String.join(", ", new TreeSet<>(handlers.keySet()));
      Response.text(Response.NOT_FOUND, "Not found. [Hint: try %s, %s]".formatted(paths, RUNBOOKS))
          .send(exchange);
    } else if (!METHODS.contains(exchange.getRequestMethod())) {
      exchange.getResponseHeaders().set("Allow", "GET, HEAD");
      Response.text(Response.NOT_ALLOWED, "The monitor is read-only. Use GET or HEAD.")
          .send(exchange);
    } else {
      try {
        handler.handle(exchange);
      } catch (RuntimeException unexpected) {
        fail(exchange, unexpected);
      }
    }
  }

  private @Nullable HttpHandler find(String path) {
    ManualPage page = path.startsWith(DOCS) ? ManualPage.find(path.substring(DOCS.length())) : null;
    return page == null
        ? handlers.get(path)
        : exchange -> Response.of(Response.OK, Response.HTML, page.render()).send(exchange);
  }

  /** Logs a handler's failure, and answers with 500 unless the status line was already sent. */
  static void fail(HttpExchange exchange, RuntimeException unexpected) {
    LOG.log(Level.ERROR, "Cannot handle an HTTP request", unexpected);
    if (exchange.getResponseCode() == NOT_SENT) {
      try {
        Response.text(Response.FAILED, "Internal error. See the monitor's log.").send(exchange);
      } catch (IOException gone) {
        LOG.log(Level.DEBUG, "The HTTP client disconnected before the error was sent", gone);
      }
    }
  }
}
