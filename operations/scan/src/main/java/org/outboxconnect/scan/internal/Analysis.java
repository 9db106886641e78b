package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.outboxconnect.scan.internal.DualWrite.Rule;
import org.outboxconnect.scan.internal.Routine.Call;
import org.outboxconnect.scan.internal.Routine.Scope;

/**
 * Follows calls through a program to where a publish and a database write meet. Each dual write is
 * reported once, in the innermost routine that has both.
 */
public final class Analysis {

  private static final int MAX_DEPTH = 200;

  private final Program program;
  private final Map<Routine, Set<Effect>> known = new HashMap<>();
  private final List<DualWrite> dualWrites = new ArrayList<>();
  private final List<DualWrite> inListeners = new ArrayList<>();
  private final Set<String> relays = new TreeSet<>();
  private final Set<String> outboxWrites = new TreeSet<>();
  private boolean raisesEventsWhileWriting;

  /** What a routine or call does for its callers. */
  private enum Effect {
    /** Reaches a broker, or did so in a finding or a relay. */
    SENDS,
    /** Publishes a message that is not reported yet. */
    PUBLISHES,
    /** Such a publish is on one path with a possible change. */
    PUBLISHES_WITH_CHANGE,
    WRITES,
    /** Writes, or does something that a transaction may turn into a write. */
    MAY_CHANGE,
    RAISES_EVENT
  }

  Analysis(Program program) {
    this.program = program;
    program.routines().forEach(routine -> effectsOf(routine, 0));
  }

  List<DualWrite> dualWrites() {
    return Stream.concat(
            dualWrites.stream(), inListeners.stream().filter(any -> raisesEventsWhileWriting))
        .distinct()
        .sorted(Comparator.comparing(DualWrite::file).thenComparingInt(DualWrite::line))
        .toList();
  }

  /** Where hand-written code publishes the rows of an outbox table. */
  Set<String> relays() {
    return relays;
  }

  /** Where code writes to an outbox. */
  Set<String> outboxWrites() {
    return outboxWrites;
  }

  private Set<Effect> effectsOf(Routine routine, int depth) {
    if (depth < MAX_DEPTH && known.putIfAbsent(routine, Set.of()) == null) { // ends recursion
      known.put(routine, analyze(routine, depth));
    }
    return known.getOrDefault(routine, Set.of());
  }

  private Set<Effect> effectsOf(Routine caller, Call call, int depth) {
    List<Routine> targets = program.targets(caller, call);
    Set<Effect> effects = EnumSet.noneOf(Effect.class);
    targets.forEach(each -> effects.addAll(effectsOf(each, depth + 1)));
    if (Apis.isQuery(call) && !effects.contains(Effect.WRITES)) {
      effects.remove(Effect.MAY_CHANGE);
    }
    // A stand-in, such as a NullProducer, does not show that the real client is never called.
    boolean onlyStandIns =
        Apis.isBroker(call)
            && !program.declares(call.type())
            && !effects.contains(Effect.SENDS)
            && !effects.contains(Effect.WRITES);
    if ((targets.isEmpty() || onlyStandIns) && Apis.publishes(call, caller.language)) {
      Collections.addAll(effects, Effect.SENDS, Effect.PUBLISHES);
    } else if (targets.isEmpty() && Apis.mayChange(call)) {
      effects.add(Effect.MAY_CHANGE);
    }
    // A repository of the project often hides its writes in a driver or an ORM.
    if (Apis.writes(call, caller.language)) {
      Collections.addAll(effects, Effect.WRITES, Effect.MAY_CHANGE);
    }
    if (targets.isEmpty() && Apis.raisesEvent(call)) {
      effects.add(Effect.RAISES_EVENT);
    }
    return effects;
  }

  private Set<Effect> analyze(Routine routine, int depth) {
    Map<Effect, List<Call>> calls = new EnumMap<>(Effect.class);
    for (Call call : routine.calls) {
      effectsOf(routine, call, depth)
          .forEach(effect -> calls.computeIfAbsent(effect, any -> new ArrayList<>()).add(call));
    }
    List<Call> publishes = calls.getOrDefault(Effect.PUBLISHES, List.of());
    List<Call> writes = calls.getOrDefault(Effect.WRITES, List.of());
    raisesEventsWhileWriting |=
        calls.getOrDefault(Effect.RAISES_EVENT, List.of()).stream()
            .anyMatch(call -> call.scope() == Scope.TRANSACTION || !writes.isEmpty());
    boolean onlyOutbox =
        writes.stream().allMatch(Apis::isOutbox) && routine.calls.stream().anyMatch(Apis::isOutbox);
    if (!publishes.isEmpty() && (onlyOutbox || Apis.isOutbox(routine))) {
      relays.add(routine.path + ":" + publishes.get(0).line());
      return Set.of(Effect.SENDS);
    }
    routine.calls.stream()
        .filter(
            call ->
                Apis.isOutbox(call)
                    && call.name()
                        .matches(
                            "(?i)<sql>|(append|publish|emit|save|insert|persist|create|add).*"))
        .filter(call -> !call.receiver().isEmpty() && !call.type().equals("OutboxEvent"))
        .forEach(call -> outboxWrites.add(routine.path + ":" + call.line()));
    Set<Effect> effects = EnumSet.noneOf(Effect.class);
    effects.addAll(calls.keySet());
    effects.removeAll(Set.of(Effect.PUBLISHES, Effect.PUBLISHES_WITH_CHANGE));
    for (Call publish : publishes) {
      boolean withChange =
          calls.getOrDefault(Effect.PUBLISHES_WITH_CHANGE, List.of()).contains(publish)
              || calls.getOrDefault(Effect.MAY_CHANGE, List.of()).stream()
                  .anyMatch(change -> routine.mayMakeBoth(publish, change));
      List<Call> beside =
          writes.stream().filter(write -> routine.mayMakeBoth(publish, write)).toList();
      if (!report(routine, publish, beside, withChange)) {
        effects.add(Effect.PUBLISHES);
        if (withChange) {
          effects.add(Effect.PUBLISHES_WITH_CHANGE);
        }
      }
    }
    return effects;
  }

  /** Returns whether the publish is a dual write here, and not only in a caller. */
  private boolean report(Routine routine, Call publish, List<Call> writes, boolean withChange) {
    if (publish.scope() == Scope.AFTER_COMMIT) {
      return dualWrites.add(
          finding(routine, publish, Rule.AFTER_COMMIT, "in an after-commit hook"));
    } else if (publish.scope() == Scope.TRANSACTION && withChange) {
      return dualWrites.add(finding(routine, publish, Rule.IN_TRANSACTION, "inside a transaction"));
    } else if (!writes.isEmpty()) {
      Call write =
          writes.stream()
              .min(Comparator.comparingInt(each -> Math.abs(each.line() - publish.line())))
              .orElseThrow();
      String where = "beside the database write %s on line %d".formatted(write, write.line());
      return dualWrites.add(finding(routine, publish, Rule.BESIDE_WRITE, where));
    }
    return publish.scope() == Scope.LISTENER
        && inListeners.add(
            finding(
                routine,
                publish,
                Rule.IN_TRANSACTION,
                "in a listener, which may run inside a transaction"));
  }

  private static DualWrite finding(Routine routine, Call publish, Rule rule, String where) {
    boolean certain = routine.language == Language.JAVA && !where.contains("may run");
    return new DualWrite(
        routine.path,
        publish.line(),
        rule.id(),
        certain ? "finding" : "candidate",
        "%s publishes %s. %s".formatted(publish, where, rule.risk()),
        "Call %s in the transaction of the write.".formatted(routine.language.writeCall()));
  }
}
