package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSelection;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.InvalidHeadersException;

/**
 * Computes the checksums with which {@code outboxctl audit} compares an outbox row with its Kafka
 * record. One checksum covers the payload, and another covers the headers that the relay builds
 * from the row.
 *
 * <p>Debezium or an SMT can add further headers to the record. To leave those headers out, the
 * record's checksum is computed only from the headers that the row's checksum covers. The names of
 * these headers must therefore be kept for each row. Those names, each with the number of its
 * values, are called the row's <i>shape</i>. Each distinct shape is stored once, and rows refer to
 * it by number.
 */
final class Checksums {

  /** The shape of a row whose headers are not compared. */
  private static final short UNCOMPARED = 0;

  private static final int MAX_NAME_CHARACTERS = 200_000;

  /**
   * The headers that are not compared. A Connect worker with a tracing agent replaces the trace
   * context. {@code outboxctl replay}, which sends events again, replaces the headers that mark a
   * replay. The header {@code eventId} needs no comparison, because the audit finds a record's row
   * by that header.
   */
  private static final Set<String> IGNORED =
      Stream.concat(
              Stream.of("traceparent", "tracestate", "baggage", "eventId"),
              HeaderNames.REPLAY.stream())
          .collect(Collectors.toUnmodifiableSet());

  private final HeaderSelection selection;
  private final List<Map<String, Integer>> shapes = new ArrayList<>(List.of(Map.of()));
  private final Map<Map<String, Integer>, Short> numbers = new HashMap<>();
  private final CRC32C crc = new CRC32C();
  private int nameCharacters;
  private long uncompared;

  Checksums(HeaderSelection selection) {
    // Leave the optional header createdAt out of the checksum. Even if the relay is configured to
    // write that header, it may have sent some rows before it got that setting. The records of
    // those rows lack the header, and would not match.
    this.selection = new HeaderSelection(selection.included(), selection.excluded(), false, "");
  }

  int ofPayload(byte @Nullable [] payload) {
    crc.reset();
    update(payload);
    return (int) crc.getValue();
  }

  Rows.Content ofRow(Row row, byte @Nullable [] payload) {
    int payloadSum = ofPayload(payload);
    Map<String, List<byte @Nullable []>> headers = new TreeMap<>();
    try {
      forEachHeader(
          row,
          (name, value) -> headers.computeIfAbsent(name, first -> new ArrayList<>(1)).add(value));
    } catch (InvalidHeadersException | IllegalStateException unsendable) {
      uncompared++;
      return new Rows.Content(payloadSum, 0, UNCOMPARED);
    }
    headers.keySet().removeAll(IGNORED);
    Map<String, Integer> shape = new TreeMap<>();
    crc.reset();
    headers.forEach((name, values) -> {
      shape.put(name, values.size());
      values.forEach(this::update);
    });
    return new Rows.Content(payloadSum, (int) crc.getValue(), shapeOf(shape));
  }

  private void forEachHeader(Row row, BiConsumer<String, byte @Nullable []> action) {
    Envelope.Original original = row.original();
    if (original != null) {
      Envelopes.forEachHeader(original.headers(), action);
      return;
    }
    HeaderSet.of(row, selection)
        .forEach((name, value) -> {
          // Skip the CloudEvents headers, whose names start with ce_. If the relay has the
          // setting cloudevents.source, it replaces or drops some of the row's ce_ headers.
          if (!name.startsWith(CloudEvents.PREFIX)) {
            action.accept(name, value.getBytes(UTF_8));
          }
        });
  }

  private short shapeOf(Map<String, Integer> names) {
    Short known = numbers.get(names);
    if (known != null) {
      return known;
    } else if (nameCharacters > MAX_NAME_CHARACTERS || shapes.size() > Short.MAX_VALUE) {
      // Store no further shape, and do not compare this row's headers. Either the stored names have
      // exceeded their size limit, or the next shape's number would not fit in a short.
      uncompared++;
      return UNCOMPARED;
    }
    nameCharacters += names.keySet().stream().mapToInt(String::length).sum();
    short number = (short) shapes.size();
    shapes.add(names);
    numbers.put(names, number);
    return number;
  }

  /**
   * Whether the record has every value of each of the row's headers, in the same order. A header
   * with one value may be repeated with that value, because Debezium's router can add it again.
   */
  boolean match(Rows.Content row, Headers headers) {
    crc.reset();
    for (Map.Entry<String, Integer> expected : shapes.get(row.shape()).entrySet()) {
      List<byte @Nullable []> values = new ArrayList<>(1);
      for (Header header : headers.headers(expected.getKey())) {
        if (expected.getValue() > 1
            || values.isEmpty()
            || !Arrays.equals(values.get(0), header.value())) {
          values.add(header.value());
        }
      }
      if (values.size() != expected.getValue()) {
        return false;
      }
      values.forEach(this::update);
    }
    return row.shape() == UNCOMPARED || (int) crc.getValue() == row.headers();
  }

  /**
   * Adds a value to the checksum, followed by 0xFE, or adds only 0xFF for null. Neither byte occurs
   * in UTF-8, so neither can be mistaken for text.
   */
  private void update(byte @Nullable [] value) {
    if (value != null) {
      crc.update(value);
    }
    crc.update(value == null ? 0xFF : 0xFE);
  }

  /**
   * Returns the number of rows whose headers were not compared, either because they are invalid or
   * because too many header names were already stored.
   */
  long uncompared() {
    return uncompared;
  }
}
