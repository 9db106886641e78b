package org.outboxconnect.diagnosis.internal.rules;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates judgements for tests. */
public final class Judgements {

  private Judgements() {}

  /** Creates a judgement with the first kind of finding that is declared with the verdict. */
  public static Judgement of(
      Verdict verdict,
      Severity severity,
      List<Judgement.Evidence> evidence,
      String cause,
      List<Action> actions) {
    return new Judgement(verdict, severity, evidence, cause, actions, kindOf(verdict), cause);
  }

  private static @Nullable Condition kindOf(Verdict verdict) {
    if (verdict == Verdict.UNKNOWN) {
      return Condition.STATUS_UNKNOWN;
    }
    return Arrays.stream(Condition.values())
        .filter(kind -> kind.verdict() == verdict)
        .findFirst()
        .orElse(null);
  }
}
