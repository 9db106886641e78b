package org.outboxconnect.monitor.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.io.OutputStream;

/**
 * An HTTP response.
 *
 * @param status status code
 * @param contentType media type with charset
 * @param body writes the body; it is not called for a {@code HEAD} request
 */
record Response(int status, String contentType, Body body) {

  static final int OK = 200;
  static final int NOT_FOUND = 404;
  static final int NOT_ALLOWED = 405;
  static final int FAILED = 500;
  static final int UNAVAILABLE = 503;

  static final String JSON = "application/json";
  static final String HTML = "text/html; charset=utf-8";
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final int NO_BODY = -1;
  private static final int CHUNKED = 0;

  /** Writes a body. */
  @FunctionalInterface
  interface Body {

    void writeTo(OutputStream out) throws IOException;
  }

  static Response text(int status, String line) {
    return of(status, TEXT, line + "\n");
  }

  static Response of(int status, String contentType, String body) {
    return new Response(status, contentType, out -> out.write(body.getBytes(UTF_8)));
  }

  void send(HttpExchange exchange) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", contentType);
    if (exchange.getRequestMethod().equals("HEAD")) {
      exchange.sendResponseHeaders(status, NO_BODY);
      return;
    }
    exchange.sendResponseHeaders(status, CHUNKED);
    try (OutputStream out = exchange.getResponseBody()) {
      body.writeTo(out);
    }
  }
}
