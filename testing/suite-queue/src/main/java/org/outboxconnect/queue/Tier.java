package org.outboxconnect.queue;

import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;

/** Which tests a run of the queue has. Of several tags on a test, the latest tier's decides. */
enum Tier {
  /** Integration tests with the tag {@code ci}. Maven has run the tests without a tag. */
  GATE,
  /**
   * Integration tests with the tag {@code extended}, and those without a tag on further servers.
   */
  EXTENDED;

  static final String PROPERTY = "outbox.tier";

  /** Set by a module that repeats another's tests, so that they are all in the extended tier. */
  private static final String REPEATS_GATE = "outbox.test.repeatsGate";

  /** The tier of this JVM. {@link SuiteRecorder} passes the property on to the workers. */
  static Tier current() {
    return valueOf(System.getProperty(PROPERTY, "gate").toUpperCase(Locale.ROOT));
  }

  boolean includes(TestDescriptor test) {
    Set<String> tags = test.getTags().stream().map(TestTag::getName).collect(Collectors.toSet());
    if (tags.contains("soak")) {
      return false;
    }
    if (Boolean.getBoolean(REPEATS_GATE)) {
      return this == EXTENDED;
    }
    boolean isInGate = tags.contains("ci") && !tags.contains("extended");
    return isInGate == (this == GATE);
  }
}
