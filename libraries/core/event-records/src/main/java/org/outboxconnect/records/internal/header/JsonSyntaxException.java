package org.outboxconnect.records.internal.header;

/**
 * A string is not valid JSON. The message gives the position but never the content, which may be
 * confidential.
 */
public final class JsonSyntaxException extends Exception {

  private static final long serialVersionUID = 1L;

  JsonSyntaxException(int position, int length) {
    super("invalid JSON at character %d of %d".formatted(position, length));
  }
}
