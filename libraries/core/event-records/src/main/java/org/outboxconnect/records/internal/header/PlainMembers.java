package org.outboxconnect.records.internal.header;

/**
 * Splits the usual headers without a parser: an object of strings that have no escapes, spaced as
 * jsonb prints it. Creating Jackson's parser for them makes the SMT chain more than 50% slower.
 */
final class PlainMembers {

  private static final String AFTER_NAME = "\": \"";
  private static final String AFTER_VALUE = "\", \"";
  private static final int FIRST_NAME = "{\"".length();

  private PlainMembers() {}

  static boolean matches(String text) {
    if (!text.startsWith("{\"")) {
      return text.equals("{}");
    }
    for (int at = FIRST_NAME; ; at += AFTER_VALUE.length()) {
      at = endOfPlain(text, at);
      if (!text.startsWith(AFTER_NAME, at)) {
        return false;
      }
      at = endOfPlain(text, at + AFTER_NAME.length());
      if (!text.startsWith(AFTER_VALUE, at)) {
        return at == text.length() - 2 && text.endsWith("\"}");
      }
    }
  }

  /** Hands the members of a text that {@link #matches} to the sink. */
  static void split(String text, JsonReader.Sink sink) {
    for (int name = FIRST_NAME; name < text.length(); ) {
      int value = text.indexOf('"', name) + AFTER_NAME.length();
      int end = text.indexOf('"', value);
      sink.member(text.substring(name, value - AFTER_NAME.length()), text.substring(value, end));
      name = end + AFTER_VALUE.length();
    }
  }

  private static int endOfPlain(String text, int start) {
    for (int at = start; at < text.length(); at++) {
      char c = text.charAt(at);
      if (c < ' ' || c == '"' || c == '\\') {
        return at;
      }
    }
    return text.length();
  }
}
