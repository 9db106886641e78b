package org.outboxconnect.queue;

import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;

/** Which tests a run of the queue has. Of several tags on a test, the latest tier's decides. */
enum Tier {
  /** Integration tests without a tag, or with {@code ci}. Maven has run the unit tests. */
  GATE,
  /** Integration tests with the tag {@code extended}, and the unit tests on another JDK. */
  EXTENDED;

  static final String PROPERTY = "outbox.tier";

  /** The tier of this JVM. {@link SuiteRecorder} passes the property on to the workers. */
  static Tier current() {
    return valueOf(System.getProperty(PROPERTY, "gate").toUpperCase(Locale.ROOT));
  }

  static boolean isUnitTest(String testClass) {
    return !testClass.endsWith("IT");
  }

  boolean includes(String testClass, TestDescriptor test) {
    Set<String> tags = test.getTags().stream().map(TestTag::getName).collect(Collectors.toSet());
    if (tags.contains("soak")) {
      return false;
    }
    boolean isExtended = isUnitTest(testClass) || tags.contains("extended");
    return isExtended == (this == EXTENDED);
  }
}
