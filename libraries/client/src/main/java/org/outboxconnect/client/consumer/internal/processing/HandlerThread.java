package org.outboxconnect.client.consumer.internal.processing;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;

/**
 * A place other than the worker's thread in which a {@link Processor} calls the handler.
 *
 * @param thread the thread that runs a call there now, or null
 */
public record HandlerThread(ConsumerDatabase database, @Nullable Thread thread) {

  /** Creates a daemon thread, because a handler that hangs must not keep the JVM alive. */
  public static Thread daemon(Runnable task, String name) {
    Thread created = new Thread(task, "inbox-" + name);
    created.setDaemon(true);
    return created;
  }
}
