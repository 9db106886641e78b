package org.outboxconnect.diagnosis.internal.rules;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A verdict about a slot, with its evidence.
 *
 * @param verdict the slot's state
 * @param severity how serious that state is
 * @param evidence the measurements that support the verdict
 * @param cause the likely cause, as a sentence. The sentence may begin with the problem's impact on
 *     the events, in the form "impact: reason"
 * @param advice the steps that the operator should take, in order. There are at least three if the
 *     severity is {@link Severity#WARNING} or higher
 * @param kind the kind of finding, which selects the alert and the runbook; null if the slot is
 *     healthy
 * @param reason the text of {@code cause} without the part about the impact. Another finding, such
 *     as the one about late events, can state its own impact and then quote this text
 */
public record Judgement(
    Verdict verdict,
    Severity severity,
    List<Evidence> evidence,
    String cause,
    List<Action> advice,
    @Nullable Condition kind,
    String reason) {

  private static final int ACTIONS = 3;

  /**
   * A number that supports a verdict.
   *
   * @param name its name, with its unit at the end, for example {@code retained_bytes}
   * @param value its value
   */
  public record Evidence(String name, double value) {}

  /** Requires three actions for a warning or critical judgement. */
  public Judgement {
    requireNonNull(verdict, "verdict");
    requireNonNull(cause, "cause");
    evidence = List.copyOf(evidence);
    advice = List.copyOf(advice);
    if (severity.compareTo(Severity.WARNING) >= 0 && advice.size() < ACTIONS) {
      throw new IllegalArgumentException(
          "Expected %d actions for verdict %s, found %d"
              .formatted(ACTIONS, verdict, advice.size()));
    }
  }

  /** What is wrong; empty if the slot is healthy. */
  public Optional<Diagnosis> diagnosis() {
    return kind == null || severity == Severity.OK
        ? Optional.empty()
        : Optional.of(new Diagnosis(kind, severity, cause, advice));
  }

  /** The sentence of each action. */
  public List<String> actions() {
    return advice.stream().map(Action::sentence).toList();
  }

  static Draft of(Condition kind) {
    return of(kind, kind.severity());
  }

  static Draft of(Condition kind, Severity severity) {
    return new Draft(kind.verdict(), kind, severity);
  }

  static Draft healthy(Verdict verdict) {
    return new Draft(verdict, null, Severity.OK);
  }

  Judgement raisedTo(Severity floor) {
    return new Judgement(verdict, severity.atLeast(floor), evidence, cause, advice, kind, reason);
  }

  Judgement offering(Action action) {
    return advising(Stream.concat(advice.stream(), Stream.of(action)).toList());
  }

  Judgement advising(List<Action> other) {
    return new Judgement(verdict, severity, evidence, cause, other, kind, reason);
  }

  /** Builds a judgement. A measurement that is null is left out of the evidence. */
  static final class Draft {

    private final Verdict verdict;
    private final @Nullable Condition kind;
    private final Severity severity;
    private final List<Evidence> evidence = new ArrayList<>();
    private String cause = "";
    private String reason = "";

    private Draft(Verdict verdict, @Nullable Condition kind, Severity severity) {
      this.kind = kind;
      this.verdict = verdict;
      this.severity = severity;
    }

    Draft bytes(String name, @Nullable Long bytes) {
      return bytes == null ? this : count(name + "_bytes", bytes);
    }

    /**
     * Adds a count as evidence. The count is stored as a double, so a count above 2^53 is rounded.
     */
    Draft count(String name, long count) {
      return number(name, (double) count);
    }

    Draft seconds(String name, @Nullable Duration time) {
      return time == null ? this : number(name + "_seconds", time.toMillis() / 1e3);
    }

    private Draft number(String name, double value) {
      evidence.add(new Evidence(name, value));
      return this;
    }

    Draft because(String sentence) {
      cause = sentence;
      reason = sentence;
      return this;
    }

    Draft because(String impact, String why) {
      cause = impact + ": " + why;
      reason = why;
      return this;
    }

    /** Builds the judgement. The result is never empty, but has the type that the rules return. */
    Optional<Judgement> doing(List<Action> advice) {
      return Optional.of(new Judgement(verdict, severity, evidence, cause, advice, kind, reason));
    }

    Optional<Judgement> doing(Action... advice) {
      return doing(List.of(advice));
    }

    Optional<Judgement> doing(String... advice) {
      return doing(Action.texts(advice));
    }
  }
}
