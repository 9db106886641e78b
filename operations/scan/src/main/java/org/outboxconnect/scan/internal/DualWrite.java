package org.outboxconnect.scan.internal;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A place in the source code that publishes a message, but not atomically with the database's
 * commit.
 *
 * @param confidence {@code finding} if the scanner is certain, and {@code candidate} if it is not.
 *     The scanner is uncertain in three cases. First, the source is not Java, so it was only
 *     matched against patterns instead of being parsed. Second, a listener of in-process events
 *     sends the message, and the declared types do not show whether that listener receives the
 *     raised event. Third, the scanner found neither a transaction nor a database write.
 * @param transaction the method that begins the transaction of the database write; null if the code
 *     may run without a transaction
 */
public record DualWrite(
    String file,
    int line,
    String rule,
    String confidence,
    String reason,
    String replacement,
    @Nullable String transaction) {

  /** The kinds of dual write, by when the message is published relative to the database write. */
  public enum Rule {
    BESIDE_WRITE("A crash between the write and the publish loses one of them."),
    IN_TRANSACTION("The message is sent even if the transaction rolls back."),
    AFTER_COMMIT("A crash after the commit loses the message.");

    private final String risk;

    Rule(String risk) {
      this.risk = risk;
    }

    /** The name of the rule in reports. */
    public String id() {
      return "publish-" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a sentence that tells the user what can go wrong with this kind of dual write. */
    public String risk() {
      return risk;
    }
  }

  String location() {
    return file + ":" + line;
  }
}
