package org.outboxconnect.records.internal.row;

import org.jspecify.annotations.Nullable;

/**
 * One outbox row, as the CDC relay or the polling relay has read it. Its {@code toString}
 * identifies the event in log and error messages, and contains none of the event's content.
 */
public interface OutboxRow {

  /**
   * The column's text, null for an SQL NULL.
   *
   * @throws RuntimeException if the column is missing or is not a string
   */
  @Nullable String nullableText(Column column);

  /**
   * The column's text.
   *
   * @throws RuntimeException if the column is missing, NULL or not a string
   */
  default String text(Column column) {
    String text = nullableText(column);
    if (text == null) {
      throw new IllegalStateException("Column [%s] of %s is NULL".formatted(column, this));
    }
    return text;
  }

  /**
   * The column's text; null for an SQL NULL, a missing column, or a column that is not a string.
   */
  @Nullable String textIfAny(Column column);

  /** The event's ID, to show in log and error messages. */
  String id();

  /**
   * A substitute for the name of the event's topic. Log and error messages show it if no valid
   * topic name can be derived for the event.
   */
  String topic();
}
