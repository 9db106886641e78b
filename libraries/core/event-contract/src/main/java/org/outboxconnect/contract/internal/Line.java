package org.outboxconnect.contract.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a list of values as one line of text, and reads them back. The values are URL-encoded and
 * separated by spaces.
 */
public final class Line {
  // Stands for a null value. No other value is written like this, because URLEncoder escapes ~.
  private static final String NULL = "~";

  private final Iterator<String> values;

  /** Creates a reader for a line that {@link #of} has written. Each read returns the next value. */
  public Line(String text) {
    values = List.of(text.split(" ", -1)).iterator();
  }

  /** Writes a line. */
  public static String of(@Nullable Object... values) {
    return Stream.of(values)
        .map(value -> value == null ? NULL : URLEncoder.encode(value.toString(), UTF_8))
        .collect(Collectors.joining(" "));
  }

  public boolean hasMore() {
    return values.hasNext();
  }

  public Optional<String> optional() {
    return Optional.of(values.next())
        .filter(value -> !value.equals(NULL))
        .map(value -> URLDecoder.decode(value, UTF_8));
  }

  public String text() {
    return optional().orElseThrow();
  }

  public long number() {
    return Long.parseLong(text());
  }

  public Instant time() {
    return Instant.parse(text());
  }
}
