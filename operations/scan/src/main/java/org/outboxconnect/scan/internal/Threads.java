package org.outboxconnect.scan.internal;

import com.github.javaparser.ast.Node;
import com.github.javaparser.ast.expr.MethodCallExpr;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognizes the calls of libraries that run their callbacks on another thread. */
final class Threads {

  private static final String ASYNC_STAGE =
      "(run|supply|then[A-Z]\\w*|whenComplete|handle|exceptionally\\w*|complete)Async";
  private static final Pattern STARTS_TASK =
      Pattern.compile(ASYNC_STAGE + "|startVirtualThread|newThread|unstarted|fork");
  private static final Pattern EXECUTOR = Pattern.compile(".*(executor|pool|scheduler|timer).*");
  private static final Pattern SUBMITS =
      Pattern.compile("execute|submit.*|schedule.*|invoke(All|Any)");

  /** The steps of a stream or a future that move the later steps to another thread. */
  private static final Pattern MOVES_LATER_STEPS =
      Pattern.compile(
          ASYNC_STAGE
              + "|parallel(Stream)?|(publish|observe|emit|subscribe|runSubscription)On|of(Virtual|Platform)");

  private static final Pattern MOVES_EARLIER_STEPS =
      Pattern.compile("parallel|(subscribe|runSubscription)On");

  private Threads() {}

  /**
   * Whether a call runs its arguments on another thread.
   *
   * @param receiver the type of the call's receiver, followed by the receiver's name
   */
  static boolean handsOver(String receiver, String name) {
    return STARTS_TASK.matcher(name).matches()
        || (name.equals(Apis.CONSTRUCTOR) && receiver.equals("ThreadThread"))
        || (SUBMITS.matcher(name).matches()
            && EXECUTOR.matcher(receiver.toLowerCase(Locale.ROOT)).matches());
  }

  /** Whether another call of the same chain moves this call's callbacks to another thread. */
  static boolean isMovedByChain(MethodCallExpr call) {
    for (Optional<MethodCallExpr> step = before(call);
        step.isPresent();
        step = before(step.get())) {
      if (MOVES_LATER_STEPS.matcher(step.get().getNameAsString()).matches()) {
        return true;
      }
    }
    for (Optional<MethodCallExpr> step = after(call); step.isPresent(); step = after(step.get())) {
      if (MOVES_EARLIER_STEPS.matcher(step.get().getNameAsString()).matches()) {
        return true;
      }
    }
    return false;
  }

  /** Whether a node is the collection of tasks that a call such as {@code invokeAll} gets. */
  static boolean isListOfTasks(Node node) {
    return node.getParentNode().orElse(null) instanceof MethodCallExpr call
        && call.getNameAsString().matches("invoke(All|Any)")
        && call.getArguments().getFirst().equals(Optional.of(node));
  }

  private static Optional<MethodCallExpr> before(MethodCallExpr call) {
    return call.getScope().flatMap(scope -> scope.toMethodCallExpr());
  }

  private static Optional<MethodCallExpr> after(MethodCallExpr call) {
    if (call.getParentNode().orElse(null) instanceof MethodCallExpr parent
        && parent.getScope().equals(Optional.of(call))) {
      return Optional.of(parent);
    }
    return Optional.empty();
  }
}
