package org.outboxconnect.operations.internal.undelivered;

import java.util.Base64;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Utf8;

/**
 * The value of a record, in a form that is safe to print.
 *
 * @param form text, base64, tombstone or unavailable
 */
record Value(String form, @Nullable String text) {

  static final Value UNAVAILABLE = new Value("unavailable", null);

  static Value of(byte @Nullable [] bytes) {
    if (bytes == null) {
      return new Value("tombstone", null);
    }
    String text = Utf8.decode(bytes);
    return text != null
            && text.chars().allMatch(c -> c >= ' ' || c == '\t' || c == '\r' || c == '\n')
        ? new Value("text", text)
        : new Value("base64", Base64.getEncoder().encodeToString(bytes));
  }

  /** From the text of a column {@code payload}, which is shown as it is if it is malformed. */
  static Value stored(PayloadFormat format, @Nullable String column) {
    if (column == null) {
      return UNAVAILABLE;
    }
    return format.isStoredAs(column) ? of(format.decode(column)) : new Value("text", column);
  }
}
