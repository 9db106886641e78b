package org.outboxconnect.client;

import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the exceptions that {@link OutboxWriter} and {@link Inbox} throw. The message
 * says what was wrong, what was expected, in which state the transaction is and what to do. Neither
 * the message nor a cause holds payload or header values. The message omits the fields DETAIL and
 * CONTEXT of the server's error, because they quote the row. The message can, however, contain the
 * names of the payload's JSON members.
 *
 * <p>A server error that no subclass of this class describes is thrown as a {@link
 * java.sql.SQLException}.
 */
public class OutboxException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  static final int NO_EVENT = -1;

  private final int eventIndex;

  OutboxException(String message, @Nullable Throwable cause) {
    this(message, cause, NO_EVENT);
  }

  OutboxException(String message, @Nullable Throwable cause, int eventIndex) {
    super(message, cause);
    this.eventIndex = eventIndex;
  }

  /**
   * Returns the index of the refused event in the list given to {@link OutboxWriter#appendAll}. For
   * {@link OutboxWriter#append}, the index is 0. The result is empty if the error does not concern
   * a single event.
   */
  public OptionalInt eventIndex() {
    return eventIndex == NO_EVENT ? OptionalInt.empty() : OptionalInt.of(eventIndex);
  }
}
