package org.outboxconnect.spring.internal;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/**
 * Refuses the listeners that can skip a record or apply it twice. With {@code outbox.strict=false},
 * it logs their problems instead, and keeps them for the health details. Thread-safe.
 */
public final class UnsafeListeners {
  private static final Log LOG = LogFactory.getLog(UnsafeListeners.class);

  private final boolean isStrict;
  private final Set<String> tolerated = new CopyOnWriteArraySet<>();
  private final Set<String> warnings = new CopyOnWriteArraySet<>();

  public UnsafeListeners(OutboxProperties properties) {
    this.isStrict = properties.isStrict();
  }

  /** Reports the problems of a listener whose annotation has this value of {@code strict}. */
  public void report(Collection<String> problems, boolean strict) {
    if (strict) {
      report(problems);
    } else {
      problems.forEach(problem -> warn("Exempt listener: " + problem));
    }
  }

  /** Throws an exception that lists the problems, if there are any. */
  public void report(Collection<String> problems) {
    if (isStrict && !problems.isEmpty()) {
      throw new IllegalStateException(
          "outbox.strict refuses unsafe listeners:\n%s\nTo accept a listener that you have checked, set strict = false on its @Idempotent or @InboxEventListener."
              .formatted(String.join("\n", problems)));
    }
    for (String problem : problems) {
      if (tolerated.add(problem)) {
        LOG.error("Unsafe listener: " + problem);
      }
    }
  }

  /** Logs a warning once. */
  public void warn(String message) {
    if (warnings.add(message)) {
      LOG.warn(message);
    }
  }

  /** The problems that {@code outbox.strict=false} has let pass. */
  public List<String> tolerated() {
    return List.copyOf(tolerated);
  }
}
