package org.outboxconnect.connect.internal.delivery;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a connector restarts its tasks, and repeats a restart until every task has answered.
 * The repetition is needed because Connect never retries a task that it could not create, for
 * example because an SMT failed in {@code configure}. This class has no I/O and no thread of its
 * own. Thread-safe.
 *
 * <p>A task answers, with a {@link RestartAnswer}, as soon as Connect starts it. A task that fails
 * afterwards has therefore answered too. A task of release 0.7.0 never answers, even if it is
 * running. So a silent task, which is a task that has not answered, is restarted only while the
 * database shows it as absent (see {@link Presence}). If the connector is paused, Connect stops its
 * {@code Connector} object, and that ends the repetition.
 */
public final class StandingRestart {

  /**
   * The task setting that identifies a restart. A new value causes the restart, because Connect
   * restarts a task whose configuration changes, even if that task has failed.
   */
  static final String ID_KEY = "task.restart.id";

  private static final Logger LOG = LoggerFactory.getLogger(StandingRestart.class);

  /**
   * The shortest pause before a restart is repeated. A restart can take this long, because Connect
   * waits five seconds for a stuck task.
   */
  private static final long MIN_PAUSE_MILLIS = 10_000;

  private static final long MAX_PAUSE_MILLIS = 60_000;

  /**
   * The pause between repetitions is the restart's age divided by this number. The pause stays
   * between the minimum and the maximum above.
   */
  private static final int AGE_PER_PAUSE = 10;

  /**
   * How long the database must show the silent tasks as present before that counts as their answer.
   * If a task's worker dies, the database keeps the task's session for a while, so the task still
   * appears to be present. This constant is longer than the database keeps such a session.
   */
  private static final long PRESENCE_AS_ANSWER_MILLIS = 120_000;

  private static final int REMEMBERED_REQUESTS = 256;

  /**
   * Asks the database which of the connector's tasks are present. A task is present if it is using
   * a slot or owns a bucket, and absent if it does neither.
   */
  public interface Presence {
    /** Whether any of these tasks is absent. The result is empty if the database cannot tell. */
    Optional<Boolean> isAnyAbsent(Set<Integer> tasks);
  }

  /** A restart that some task has not answered. */
  private final class Unanswered {
    final long sinceMillis = now();
    final long firstId = id;
    final Set<Integer> answered = new HashSet<>();
    long dueMillis = sinceMillis;
    @Nullable Long presentSinceMillis;

    void postpone(long atLeastMillis) {
      long pause = Math.min((now() - sinceMillis) / AGE_PER_PAUSE, MAX_PAUSE_MILLIS);
      pause = Math.max(Math.max(pause, MIN_PAUSE_MILLIS), atLeastMillis);
      dueMillis = Math.max(dueMillis, now() + pause);
    }

    void expectAllTasks() {
      answered.clear();
      presentSinceMillis = null;
      postpone(0);
    }

    Set<Integer> silent() {
      Set<Integer> tasks = new TreeSet<>();
      IntStream.range(0, taskCount).forEach(tasks::add);
      tasks.removeAll(answered);
      return tasks;
    }
  }

  private final String connector;
  private final Ticker ticker;
  private final Runnable reconfigure;
  private final Presence presence;
  private final Deque<RestartRequest> taken = new ArrayDeque<>();
  private volatile Map<String, String> settings = Map.of();
  private volatile int taskCount = 1;
  private @Nullable Unanswered unanswered;

  /** The ID of the last restart, which is its time in epoch milliseconds. */
  private long id;

  /**
   * Creates the instance, without restarting anything yet.
   *
   * @param reconfigure makes Connect ask the connector for the tasks' settings again. Connect
   *     restarts the tasks if those settings have changed
   */
  public StandingRestart(String connector, Ticker ticker, Runnable reconfigure, Presence presence) {
    this.connector = connector;
    this.ticker = ticker;
    this.reconfigure = reconfigure;
    this.presence = presence;
  }

  /**
   * Returns what to add to the settings of each task, and notes the number of tasks. It never
   * blocks Connect's thread.
   */
  public Map<String, String> settingsOfTasks(int count) {
    taskCount = count;
    return settings;
  }

  /**
   * Restarts the tasks at a task's request, unless the same request has been received before.
   *
   * @return whether the sender can stop repeating the request
   */
  synchronized boolean take(RestartRequest request) {
    if (!taken.contains(request)) {
      taken.addLast(request);
      if (taken.size() > REMEMBERED_REQUESTS) {
        taken.removeFirst();
      }
      LOG.info("Restarting the tasks of connector [{}] at a task's request", connector);
      restart(request.stands());
    }
    return isAnswered() || !request.equals(taken.peekLast());
  }

  /**
   * Restarts the tasks, and passes them the last {@link RestartRequest}, which carries what earlier
   * tasks have found.
   *
   * @param stands whether to repeat the restart until all tasks have answered
   */
  public synchronized void restart(boolean stands) {
    advanceId();
    unanswered = stands ? new Unanswered() : null;
    reconfigureTasks();
  }

  private void advanceId() {
    id = Math.max(id + 1, ticker.epochMillis());
  }

  private void reconfigureTasks() {
    Map<String, String> changed = new HashMap<>();
    changed.put(ID_KEY, Long.toString(id));
    if (!taken.isEmpty()) {
      changed.put(RestartRequest.KEY, taken.getLast().text());
    }
    settings = Map.copyOf(changed);
    if (unanswered != null) {
      unanswered.expectAllTasks();
    }
    reconfigure.run();
  }

  /** Notes that some tasks have started. */
  synchronized void take(RestartAnswer answer) {
    Unanswered restart = unanswered;
    if (restart == null) {
      return;
    }
    if (answer.restartId() == id) {
      restart.silent().stream().filter(answer::isFrom).forEach(restart.answered::add);
      if (restart.silent().isEmpty()) {
        unanswered = null;
      }
    } else if (answer.restartId() >= restart.firstId && answer.restartId() < id) {
      // This answers an earlier repetition of the restart, so starting a task takes longer than the
      // pause. Lengthen the pause, or each repetition would interrupt the start that the previous
      // one caused.
      restart.postpone(2 * (ticker.epochMillis() - answer.restartId()));
    }
  }

  /** Whether the connector has stopped waiting for answers to the last restart. */
  synchronized boolean isAnswered() {
    return unanswered == null;
  }

  /**
   * Postpones the next repetition of a restart. Call it if the connector has been unable to receive
   * messages, so that the tasks have time to repeat the answers that it has missed.
   */
  synchronized void listensAgain() {
    if (unanswered != null) {
      unanswered.postpone(0);
    }
  }

  /**
   * Repeats an unanswered restart if its pause has elapsed. Call this method only while the
   * connector is able to receive the tasks' answers.
   */
  synchronized void repeatIfDue() {
    Unanswered restart = unanswered;
    if (restart == null || now() < restart.dueMillis) {
      return;
    }
    Optional<Boolean> isAbsent = presence.isAnyAbsent(restart.silent());
    restart.postpone(0);
    if (isAbsent.isEmpty()) {
      restart.presentSinceMillis = null;
    } else if (isAbsent.get()) {
      LOG.warn(
          "Tasks {} of connector [{}] have not started since their restart {} seconds ago. Restarting the tasks again. [Hint: their status in Kafka Connect has the cause]",
          restart.silent(),
          connector,
          TimeUnit.MILLISECONDS.toSeconds(now() - restart.sinceMillis));
      advanceId();
      reconfigureTasks();
    } else if (restart.presentSinceMillis == null) {
      restart.presentSinceMillis = now();
    } else if (now() - restart.presentSinceMillis >= PRESENCE_AS_ANSWER_MILLIS) {
      unanswered = null;
    }
  }

  private long now() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos());
  }
}
