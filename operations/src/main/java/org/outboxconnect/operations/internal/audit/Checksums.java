package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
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
 * these headers must therefore be kept for each row. That list of names is called the row's
 * <i>shape</i>. Each distinct shape is stored once, and rows refer to it by number.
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
      Set.of(
          "traceparent", "tracestate", "baggage", "outboxReplayId", "outboxReplayFor", "eventId");

  private final HeaderSelection selection;
  private final List<List<String>> shapes = new ArrayList<>(List.of(List.of()));
  private final Map<List<String>, Short> numbers = new HashMap<>();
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
    List<String> names = new ArrayList<>();
    crc.reset();
    Envelope.Original original = row.original();
    if (original != null) {
      Map<String, byte @Nullable []> last = new LinkedHashMap<>();
      Envelopes.forEachHeader(original.headers(), last::put);
      last.keySet().removeAll(IGNORED);
      last.values().forEach(this::update);
      return new Rows.Content(
          payloadSum, (int) crc.getValue(), shapeOf(new ArrayList<>(last.keySet())));
    }
    try {
      HeaderSet.of(row, selection)
          .forEach(
              (name, value) -> {
                // Also skip the CloudEvents headers, whose names start with ce_. If the relay has
                // the setting cloudevents.source, it replaces or drops some of the row's ce_
                // headers.
                if (!IGNORED.contains(name) && !name.startsWith(CloudEvents.PREFIX)) {
                  names.add(name);
                  update(value.getBytes(UTF_8));
                }
              });
    } catch (InvalidHeadersException | IllegalStateException unsendable) {
      uncompared++;
      return new Rows.Content(payloadSum, 0, UNCOMPARED);
    }
    return new Rows.Content(payloadSum, (int) crc.getValue(), shapeOf(names));
  }

  private short shapeOf(List<String> names) {
    Short known = numbers.get(names);
    if (known != null) {
      return known;
    } else if (nameCharacters > MAX_NAME_CHARACTERS || shapes.size() > Short.MAX_VALUE) {
      // Store no further shape, and do not compare this row's headers. Either the stored names have
      // exceeded their size limit, or the next shape's number would not fit in a short.
      uncompared++;
      return UNCOMPARED;
    }
    nameCharacters += names.stream().mapToInt(String::length).sum();
    short number = (short) shapes.size();
    shapes.add(names);
    numbers.put(names, number);
    return number;
  }

  boolean match(Rows.Content row, Headers headers) {
    crc.reset();
    for (String name : shapes.get(row.shape())) {
      Header header = headers.lastHeader(name);
      update(header == null ? null : header.value());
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
