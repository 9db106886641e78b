package org.outboxconnect.spring.internal;

import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns about listeners that may write through R2DBC. The starter writes an event's inbox row in a
 * JDBC transaction. Writes through R2DBC do not join that transaction, so a retry can apply them
 * twice.
 */
public final class ReactiveWork {

  private static final String CONNECTION_FACTORY = "io.r2dbc.spi.ConnectionFactory";

  private static final String SAFE_FORM =
      "use a plain @KafkaListener that writes the inbox row in the reactive transaction, as in docs/guides/reactive.md#consume-an-event-once";

  /** The hint in the error for a listener that returns a future or a publisher. */
  public static final String HINT =
      "[Hint: finish JDBC work in the method, and return void. Do not block() on R2DBC work, which commits separately, so that a retry applies it twice; for that, "
          + SAFE_FORM
          + "]";

  private ReactiveWork() {}

  /**
   * Warns whenever the application has an R2DBC connection factory, because the starter cannot tell
   * whether the listener uses it.
   */
  public static void warnIfPossible(String consumer, ListableBeanFactory beans) {
    ClassLoader loader = ReactiveWork.class.getClassLoader();
    if (ClassUtils.isPresent(CONNECTION_FACTORY, loader)
        && beans.getBeanNamesForType(
                    ClassUtils.resolveClassName(CONNECTION_FACTORY, loader), true, false)
                .length
            > 0) {
      LogFactory.getLog(ReactiveWork.class)
          .warn(
              "Consumer [%s] records its events in a blocking transaction, and the application also has a ConnectionFactory. What its listener writes through R2DBC commits separately, so a retry can apply it twice. [Hint: if it writes through R2DBC, %s]"
                  .formatted(consumer, SAFE_FORM));
    }
  }
}
