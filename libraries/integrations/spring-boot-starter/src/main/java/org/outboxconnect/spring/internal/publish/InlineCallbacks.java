package org.outboxconnect.spring.internal.publish;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.outboxconnect.client.internal.CallSites;

/**
 * Recognizes a callback that runs inside a transaction because its future was already complete, as
 * that of a send to the outbox is.
 */
final class InlineCallbacks {

  private InlineCallbacks() {}

  /** The innermost one in the current stack. A method reference is named by its caller. */
  static Optional<String> current() {
    List<StackFrame> frames = StackWalker.getInstance().walk(all -> all.toList());
    List<StackFrame> callers = frames.stream().dropWhile(frame -> !runsCallback(frame)).toList();
    // Otherwise the whole transaction runs in that callback.
    if (callers.stream().noneMatch(InlineCallbacks::isOfTransaction)) {
      return Optional.empty();
    }
    return frames.subList(0, frames.size() - callers.size()).stream()
        .filter(CallSites::isApplication)
        .reduce((inner, outer) -> outer)
        .or(() -> callers.stream().filter(CallSites::isApplication).findFirst())
        .map(Object::toString);
  }

  private static boolean runsCallback(StackFrame frame) {
    return frame.getClassName().equals(CompletableFuture.class.getName())
        || frame.getClassName().equals("org.outboxconnect.client.OutboxProducer");
  }

  private static boolean isOfTransaction(StackFrame frame) {
    return frame.getClassName().startsWith("org.springframework.transaction.");
  }
}
