package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.outboxconnect.scan.internal.Findings.Site;
import org.outboxconnect.scan.internal.Publish.Kind;
import org.outboxconnect.scan.internal.Publish.Place;
import org.outboxconnect.scan.internal.Routine.Argument;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Finds dual writes in the source code of a scanned program. A <i>routine</i> is a method or
 * function of that program. The analysis looks for routines that both publish a message and write
 * to the database. Each dual write is reported once, in the innermost routine that does both.
 *
 * <p>The analysis follows calls, and also <i>in-process events</i>, such as Spring's application
 * events. If a listener of such an event publishes a message, the routine that raises the event
 * counts as publishing that message.
 */
public final class Analysis {

  private static final int MAX_DEPTH = 200;

  private final Program program;
  private final Transactions transactions;
  private final Findings findings;
  private final Map<Routine, Effects> known = new HashMap<>();
  private final Set<String> relays = new TreeSet<>();
  private final Set<String> outboxWrites = new TreeSet<>();

  private enum Effect {
    /**
     * The code sends a message to a broker. The code has this effect even if the send has already
     * been reported as a dual write, or is part of the program's own outbox relay.
     */
    SENDS,
    /** The code sends a message or appends an event to our outbox, and is not a relay. */
    PUBLISHES,
    WRITES,
    /**
     * The code writes to the database, or makes a call that may cause a write when a transaction
     * commits. An example is a setter of an entity that an ORM manages.
     */
    MAY_CHANGE
  }

  /**
   * The effects of a routine or call that are passed on to its callers.
   *
   * @param publishes the published messages that have not yet been reported as part of a dual write
   * @param notices the calls that would behave differently if the program sent its messages through
   *     the outbox. Such a call either sends a message in an exception handler, or attaches a
   *     callback to a send. A call is included only if it would run in a caller's transaction. The
   *     scanner's report warns about these calls.
   */
  private record Effects(Set<Effect> kinds, Set<Publish> publishes, Set<Place> notices) {
    Effects() {
      this(EnumSet.noneOf(Effect.class), new LinkedHashSet<>(), new LinkedHashSet<>());
    }

    /**
     * Returns the messages of code that runs outside its caller's transaction. There, even an event
     * for the outbox, or a send that has a transaction of its own, is half of a dual write.
     */
    Set<Publish> whenDetached() {
      return publishes.isEmpty() && kinds.contains(Effect.PUBLISHES)
          ? Set.of(Publish.send(Argument.UNKNOWN))
          : publishes;
    }
  }

  /** The calls of a routine that write to the database, and those that may change data. */
  private record Changes(List<Call> writes, List<Call> possible) {
    Changes filter(Predicate<Call> condition) {
      return new Changes(
          writes.stream().filter(condition).toList(), possible.stream().filter(condition).toList());
    }
  }

  Analysis(Program program) {
    this.program = program;
    transactions = new Transactions(program.types());
    findings =
        new Findings(program.settings(), transactions, routine -> effectsOf(routine, 0).notices);
    Callbacks.resolve(program);
    program.routines().forEach(routine -> effectsOf(routine, 0));
  }

  Findings findings() {
    return findings;
  }

  /**
   * Returns the locations, as {@code path:line}, at which hand-written code publishes the rows of
   * an outbox table.
   */
  Set<String> relays() {
    return relays;
  }

  /** Returns the locations, as {@code path:line}, at which the code writes to an outbox. */
  Set<String> outboxWrites() {
    return outboxWrites;
  }

  private Effects effectsOf(Routine routine, int depth) {
    // Store an empty result before analyzing the routine. If the routine is recursive, the nested
    // call finds that result instead of starting the same analysis again.
    if (depth < MAX_DEPTH && known.putIfAbsent(routine, new Effects()) == null) {
      known.put(routine, analyze(routine, depth));
    }
    return known.getOrDefault(routine, new Effects());
  }

  private Effects effectsOf(Place place, int depth) {
    Routine caller = place.routine();
    Call call = place.call();
    List<Routine> targets = program.targets(caller, call);
    Effects effects = new Effects();
    boolean isSeparate = !targets.isEmpty();
    for (Routine target : targets) {
      transactions.addCaller(target, place);
      Effects ofTarget = effectsOf(target, depth + 1);
      effects.kinds.addAll(ofTarget.kinds);
      boolean staysOnThread = target.scope.isAsync() && transactions.bypassesProxy(place);
      for (Publish publish : ofTarget.publishes) {
        bind(staysOnThread ? publish.onSameThread() : publish, place)
            .ifPresent(effects.publishes::add);
      }
      if (transactions.isSharedWith(target, place)) {
        isSeparate = false;
        effects.notices.addAll(ofTarget.notices);
      }
    }
    if (Apis.isQuery(call) && !effects.kinds.contains(Effect.WRITES)) {
      effects.kinds.remove(Effect.MAY_CHANGE);
    }
    // The scanned code may implement a library's broker client only with stand-ins that send
    // nothing, such as a NullProducer. A call to that client can still be a send, because the
    // library's real implementation may be used at run time.
    boolean onlyStandIns =
        Apis.isBroker(call)
            && !program.types().declares(call.type())
            && !effects.kinds.contains(Effect.SENDS)
            && !effects.kinds.contains(Effect.WRITES);
    if (targets.isEmpty() && Apis.raisesEvent(call)) {
      raise(place, effects.publishes, depth);
    } else if ((targets.isEmpty() || onlyStandIns) && Apis.publishes(call, caller.language)) {
      Collections.addAll(effects.kinds, Effect.SENDS, Effect.PUBLISHES);
      effects.publishes.add(Publish.send(Apis.topicOf(call)));
    } else if (targets.isEmpty() && Apis.mayChange(call)) {
      effects.kinds.add(Effect.MAY_CHANGE);
    }
    if (targets.isEmpty() && Apis.appendsEvent(call)) {
      effects.kinds.add(Effect.PUBLISHES);
    }
    if (Apis.writes(
        call, caller.language, program.libraryTypes(caller, call), !targets.isEmpty())) {
      Collections.addAll(effects.kinds, Effect.WRITES, Effect.MAY_CHANGE);
    }
    if (call.branch().isInHandler()
        && !isSeparate
        && (effects.kinds.contains(Effect.SENDS) || !effects.publishes.isEmpty())) {
      effects.notices.add(place);
    } else if (Apis.isCallback(call)
        && caller.calls.stream().anyMatch(other -> Apis.publishes(other, caller.language))) {
      effects.notices.add(place);
    }
    return effects;
  }

  /**
   * Follows a call that raises an in-process event. It finds the listeners that may receive the
   * event, and adds the messages that those listeners publish to {@code publishes}.
   */
  private void raise(Place place, Set<Publish> publishes, int depth) {
    Argument event = place.call().argument(0);
    for (Routine listener : program.listeners()) {
      for (String type : listener.events) {
        Kind kind = delivery(place, event, type, listener).orElse(null);
        if (kind == null) {
          continue;
        }
        if (kind == Kind.EVENT) {
          transactions.addCaller(listener, place);
        }
        for (Publish publish : effectsOf(listener, depth + 1).publishes) {
          if (publish.origin() != null && publish.origin().routine() == listener) {
            publishes.add(publish.raised(kind, type, event.parameter()));
          }
        }
      }
    }
  }

  /** Returns how certain it is that a listener gets an event; empty if the types rule that out. */
  private Optional<Kind> delivery(Place place, Argument event, String listened, Routine listener) {
    Types types = program.types();
    String raised = program.typeOf(place.routine(), event);
    if (!types.isSame(listened, listener.path, place.routine().path)) {
      return Optional.empty();
    } else if (!listened.isEmpty() && types.isSubtype(raised, listened)) {
      return Optional.of(Kind.EVENT);
    }
    return raised.isEmpty() || listened.isEmpty() || types.isSubtype(listened, raised)
        ? Optional.of(Kind.POSSIBLE_EVENT)
        : Optional.empty();
  }

  /**
   * Completes the description of a message, using the arguments of the call at {@code place}. The
   * called routine publishes the message. The message can depend on a parameter of that routine in
   * two ways:
   *
   * <ul>
   *   <li>The parameter is the message's topic. This method then takes the topic from the call's
   *       argument.
   *   <li>The parameter is an in-process event that the routine raises, and a listener of that
   *       event sends the message. The type of the call's argument can then show whether the
   *       listener receives the event. If the type rules that out, the result is empty.
   * </ul>
   */
  private Optional<Publish> bind(Publish publish, Place place) {
    Argument argument = place.call().argument(publish.parameter());
    if (publish.parameter() < 0) {
      return Optional.of(publish);
    } else if (publish.kind() == Kind.SEND) {
      return Optional.of(publish.toTopic(argument));
    } else if (publish.kind() == Kind.EVENT || publish.origin() == null) {
      return Optional.of(publish.raised(Kind.EVENT, publish.event(), -1));
    }
    return delivery(place, argument, publish.event(), publish.origin().routine())
        .map(kind -> publish.raised(kind, publish.event(), argument.parameter()));
  }

  private Effects analyze(Routine routine, int depth) {
    Map<Call, Effects> calls = new LinkedHashMap<>();
    routine.calls.forEach(call -> calls.put(call, effectsOf(new Place(routine, call), depth)));
    List<Call> writes = callsWith(Effect.WRITES, calls);
    Effects effects = new Effects();
    if (isRelay(routine, calls, writes)) {
      effects.kinds.add(Effect.SENDS);
      return effects;
    }
    routine.calls.stream()
        .filter(Apis::writesOutbox)
        .forEach(call -> outboxWrites.add(routine.path + ":" + call.line()));

    List<Call> changes = callsWith(Effect.MAY_CHANGE, calls);
    calls.forEach((call, ofCall) -> {
      effects.kinds.addAll(ofCall.kinds);
      if (call.scope() == routine.scope || !call.scope().isDetached()) {
        effects.notices.addAll(ofCall.notices);
      }
      Place place = new Place(routine, call);
      Changes beside = new Changes(writes, changes).filter(each -> routine.mayMakeBoth(call, each));
      if (call.scope().isAsync()) {
        effects.publishes.addAll(handOver(place, ofCall, beside));
      } else {
        boolean isInHook = call.scope() == Scope.AFTER_COMMIT && routine.events.isEmpty();
        for (Publish publish : isInHook ? ofCall.whenDetached() : ofCall.publishes) {
          pass(place, publish, beside).ifPresent(effects.publishes::add);
        }
      }
    });
    if (!routine.events.isEmpty() && routine.scope.isDetached() && effects.publishes.isEmpty()) {
      // This routine is a listener that runs outside the transaction that raised its event. If the
      // listener both sends a message and writes to the database, that dual write has already been
      // reported. But fixing it is not enough. Suppose that the transaction that raised the event
      // commits, and the program crashes before the listener runs. The message is then still lost.
      // So also count the send as a send of the routines that raise the event.
      callsWith(Effect.PUBLISHES, calls).stream()
          .findFirst()
          .ifPresent(call ->
              effects.publishes.add(
                  Publish.send(Argument.UNKNOWN).through(new Place(routine, call))));
    }
    return effects;
  }

  /**
   * Checks a call that runs on another thread, and returns the messages for the routine's callers.
   * It compares each message with the changes of the starting thread, and with those of its own
   * thread. A transaction on its own thread can only resolve the second comparison.
   */
  private List<Publish> handOver(Place place, Effects ofCall, Changes beside) {
    Place outside = new Place(place.routine(), place.call().in(Scope.ASYNC));
    Changes ofStarter = beside.filter(each -> !each.scope().isAsync());
    List<Publish> forCallers = new ArrayList<>();
    for (Publish publish : ofCall.whenDetached()) {
      pass(outside, publish.withChange(false), ofStarter).ifPresent(forCallers::add);
    }
    Changes own = beside.filter(each -> each.scope().isAsync());
    for (Publish publish : ofCall.publishes) {
      var _ = pass(place, publish, own);
    }
    return forCallers;
  }

  /**
   * Reports a dual write if the routine that publishes the message also changes data. Otherwise,
   * this method returns the message, so that the routine's callers are checked next.
   */
  private Optional<Publish> pass(Place place, Publish inner, Changes beside) {
    Routine routine = place.routine();
    Call call = place.call();
    Publish publish = inner.withChange(inner.withChange() || !beside.possible.isEmpty());
    Optional<Call> write =
        beside.writes.stream()
            .min(Comparator.comparingInt(each -> Math.abs(each.line() - call.line())));
    if (write.isPresent() || (place.isInTransaction() && publish.withChange())) {
      findings.add(new Site(place, publish, write.orElse(null)));
      return Optional.empty();
    } else if (routine.events.isEmpty() && !call.scope().isDetached()) {
      return Optional.of(publish);
    }
    if (call.scope() == Scope.AFTER_COMMIT && publish.kind() == Kind.SEND) {
      findings.addHook(place);
    }
    return Optional.of(publish.through(place));
  }

  private boolean isRelay(Routine routine, Map<Call, Effects> calls, List<Call> writes) {
    boolean onlyOutbox =
        writes.stream().allMatch(Apis::isOutbox) && routine.calls.stream().anyMatch(Apis::isOutbox);
    Optional<Call> publish =
        calls.entrySet().stream()
            .filter(each -> !each.getValue().publishes.isEmpty())
            .map(Map.Entry::getKey)
            .findFirst()
            .filter(any -> onlyOutbox || Apis.isOutbox(routine));
    publish.ifPresent(call -> relays.add(routine.path + ":" + call.line()));
    return publish.isPresent();
  }

  private static List<Call> callsWith(Effect effect, Map<Call, Effects> calls) {
    return calls.entrySet().stream()
        .filter(each -> each.getValue().kinds.contains(effect))
        .map(Map.Entry::getKey)
        .toList();
  }
}
