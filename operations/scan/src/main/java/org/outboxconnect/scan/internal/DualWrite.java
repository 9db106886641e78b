package org.outboxconnect.scan.internal;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A place in the source code that publishes a message, but not atomically with the database's
 * commit.
 *
 * @param confidence {@code finding} if the scanner is certain, which requires parsed Java source.
 *     It is {@code candidate} if the source is in another language and was only matched against
 *     patterns, if the publish depends on an in-process event of unknown type, or if the scanner
 *     found neither a transaction nor a write.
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

    /** What can go wrong, as a sentence. */
    public String risk() {
      return risk;
    }
  }

  String location() {
    return file + ":" + line;
  }
}
