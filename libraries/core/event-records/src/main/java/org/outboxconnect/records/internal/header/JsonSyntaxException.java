package org.outboxconnect.records.internal.header;

/** A text is not JSON. Says where, never what stands there: it may be confidential. */
public final class JsonSyntaxException extends Exception {

  private static final long serialVersionUID = 1L;

  JsonSyntaxException(int position, int length) {
    super("invalid JSON at character %d of %d".formatted(position, length));
  }
}
