package org.outboxconnect.smt.internal.guard;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.guard.RecordSize;
import org.outboxconnect.records.internal.guard.RuleSettings;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.SendTimes;
import org.outboxconnect.smt.internal.plugin.PayloadMarker;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;

/**
 * Builds a record for the quarantine topic. The record's key and value are strings, and so are the
 * headers that this class adds. The record has to fit the producer's size limit, so any part that
 * is too long is left out, and replaced by headers with its length and its SHA-256 hash. An
 * instance builds only one record, and is used by only one thread.
 */
final class FlatRecord {

  private static final String KEY = "aggregate_id";
  private static final String VALUE = "payload";
  private static final String PREFIX = "outbox.";
  private static final String GIVEN = "given";
  private static final int LONGEST_COLUMN = 16 * 1024;

  /**
   * The internal headers with which the task of {@code OutboxCdcSource} passes information to the
   * SMTs. These headers are not copied to the quarantine record.
   */
  private static final Set<String> NOTES =
      Set.of(PayloadFormat.MARKER, CloudEvents.SOURCE, SendTimes.EXPIRY_NOTE);

  // The pieces, by name. A piece is a value, such as a column of the event's row, that may be left
  // out if the record is too large.
  private final Map<String, String> pieces = new LinkedHashMap<>();
  // The original bytes of each piece whose text only encodes those bytes, for example as Base64.
  private final Map<String, byte[]> originals = new HashMap<>();
  // The headers that this class adds and never leaves out, such as the length of an omitted piece.
  private final Headers kept = new ConnectHeaders();
  private Headers given = new ConnectHeaders();
  private PayloadFormat format = PayloadFormat.JSON;
  private boolean isIncomplete;

  /**
   * Starts the quarantine record with the headers of the record that it replaces. The headers in
   * {@link #NOTES} and those with the prefix {@code outbox.} are not copied, because they are
   * reserved for this plugin.
   */
  FlatRecord(Headers before) {
    for (Header header : before) {
      if (!header.key().startsWith(PREFIX) && !NOTES.contains(header.key())) {
        given.add(header);
      }
    }
  }

  /** Adds a column's value, unless it is null. */
  void piece(String name, @Nullable String text) {
    if (text != null) {
      pieces.put(name, text);
    }
  }

  /**
   * Sets the format in which the payload column stores the record's value, such as Base64 for a
   * binary payload. {@code OutboxConverter} then decodes the column's text before the quarantine
   * record is sent. If the text cannot be decoded in this format, the quarantine record carries the
   * text unchanged.
   */
  void valueHasFormat(PayloadFormat stored) {
    String value = pieces.get(VALUE);
    if (stored != PayloadFormat.JSON && value != null && stored.isStoredAs(value)) {
      format = stored;
      originals.put(VALUE, Objects.requireNonNullElse(stored.decode(value), new byte[0]));
      header(VALUE + ".format", stored.marker());
    }
  }

  /**
   * Adds a header that is never left out. Its text must therefore not exceed a few hundred bytes.
   */
  void header(String name, String text) {
    kept.addString(PREFIX + name, text);
  }

  /**
   * Builds the record to send instead of the given record. The new record does not keep the key and
   * the partition of the given record.
   *
   * @param maxBytes the limit for key, value and headers together, at least {@link
   *     RuleSettings#LEAST_BYTES}
   */
  <R extends ConnectRecord<R>> R replacing(R record, String topic, int maxBytes) {
    for (String name : List.copyOf(pieces.keySet())) {
      if (!name.equals(VALUE) && RecordSize.of(pieces.get(name)) > LONGEST_COLUMN) {
        leaveOut(name);
      }
    }
    while (size() > maxBytes && !(pieces.isEmpty() && given.isEmpty())) {
      leaveOutLongest();
    }
    return record.newRecord(
        topic,
        null,
        Schema.OPTIONAL_STRING_SCHEMA,
        pieces.get(KEY),
        Schema.OPTIONAL_STRING_SCHEMA,
        pieces.get(VALUE),
        record.timestamp(),
        headers());
  }

  /** Whether {@link #replacing} has left something out. */
  boolean isIncomplete() {
    return isIncomplete;
  }

  private long size() {
    return RecordSize.of(pieces.get(KEY))
        + sizeOf(VALUE)
        + RecordSize.of(new RecordHeaders(headers()));
  }

  private long sizeOf(String piece) {
    long size = RecordSize.of(pieces.get(piece));
    return piece.equals(VALUE) ? format.valueBytes(size) : size;
  }

  private Headers headers() {
    Headers headers = given.duplicate();
    pieces.forEach((name, text) -> {
      if (!name.equals(KEY) && !name.equals(VALUE)) {
        headers.addString(PREFIX + name, text);
      }
    });
    kept.forEach(headers::add);
    if (pieces.containsKey(VALUE)) {
      PayloadMarker.addTo(headers, format);
    }
    return headers;
  }

  private void leaveOutLongest() {
    String longest = GIVEN;
    long most = RecordSize.of(new RecordHeaders(given));
    for (Map.Entry<String, String> piece : pieces.entrySet()) {
      long size = sizeOf(piece.getKey());
      if (size > most) {
        longest = piece.getKey();
        most = size;
      }
    }
    leaveOut(longest);
  }

  private void leaveOut(String name) {
    byte[] content = bytesOf(name);
    pieces.remove(name);
    isIncomplete = true;
    header(name + ".length", Integer.toString(content.length));
    header(name + ".sha256", Hex.sha256(content));
  }

  private byte[] bytesOf(String name) {
    String text = pieces.get(name);
    if (text == null) {
      return leaveOutGiven();
    }
    byte[] original = originals.get(name);
    return original == null ? text.getBytes(StandardCharsets.UTF_8) : original;
  }

  private byte[] leaveOutGiven() {
    StringBuilder texts = new StringBuilder();
    for (Header header : given) {
      texts.append(header.key()).append(header.value() == null ? "" : header.value());
    }
    given = new ConnectHeaders();
    return texts.toString().getBytes(StandardCharsets.UTF_8);
  }
}
