package org.outboxconnect.test.spring;

import org.springframework.core.Ordered;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListener;

/**
 * Makes each test method see only its own events. In a test class with {@link
 * AutoConfigureOutboxTester}, this listener starts a new recorder for each test method. In a test
 * class with {@link AutoConfigureInMemoryOutbox}, it clears the outbox before each test method.
 */
final class RecordingListener implements TestExecutionListener, Ordered {

  private static final String TESTER = RecordingListener.class.getName();

  /** Runs this listener before Spring begins a test's transaction, which it does at order 4000. */
  @Override
  public int getOrder() {
    return 3950;
  }

  @Override
  public void beforeTestMethod(TestContext test) {
    if (TestContextAnnotationUtils.hasAnnotation(
        test.getTestClass(), AutoConfigureInMemoryOutbox.class)) {
      test.getApplicationContext().getBean(InMemoryOutbox.class).clear();
    }
    if (TestContextAnnotationUtils.hasAnnotation(
        test.getTestClass(), AutoConfigureOutboxTester.class)) {
      OutboxTester tester = test.getApplicationContext().getBean(OutboxTester.class);
      tester.startRecording();
      test.setAttribute(TESTER, tester);
    }
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (test.removeAttribute(TESTER) instanceof OutboxTester tester) {
      tester.stopRecording();
    }
  }
}
