package org.outboxconnect.spring.internal.publish;

import java.util.ArrayList;
import java.util.List;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Orders the statements of one R2DBC transaction with its end. A statement passes the gate while it
 * is handed to the driver, and the end waits until no statement is passing. No thread blocks, and
 * no foreign code runs under the lock.
 */
final class StatementGate {

  /** How far the transaction has come. It never returns to an earlier phase. */
  enum Phase {
    OPEN,
    ROLLING_BACK,
    /** Spring's callbacks for the end of the transaction may run new statements. */
    ROLLED_BACK,
    CLOSED
  }

  private final List<Sinks.Empty<Void>> waiting = new ArrayList<>();
  private Phase phase = Phase.OPEN;
  private int passing;

  synchronized Phase phase() {
    return phase;
  }

  /** Moves on to a phase, unless the transaction has already passed it. */
  synchronized void advance(Phase next) {
    if (phase.compareTo(next) < 0) {
      phase = next;
    }
  }

  /**
   * Admits a statement if the transaction is still in the phase in which the statement was created.
   * The caller must then call {@link #leave}.
   */
  synchronized boolean enter(Phase created) {
    if (phase != created || phase == Phase.ROLLING_BACK || phase == Phase.CLOSED) {
      return false;
    }
    passing++;
    return true;
  }

  void leave() {
    List<Sinks.Empty<Void>> released;
    synchronized (this) {
      if (--passing > 0) {
        return;
      }
      released = List.copyOf(waiting);
      waiting.clear();
    }
    released.forEach(each -> each.emitEmpty(Sinks.EmitFailureHandler.FAIL_FAST));
  }

  /** Returns a Mono that completes when no statement is passing. */
  synchronized Mono<Void> whenIdle() {
    if (passing == 0) {
      return Mono.empty();
    }
    Sinks.Empty<Void> idle = Sinks.empty();
    waiting.add(idle);
    return idle.asMono();
  }
}
