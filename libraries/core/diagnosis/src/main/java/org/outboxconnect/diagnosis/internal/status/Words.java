package org.outboxconnect.diagnosis.internal.status;

import java.util.Locale;

/** Formats enum constants, so that all of the monitor's outputs spell them in the same way. */
public final class Words {

  private Words() {}

  /** The constant's name in lower case, for example {@code missing_privilege}. */
  public static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
