package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.outboxconnect.scan.internal.Publish.Place;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Finds the database transaction in which a method call in the scanned source code runs. This class
 * examines the routine (method or function) that contains the call, and then that routine's
 * callers.
 */
final class Transactions {

  private final Types types;
  private final Map<Routine, List<Place>> callers = new HashMap<>();

  Transactions(Types types) {
    this.types = types;
  }

  void addCaller(Routine target, Place caller) {
    if (caller.routine() != target) {
      callers.computeIfAbsent(target, any -> new ArrayList<>()).add(caller);
    }
  }

  boolean hasCaller(Routine routine) {
    return callers.containsKey(routine);
  }

  /**
   * Returns a routine that begins the transaction in which a call runs. The result is empty if at
   * least one chain of callers reaches the call without a transaction.
   */
  Optional<Routine> around(Place place) {
    return around(place, new HashMap<>());
  }

  private Optional<Routine> around(Place place, Map<Routine, Optional<Routine>> known) {
    Routine routine = place.routine();
    boolean isAnnotated = routine.scope == Scope.TRANSACTION;
    if (place.isInTransaction() && !isAnnotated) {
      return Optional.of(routine);
    } else if (routine.scope.isDetached() || (routine.isEntryPoint && !isAnnotated)) {
      return Optional.empty();
    }
    Optional<Routine> own = isAnnotated ? Optional.of(routine) : Optional.empty();
    // Examine the callers of each routine only once, so that recursive calls in the scanned code do
    // not make this search run forever.
    if (known.putIfAbsent(routine, own) == null) {
      List<Optional<Routine>> outer =
          callersOf(routine)
              .filter(caller -> !isAnnotated || bypassesProxy(caller))
              .map(caller ->
                  caller.call().scope().isDetached()
                      ? Optional.<Routine>empty()
                      : around(caller, known))
              .toList();
      known.put(
          routine,
          outer.contains(Optional.empty())
              ? Optional.empty()
              : own.or(() -> outer.stream().flatMap(Optional::stream).findFirst()));
    }
    return known.getOrDefault(routine, own);
  }

  /**
   * Returns the method that needs {@code @Transactional} for the routine to run in a transaction.
   * Usually that is the routine itself. However, Spring ignores the annotation when a bean calls
   * its own method. So if another method of the same bean calls the routine, the result is the
   * bean's outermost method in that chain of calls.
   */
  Routine methodToAnnotate(Routine routine) {
    return outermost(routine, new HashSet<>());
  }

  private Routine outermost(Routine routine, Set<Routine> seen) {
    return callersOf(routine)
        .filter(caller ->
            bypassesProxy(caller) && around(caller).isEmpty() && seen.add(caller.routine()))
        .findFirst()
        .map(caller -> outermost(caller.routine(), seen))
        .orElse(routine);
  }

  /**
   * Whether the called routine {@code target} shares its caller's transaction, so that a rollback
   * of that transaction also undoes the changes of {@code target}.
   */
  boolean isSharedWith(Routine target, Place caller) {
    return bypassesProxy(caller) || !(target.hasOwnTransaction || target.scope.isDetached());
  }

  /**
   * Whether a Spring bean calls its own method, in which case Spring ignores {@code @Transactional}
   * and {@code @Async}.
   */
  boolean bypassesProxy(Place caller) {
    return caller.call().receiver().isEmpty()
        && types.importsFrom(caller.routine().path, "org.springframework.");
  }

  private Stream<Place> callersOf(Routine routine) {
    return callers.getOrDefault(routine, List.of()).stream();
  }
}
