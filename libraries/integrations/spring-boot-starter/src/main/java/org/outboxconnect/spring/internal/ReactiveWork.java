package org.outboxconnect.spring.internal;

import java.util.Optional;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Finds listeners that may write through R2DBC. The starter writes an event's inbox row in a JDBC
 * transaction. Writes through R2DBC do not join that transaction, so a retry can apply them twice.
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
   * Returns a problem whenever the application has an R2DBC connection factory, because the starter
   * cannot tell whether the listener uses it. The text has no subject, because the caller puts the
   * listener's name in front of it.
   */
  public static Optional<String> problem(ListableBeanFactory beans) {
    ClassLoader loader = ReactiveWork.class.getClassLoader();
    if (ClassUtils.isPresent(CONNECTION_FACTORY, loader)
        && beans.getBeanNamesForType(
                    ClassUtils.resolveClassName(CONNECTION_FACTORY, loader), true, false)
                .length
            > 0) {
      return Optional.of(
          "records its events in a blocking transaction, and the application also has a ConnectionFactory. What it writes through R2DBC commits separately, so a retry can apply it twice. [Hint: if it writes through R2DBC, %s; if it does not, set strict = false on its annotation]"
              .formatted(SAFE_FORM));
    }
    return Optional.empty();
  }
}
