package org.outboxconnect.connect.internal.delivery.restart;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a connector restarts its tasks, and repeats a restart until every task has started.
 * This class has no I/O and no thread of its own. Thread-safe.
 *
 * <p>A restart can fail because Connect cannot create a task, for example if an SMT throws in
 * {@code configure}. Connect never retries such a task, so the connector has to repeat the restart.
 * A restart that is repeated until it succeeds is called <i>standing</i>.
 *
 * <p>As soon as Connect has started a task, the task <i>answers</i> by sending the connector a
 * {@link RestartAnswer}. The answer counts even if the task fails afterwards. A task that has not
 * answered is called <i>silent</i>.
 *
 * <p>Pausing the connector also ends the repetitions, because Connect then stops the {@code
 * Connector} object.
 */
public final class StandingRestart {

  /**
   * The task setting that identifies a restart. A new value causes the restart, because Connect
   * restarts a task whose configuration changes, even if that task has failed.
   */
  public static final String ID_KEY = "task.restart.id";

  private static final Logger LOG = LoggerFactory.getLogger(StandingRestart.class);

  /**
   * The shortest pause before a restart is repeated. Even a successful restart can take this long,
   * because Connect waits five seconds for a stuck task to stop.
   */
  private static final long MIN_PAUSE_MILLIS = 10_000;

  private static final long MAX_PAUSE_MILLIS = 60_000;

  /**
   * The divisor that determines the pause between repetitions. The pause is the time since the
   * first attempt at the restart, divided by this number. The pause stays between the minimum and
   * the maximum above.
   */
  private static final int AGE_PER_PAUSE = 10;

  private static final int REMEMBERED_REQUESTS = 256;

  /** A restart that some task has not answered. */
  private final class Unanswered {
    final long sinceMillis = now();
    final long firstId = id;
    final Set<Integer> answered = new HashSet<>();
    long dueMillis = sinceMillis;

    void postpone(long atLeastMillis) {
      long pause = Math.min((now() - sinceMillis) / AGE_PER_PAUSE, MAX_PAUSE_MILLIS);
      pause = Math.max(Math.max(pause, MIN_PAUSE_MILLIS), atLeastMillis);
      dueMillis = Math.max(dueMillis, now() + pause);
    }

    void expectAllTasks() {
      answered.clear();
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
  public StandingRestart(String connector, Ticker ticker, Runnable reconfigure) {
    this.connector = connector;
    this.ticker = ticker;
    this.reconfigure = reconfigure;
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
   * <p>A task keeps sending its request, so the same request can arrive several times.
   *
   * @return whether the task can stop sending the request. This is the case if the connector has
   *     stopped waiting for answers to the restart, or has received a newer request.
   */
  synchronized boolean take(RestartRequest request) {
    if (!taken.contains(request)) {
      taken.addLast(request);
      if (taken.size() > REMEMBERED_REQUESTS) {
        taken.removeFirst();
      }
      LOG.info("Restarting the tasks of connector [{}] at a task's request", connector);
      restart(true);
    }
    return isAnswered() || !request.equals(taken.peekLast());
  }

  /**
   * Restarts the tasks, and passes them the last {@link RestartRequest}. That request carries what
   * earlier tasks have learned about their failures.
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
      // The answer belongs to an earlier attempt, so it has arrived after the restart was repeated.
      // This shows that a task needs more time to start than the pause allows. Lengthen the pause.
      // Otherwise, each repetition would interrupt the tasks while they are still starting.
      restart.postpone(2 * (ticker.epochMillis() - answer.restartId()));
    }
  }

  /** Whether the connector has stopped waiting for answers to the last restart. */
  synchronized boolean isAnswered() {
    return unanswered == null;
  }

  /**
   * Postpones the next repetition of a restart. Call this method when the connector can receive
   * messages again after an interruption. The connector may have missed answers, and the delay
   * gives the tasks time to send them again.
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
    LOG.warn(
        "Tasks {} of connector [{}] have not started since their restart {} seconds ago. Restarting the tasks again. [Hint: their status in Kafka Connect has the cause]",
        restart.silent(),
        connector,
        TimeUnit.MILLISECONDS.toSeconds(now() - restart.sinceMillis));
    advanceId();
    reconfigureTasks();
  }

  private long now() {
    return TimeUnit.NANOSECONDS.toMillis(ticker.nanos());
  }
}
