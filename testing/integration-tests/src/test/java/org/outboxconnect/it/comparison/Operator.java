package org.outboxconnect.it.comparison;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** Follows one side's runbook on a thread of its own, and counts the commands. */
final class Operator implements AutoCloseable {

  /** How long a symptom lasts before each step of a runbook. */
  static final Duration REACTION = Duration.ofSeconds(10);

  /** How long the last step gets to take effect before it is repeated. */
  private static final Duration REPEAT = Duration.ofSeconds(30);

  private static final Duration CHECK = Duration.ofMillis(500);

  private final String side;
  private final List<String> commands = new CopyOnWriteArrayList<>();
  private final Set<UUID> givenUp = ConcurrentHashMap.newKeySet();
  private Thread thread;
  private volatile Instant lastCommand = Instant.MIN;
  private volatile boolean busy;
  private volatile boolean closing;
  private volatile Throwable failure;

  Operator(String side) {
    this.side = side;
  }

  /** Starts to watch for the symptom. Further calls have no effect. */
  void follow(Runbook runbook) {
    if (thread == null) {
      thread = new Thread(() -> run(runbook), "operator");
      thread.start();
    }
  }

  private void run(Runbook runbook) {
    List<Action> steps = runbook.steps();
    try {
      for (int next = 0; staysStuck(runbook, next < steps.size() ? REACTION : REPEAT); next++) {
        steps.get(Math.min(next, steps.size() - 1)).run();
      }
    } catch (Exception | AssertionError e) {
      failure = e;
    }
  }

  /** Waits until the symptom has lasted this long. Returns false if it is closed before. */
  private boolean staysStuck(Runbook runbook, Duration length) throws Exception {
    Instant since = null;
    while (!closing) {
      busy = runbook.isStuck().call();
      if (!busy) {
        since = null;
      } else if (since == null) {
        since = Instant.now();
      } else if (since.plus(length).isBefore(Instant.now())) {
        return true;
      }
      LockSupport.parkNanos(CHECK.toNanos());
    }
    return false;
  }

  /** Runs one REST call or program. */
  void command(String description, Action action) throws Exception {
    Trial.log("%s, operator: %s".formatted(side, description));
    commands.add(description);
    lastCommand = Instant.now();
    action.run();
  }

  /** The operator has decided that this event will not be delivered. */
  void giveUp(UUID id) {
    givenUp.add(id);
  }

  /** Whether it sees the symptom, or is in the middle of a step. */
  boolean isBusy() {
    return busy;
  }

  List<String> commands() {
    return List.copyOf(commands);
  }

  Set<UUID> givenUp() {
    return Set.copyOf(givenUp);
  }

  /** The start of its last command, or the given time if that is later. */
  Instant lastCommandOr(Instant time) {
    Instant last = lastCommand;
    return last.isAfter(time) ? last : time;
  }

  @Override
  public void close() {
    closing = true;
    if (thread != null) {
      Parts.awaitEnd(thread);
    }
    if (failure != null) {
      throw new IllegalStateException("The operator of [%s] has failed".formatted(side), failure);
    }
  }
}
