package org.outboxconnect.monitor.internal.http;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.internal.page.StatusPage;
import org.outboxconnect.monitor.internal.page.view.ManualPage;

/**
 * Finds the resource for a path and sends its response. Paths must match exactly. The query string
 * and the request body are ignored.
 */
final class Router implements HttpHandler {

  private static final Logger LOG = System.getLogger(Router.class.getName());
  private static final String DOCS = "/docs/";
  private static final String RUNBOOKS = DOCS + "runbooks/README.md";
  private static final String HEAD = "HEAD";
  private static final Set<String> METHODS = Set.of("GET", HEAD);
  private static final String GZIP = "gzip";
  private static final Pattern ACCEPTED_GZIP =
      Pattern.compile("(?i)(x-)?gzip(\\s*+;\\s*+q=0*+\\.?+0*+[1-9][0-9.]*+)?");
  private static final int NO_BODY = -1;
  private static final int CHUNKED = 0;
  private static final int BUFFER_BYTES = 1 << 14;

  private final Map<String, Resource> resources;

  Router(Map<String, Resource> resources) {
    this.resources = Map.copyOf(resources);
  }

  @Override
  public void handle(HttpExchange exchange) {
    try (exchange) {
      send(exchange, answer(exchange));
    } catch (IOException gone) {
      LOG.log(Level.DEBUG, "The HTTP client disconnected before the response was sent", gone);
    } catch (RuntimeException unexpected) {
      // Only log the failure. The HTTP status line has already been sent, so it is too late for an
      // error response. The client only sees the connection close.
      LOG.log(Level.ERROR, "Cannot complete an HTTP response", unexpected);
    }
  }

  private Response answer(HttpExchange exchange) {
    String path = exchange.getRequestURI().getPath();
    Resource resource = path == null ? null : find(path);
    if (resource == null) {
      return Response.text(
          Response.NOT_FOUND,
          "Not found. [Hint: try %s, %s]".formatted(String.join(", ", paths()), RUNBOOKS));
    }
    if (!METHODS.contains(exchange.getRequestMethod())) {
      exchange.getResponseHeaders().set("Allow", "GET, HEAD");
      return Response.text(Response.NOT_ALLOWED, "The monitor is read-only. Use GET or HEAD.");
    }
    try {
      return resource.answer(exchange.getRequestHeaders().getFirst("Accept"));
    } catch (RuntimeException unexpected) {
      LOG.log(Level.ERROR, "Cannot handle an HTTP request", unexpected);
      return Response.text(Response.FAILED, "Internal error. See the monitor's log.");
    }
  }

  private @Nullable Resource find(String path) {
    ManualPage page = path.startsWith(DOCS) ? ManualPage.find(path.substring(DOCS.length())) : null;
    return page == null
        ? resources.get(path)
        : accept -> Response.of(Response.OK, Response.HTML, page.render());
  }

  private List<String> paths() {
    return resources.keySet().stream().sorted().toList();
  }

  private static void send(HttpExchange exchange, Response answer) throws IOException {
    boolean zipped = acceptsGzip(exchange.getRequestHeaders());
    Headers headers = exchange.getResponseHeaders();
    headers.set("Content-Type", answer.contentType());
    headers.set("Cache-Control", "no-store");
    headers.set("Vary", "Accept, Accept-Encoding");
    headers.set("X-Content-Type-Options", "nosniff");
    headers.set("Referrer-Policy", "no-referrer");
    headers.set("Cross-Origin-Resource-Policy", "same-origin");
    headers.set("Content-Security-Policy", StatusPage.contentSecurityPolicy());
    if (zipped) {
      headers.set("Content-Encoding", GZIP);
    }
    if (HEAD.equals(exchange.getRequestMethod())) {
      exchange.sendResponseHeaders(answer.status(), NO_BODY);
      return;
    }
    exchange.sendResponseHeaders(answer.status(), CHUNKED);
    OutputStream plain = new BufferedOutputStream(exchange.getResponseBody(), BUFFER_BYTES);
    try (OutputStream body = zipped ? new GZIPOutputStream(plain) : plain) {
      answer.body().writeTo(body);
    }
  }

  /** Whether the request lists gzip as an encoding, and does not refuse it with the weight 0. */
  private static boolean acceptsGzip(Headers headers) {
    return headers.getOrDefault("Accept-Encoding", List.of()).stream()
        .flatMap(line -> Stream.of(line.split(",")))
        .anyMatch(encoding -> ACCEPTED_GZIP.matcher(encoding.strip()).matches());
  }
}
