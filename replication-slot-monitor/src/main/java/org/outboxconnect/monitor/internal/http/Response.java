package org.outboxconnect.monitor.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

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
}
