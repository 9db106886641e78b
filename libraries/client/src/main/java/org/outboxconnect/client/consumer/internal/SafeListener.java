package org.outboxconnect.client.consumer.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Serializes the calls to an application's listener, and catches its exceptions. */
public final class SafeListener<L> {

  private static final Logger LOG = System.getLogger(SafeListener.class.getName());

  private final L listener;
  private final AtomicBoolean logged = new AtomicBoolean();

  /** Wraps the listener. */
  public SafeListener(L listener) {
    this.listener = listener;
  }

  /** Calls the listener and catches its exceptions, of which only the first is logged. */
  public synchronized void call(Consumer<L> event) {
    try {
      event.accept(listener);
    } catch (Exception | LinkageError | AssertionError e) {
      if (logged.compareAndSet(false, true)) {
        LOG.log(
            Level.WARNING,
            "Listener [{0}] failed, which is logged once: {1}",
            listener.getClass().getName(),
            Failures.locate(e));
      }
    }
  }
}
