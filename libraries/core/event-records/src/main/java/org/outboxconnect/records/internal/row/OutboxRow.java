package org.outboxconnect.records.internal.row;

import org.jspecify.annotations.Nullable;

/**
 * One outbox row, from whichever relay, with what messages need to name it: {@code toString} holds
 * none of its content.
 */
public interface OutboxRow {

  /**
   * The column's text, null for an SQL NULL.
   *
   * @throws RuntimeException if the column is missing or no text
   */
  @Nullable String nullableText(Column column);

  /**
   * The column's text.
   *
   * @throws RuntimeException if the column is missing, NULL or no text
   */
  default String text(Column column) {
    String text = nullableText(column);
    if (text == null) {
      throw new IllegalStateException("Column [%s] of %s is NULL".formatted(column, this));
    }
    return text;
  }

  /** The column's text; null for an SQL NULL, a missing column, or one that is no text. */
  @Nullable String textIfAny(Column column);

  /** The event's id, for messages. */
  String id();

  /** What stands in messages for a topic that the event can't have. */
  String topic();
}
