package org.outboxconnect.storetests;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.stack.document.FirestoreEmulator;

/** Skips a test without Google's emulator, in CI too, which cannot install it. */
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(NeedsFirestore.Condition.class)
@interface NeedsFirestore {

  final class Condition implements ExecutionCondition {
    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      if (FirestoreEmulator.jar().isPresent()) {
        return ConditionEvaluationResult.enabled("the emulator is installed");
      }
      System.out.println("Skipping " + context.getDisplayName() + ". " + FirestoreEmulator.MISSING);
      return ConditionEvaluationResult.disabled(FirestoreEmulator.MISSING);
    }
  }
}
