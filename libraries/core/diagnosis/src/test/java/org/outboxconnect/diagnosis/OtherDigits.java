package org.outboxconnect.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;

/** A machine whose language has digits of its own, which {@code %d} writes there. */
public final class OtherDigits {

  private OtherDigits() {}

  /** Does something there; throws what that throws. */
  public static void during(Runnable work) {
    Locale before = Locale.getDefault();
    try {
      Locale.setDefault(Locale.forLanguageTag("ar-EG-u-nu-arab"));
      assertThat("%d".formatted(47)).isNotEqualTo("47"); // or this would show nothing
      work.run();
    } finally {
      Locale.setDefault(before);
    }
  }
}
