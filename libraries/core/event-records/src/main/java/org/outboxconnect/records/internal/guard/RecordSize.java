package org.outboxconnect.records.internal.guard;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Utf8;
import org.outboxconnect.records.internal.header.CloudEvents;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.PriorHeaders;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/**
 * Computes the size that a Kafka record has after Connect's converters have written its strings as
 * UTF-8. The size includes the key, the value, and each header's name and value. It also includes
 * the length prefixes that Kafka writes before each header's name and value. For a small header,
 * the two prefixes take two bytes together. The prefixes are negligible for a few headers, but with
 * a hundred thousand headers they could take the record over the producer's limit. Kafka's fixed
 * overhead per record is not counted.
 */
public final class RecordSize {

  /**
   * The maximum number of UTF-8 bytes per Java char. A surrogate pair takes 4 bytes, but consists
   * of two chars.
   */
  private static final int LONGEST_CHARACTER = 3;

  /**
   * An upper bound for the number of characters in the fixed-length parts of the headers that the
   * relay itself adds. Those parts are the header names, such as {@code eventId}, and the value of
   * the header {@code createdAt}.
   */
  private static final int FIXED = 64;

  private RecordSize() {}

  /**
   * Whether the character count alone proves that a record is small enough. If the result is false,
   * the caller has to count the bytes. This shortcut exists because nearly all records are far
   * below the limit, and counting bytes is the most expensive step of the check.
   */
  static boolean isSurelyWithin(long maxBytes, OutboxRow row, PriorHeaders given) {
    // Estimate the headers by the length of their JSON column, because a header with its length
    // prefixes is never longer than the JSON that it is read from. Count every column except the
    // payload more than once, because the CloudEvents headers can repeat the values of those
    // columns.
    long repeatable =
        characters(row, Column.AGGREGATE_ID)
            + characters(row, Column.HEADERS)
            + characters(row, Column.EVENT_TYPE);
    long characters =
        characters(row, Column.PAYLOAD) + 2 * repeatable + 3 * characters(row, Column.ID) + FIXED;
    long others = CloudEvents.FIXED_BYTES + of(given);
    return LONGEST_CHARACTER * characters + others <= maxBytes;
  }

  private static long characters(OutboxRow row, Column column) {
    String text = row.nullableText(column);
    return text == null ? 0 : text.length();
  }

  /**
   * Returns the size in bytes of a row's record. The row must already have passed the other checks
   * of {@link RowRules}.
   */
  static long of(OutboxRow row, long valueBytes, HeaderSet headers, PriorHeaders given) {
    long[] added = {0};
    headers.forEach((name, value) -> added[0] += of(name, value));
    return Utf8.length(row.text(Column.AGGREGATE_ID))
        + valueBytes
        + given.sum((name, value) -> headers.replaces(name) ? 0 : of(name, value))
        + added[0]
        + of(HeaderNames.ID, row.text(Column.ID)); // Debezium's EventRouter adds the header id.
  }

  /** The size of all these headers. */
  public static long of(PriorHeaders headers) {
    return headers.sum(RecordSize::of);
  }

  /**
   * The size of one header. The header {@link PayloadFormat#MARKER} counts as 0, because {@code
   * OutboxConverter} removes it before the record is sent.
   */
  private static long of(String name, @Nullable Object value) {
    return name.equals(PayloadFormat.MARKER)
        ? 0
        : withLength(Utf8.length(name)) + withLength(of(value));
  }

  /**
   * Adds the size of the length prefix, which Kafka's record format writes before the bytes as a
   * zigzag varint.
   */
  private static long withLength(long bytes) {
    long length = 1;
    for (long left = (2 * bytes) >>> 7; left > 0; left >>>= 7) {
      length++;
    }
    return length + bytes;
  }

  /** The size of a key, a value, or the value of a header. */
  public static long of(@Nullable Object text) {
    return text == null ? 0 : Utf8.length(text.toString());
  }
}
