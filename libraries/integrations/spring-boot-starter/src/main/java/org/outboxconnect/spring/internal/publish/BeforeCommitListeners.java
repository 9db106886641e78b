package org.outboxconnect.spring.internal.publish;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the BEFORE_COMMIT listeners of events that are raised during the commit, as by another such
 * listener or by an entity callback. Spring skips those listeners, because it has already copied
 * its list, so the transaction would commit without the events that they publish.
 */
final class BeforeCommitListeners {
  private static final int MAX_ROUNDS = 100;

  private final Set<TransactionSynchronization> seen =
      Collections.newSetFromMap(new IdentityHashMap<>());

  /** Call it when Spring begins to run its copy of the list. */
  BeforeCommitListeners() {
    seen.addAll(TransactionSynchronizationManager.getSynchronizations());
  }

  /**
   * Runs the skipped listeners, and then those of the events that they raise. Whatever else they
   * register, such as a MyBatis session, gets the callbacks that Spring has already made.
   *
   * @param flush writes the changes that the listeners have made to entities
   * @return whether a listener has run
   */
  boolean runSkipped(boolean isReadOnly, Runnable flush) {
    List<TransactionSynchronization> done = new ArrayList<>();
    List<TransactionSynchronization> due =
        additions().stream().filter(BeforeCommitListeners::isListener).toList();
    for (int round = 0; !due.isEmpty(); round++) {
      requireEnd(round);
      due.forEach(each -> each.beforeCommit(isReadOnly));
      if (!isReadOnly && due.stream().anyMatch(BeforeCommitListeners::isListener)) {
        flush.run();
      }
      done.addAll(due);
      due = additions();
    }
    done.forEach(TransactionSynchronization::beforeCompletion);
    return !done.isEmpty();
  }

  static void requireEnd(int round) {
    if (round == MAX_ROUNDS) {
      throw new IllegalStateException(
          "The transaction cannot commit, because its BEFORE_COMMIT listeners keep raising events for each other. [Hint: break the cycle, in which an entity callback may take part]");
    }
  }

  private List<TransactionSynchronization> additions() {
    return TransactionSynchronizationManager.getSynchronizations().stream()
        .filter(seen::add)
        .toList();
  }

  private static boolean isListener(TransactionSynchronization each) {
    return SpringInternals.LISTENER_PHASE.isMemberOf(each)
        && SpringInternals.LISTENER_PHASE.on(each) == TransactionPhase.BEFORE_COMMIT;
  }
}
