package org.outboxconnect.spring.internal.publish;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.regex.Pattern;
import org.outboxconnect.client.internal.CallSites;

/**
 * Reads from the call stack whether someone would learn that the current Kafka send has failed.
 *
 * <p>A send outside a transaction usually follows a change that has already committed. If the send
 * fails and its exception is only logged, the event is lost. So the answer is yes only if the stack
 * proves it: the application has called a {@code KafkaTemplate} or {@code Outbox}, and the
 * exception can travel from there to a <i>receiver</i>. A receiver is the client of a request, a
 * test, or the program's main method.
 */
final class SendCaller {
  /**
   * Matches the methods that throw a failed send's exception. A plain producer puts the exception
   * only into a future, which its caller may ignore.
   */
  private static final Pattern SENDER =
      Pattern.compile(
          "org\\.springframework\\.kafka\\.core\\.KafkaTemplate\\.doSend|org\\.outboxconnect\\..*\\.(Jdbc|SpringDataMongo)Outbox\\.publishAll");

  private static final Pattern RECEIVER =
      Pattern.compile("(jakarta\\.servlet\\.|io\\.grpc\\.stub\\.ServerCalls|org\\.junit\\.).*");

  /**
   * Matches the methods that can keep an exception from the receiver: those of futures and reactive
   * streams, those that run callbacks after a commit or a request, Spring MVC's call of an
   * exception handler, Spring Batch, a servlet container that calls a listener, and those that
   * close the application. Schedulers, executors and listener containers need no entry, because
   * their threads have no receiver.
   */
  private static final Pattern BARRIER =
      Pattern.compile(
          """
          java\\.util\\.concurrent\\.(CompletableFuture|FutureTask|ForkJoinTask).* | reactor\\..*
          | org\\.springframework\\.(scheduling|batch|session)\\..*
          | (org\\.apache\\.catalina|org\\.eclipse\\.jetty|io\\.undertow)\\..*
          | org\\.springframework\\.web\\.servlet\\..*\\.
            (triggerAfterCompletion|applyAfterConcurrentHandlingStarted|publishRequestHandledEvent|processHandlerException)
          | org\\.springframework\\.transaction\\..*\\.invokeAfter(Commit|Completion)
          | org\\.springframework\\.context\\..*\\.(doClose|destroyBeans)
          """,
          Pattern.COMMENTS);

  private SendCaller() {}

  static boolean getsException() {
    List<StackFrame> callers =
        StackWalker.getInstance()
            .walk(frames ->
                frames.dropWhile(frame -> !SENDER.matcher(nameOf(frame)).matches()).toList());
    boolean isFromApplication = false;
    for (StackFrame frame : callers) {
      if (BARRIER.matcher(nameOf(frame)).matches()) {
        return false;
      } else if (RECEIVER.matcher(nameOf(frame)).matches()) {
        return isFromApplication;
      }
      isFromApplication |= CallSites.isApplication(frame);
    }
    return isFromApplication && callers.get(callers.size() - 1).getMethodName().equals("main");
  }

  private static String nameOf(StackFrame frame) {
    return frame.getClassName() + "." + frame.getMethodName();
  }
}
