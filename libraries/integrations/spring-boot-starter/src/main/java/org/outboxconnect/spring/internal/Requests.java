package org.outboxconnect.spring.internal;

import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * Detects whether the record that is being sent is a <i>request</i>: a record for which a {@code
 * ReplyingKafkaTemplate} awaits a reply. A request cannot join a database transaction, because it
 * would be published only after the commit, while the sender is already waiting for the reply.
 *
 * <p>This class searches the call stack for that template. Checking the record's reply headers
 * instead would be unreliable, because their names can be changed, and forwarded records have them
 * too.
 */
public final class Requests {

  /**
   * How many stack frames are searched. The template's call is about 12 frames up the stack, and
   * further if the application has added post-processors.
   */
  private static final int TEMPLATE_DEPTH = 42;

  private static final Set<String> TRACE_HEADERS =
      Set.of("traceparent", "tracestate", "baggage", "b3");
  private static final ThreadLocal<Boolean> IS_POSSIBLE = ThreadLocal.withInitial(() -> true);

  private Requests() {}

  /**
   * Runs a send, and notes for its duration whether the record can be a request. A request always
   * has a header with a correlation ID. If the record has no headers other than trace headers, it
   * cannot be a request, so {@link #isSending} skips its slow search of the stack during that send.
   */
  public static <T> T send(Stream<String> headers, Callable<T> send) throws Exception {
    boolean outer = IS_POSSIBLE.get();
    try {
      IS_POSSIBLE.set(!headers.allMatch(TRACE_HEADERS::contains));
      return send.call();
    } finally {
      IS_POSSIBLE.set(outer);
    }
  }

  /** Whether the current thread is sending a request. */
  public static boolean isSending() {
    return IS_POSSIBLE.get()
        && StackWalker.getInstance()
            .walk(frames -> frames.limit(TEMPLATE_DEPTH).anyMatch(Requests::awaitsReply));
  }

  private static boolean awaitsReply(StackWalker.StackFrame frame) {
    return frame.getClassName().endsWith(".kafka.requestreply.ReplyingKafkaTemplate")
        && frame.getMethodName().equals("sendAndReceive");
  }
}
