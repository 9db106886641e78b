package org.outboxconnect.scan.internal;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Determines which callbacks in the scanned source code run after the commit or on another thread.
 * An application often passes such a callback, for example a lambda, to one of its own methods. A
 * method that receives a callback and runs it later is called a <i>helper</i> here.
 *
 * <p>Each scanned call has a {@link Scope}, which says when the call runs relative to the database
 * transaction. This class gives the calls inside a callback the scope in which the callback is run.
 */
final class Callbacks {

  private static final int MAX_HELPERS = 5;

  private final Program program;
  private final Set<Routine> done = new HashSet<>();

  private Callbacks(Program program) {
    this.program = program;
  }

  static void resolve(Program program) {
    Callbacks callbacks = new Callbacks(program);
    program.routines().forEach(callbacks::detach);
  }

  private void detach(Routine routine) {
    if (!done.add(routine)) {
      return;
    }
    for (Routine.Callback callback : routine.callbacks) {
      Call receiver = routine.calls.get(callback.receiver());
      List<Call> body = routine.calls.subList(callback.from(), callback.to());
      scopeOfArgument(routine, receiver, callback.argument(), 0)
          .map(receiver.scope()::enter)
          .ifPresent(scope ->
              body.replaceAll(call ->
                  call.in(call.scope() == receiver.scope() ? scope : scope.enter(call.scope()))));
    }
    List.copyOf(routine.calls).forEach(call -> addTasks(routine, call));
  }

  /**
   * Adds a call to the method {@code run} or {@code call} of each task that a call starts on
   * another thread. A task is an instance of one of the program's own classes.
   */
  private void addTasks(Routine routine, Call call) {
    List<String> types = List.of();
    if (call.name().equals("start") && program.types().isSubtype(call.type(), "Thread")) {
      types = List.of(call.type());
    } else if (call.arguments() != null
        && Threads.handsOver(call.type() + call.receiver(), call.name())) {
      types = call.arguments().stream().map(each -> program.typeOf(routine, each)).toList();
    }
    Scope scope = call.scope().enter(Scope.ASYNC);
    for (String type : types) {
      for (String method : List.of("run", "call")) {
        Call task =
            new Call(call.line(), type, type, method, scope, call.branch(), false, List.of());
        if (program.types().declares(type) && !program.targets(routine, task).isEmpty()) {
          routine.calls.add(task);
        }
      }
    }
  }

  /**
   * Returns the scope in which a callback runs, given that the callback is the argument of {@code
   * call} at {@code index}. The result is empty if the callback runs in the same scope as the call.
   */
  private Optional<Scope> scopeOfArgument(Routine caller, Call call, int index, int depth) {
    Optional<Scope> named =
        Optional.of(Apis.scopeOf(call.type() + call.receiver(), call.name(), Scope.PLAIN))
            .filter(Scope::isDetached);
    return depth == MAX_HELPERS
        ? named
        : program
            .declarations(caller, call)
            .flatMap(helper -> scopeOfParameter(helper, index, depth + 1).stream())
            .findFirst()
            .or(() -> named);
  }

  private Optional<Scope> scopeOfParameter(Routine helper, int index, int depth) {
    if (helper.parameterNames.isEmpty()) {
      return Optional.empty();
    }
    detach(helper);
    // Find the parameter that receives the argument. If the call has more arguments than the helper
    // has parameters, the extra arguments belong to the last parameter (varargs).
    int parameter = Math.min(index, helper.parameterNames.size() - 1);
    String name = helper.parameterNames.get(parameter);
    List<Scope> runs =
        helper.calls.stream()
            .filter(call -> call.receiver().equals(name))
            .map(Call::scope)
            .toList();
    return Stream.concat(
            runs.stream(),
            helper.calls.stream().flatMap(call -> passedOn(helper, call, parameter, depth)))
        .filter(Scope::isDetached)
        .findFirst()
        .or(() -> Optional.of(Scope.AFTER_COMMIT).filter(any -> runs.isEmpty() && isHook(helper)));
  }

  private Stream<Scope> passedOn(Routine helper, Call call, int parameter, int depth) {
    return IntStream.range(0, call.arguments() == null ? 0 : call.arguments().size())
        .filter(i -> call.argument(i).parameter() == parameter)
        .mapToObj(i -> scopeOfArgument(helper, call, i, depth).orElse(call.scope()));
  }

  /**
   * Whether the helper's class has a method {@code afterCommit()} or {@code afterCompletion}, as
   * Spring's {@code TransactionSynchronization} does. If a helper in such a class does not run its
   * callback itself, the scanner assumes that the class stores the callback and runs it after the
   * commit.
   */
  private boolean isHook(Routine helper) {
    return Stream.of("afterCommit", "afterCompletion")
        .flatMap(name -> program.named(name).stream())
        .filter(hook -> hook.owner.equals(helper.owner) && hook.path.equals(helper.path))
        .anyMatch(hook -> hook.name.equals("afterCompletion") || hook.parameterNames.isEmpty());
  }
}
