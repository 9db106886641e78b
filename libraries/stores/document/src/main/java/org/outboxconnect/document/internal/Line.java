package org.outboxconnect.document.internal;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Values as one line of text: URL-encoded, and separated by spaces. */
final class Line {

  private final Iterator<String> values;

  Line(String text) {
    values = List.of(text.split(" ", -1)).iterator();
  }

  static String of(Object... values) {
    return Stream.of(values)
        .map(value -> URLEncoder.encode(value.toString(), StandardCharsets.UTF_8))
        .collect(Collectors.joining(" "));
  }

  boolean hasMore() {
    return values.hasNext();
  }

  String text() {
    return URLDecoder.decode(values.next(), StandardCharsets.UTF_8);
  }

  long number() {
    return Long.parseLong(text());
  }

  Instant time() {
    return Instant.parse(text());
  }
}
