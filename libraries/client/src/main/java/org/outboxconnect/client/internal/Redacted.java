package org.outboxconnect.client.internal;

import java.util.List;
import java.util.function.Function;
import org.outboxconnect.contract.internal.Causes;

/**
 * A copy of an exception and its causes without their messages, which may quote an event's payload
 * or headers.
 */
public final class Redacted extends Exception {

  private static final long serialVersionUID = 1L;

  /**
   * Copies the exception and its causes. Each copy keeps the original's stack frames, and gets its
   * message from {@code describe}.
   */
  public Redacted(Throwable original, Function<Throwable, String> describe) {
    this(Causes.of(original).toList(), describe);
  }

  private Redacted(List<Throwable> chain, Function<Throwable, String> describe) {
    super(
        describe.apply(chain.get(0)),
        chain.size() == 1 ? null : new Redacted(chain.subList(1, chain.size()), describe));
    setStackTrace(chain.get(0).getStackTrace());
  }
}
