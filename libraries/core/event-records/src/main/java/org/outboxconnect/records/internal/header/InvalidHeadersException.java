package org.outboxconnect.records.internal.header;

import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.records.internal.row.OutboxRow;

/**
 * Thrown if a column of an outbox row cannot be converted into record headers. Other rows of the
 * table are not affected. Retrying the same row fails again until the connector's settings change.
 * The exception holds none of the row's content.
 */
public final class InvalidHeadersException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Column column;
  private final String finding;

  InvalidHeadersException(Column column, OutboxRow row, String finding, String hint) {
    super("Column [%s] of %s %s. [Hint: %s]".formatted(column, row, finding, hint));
    this.column = column;
    this.finding = finding;
  }

  /** The column that is invalid. */
  public Column column() {
    return column;
  }

  /**
   * What is wrong with the column. The text is phrased to follow the column's name in a message,
   * for example "is NULL".
   */
  public String finding() {
    return finding;
  }
}
