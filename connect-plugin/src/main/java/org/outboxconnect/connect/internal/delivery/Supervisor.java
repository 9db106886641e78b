package org.outboxconnect.connect.internal.delivery;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.History;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.connect.internal.delivery.policy.Policy;
import org.outboxconnect.connect.internal.delivery.policy.Suspects;
import org.outboxconnect.connect.internal.delivery.policy.Verdict;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link History} of what earlier tasks have found, asks the {@link Policy} what to do
 * about each observation, and requests every restart. Thread-safe.
 */
final class Supervisor {

  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

  /**
   * If a task is still running this long after it has requested a restart, it may request the
   * restart again.
   */
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(20);

  private record Request(long atNanos, boolean isAfterFault) {}

  private final Policy policy;
  private final Surroundings outside;
  private final Ticker ticker;
  private volatile History history;
  private volatile @Nullable Request last;

  /**
   * Reads what the earlier tasks have found.
   *
   * @throws ConnectException if the previous task was blocked by a missing topic, and this task
   *     cannot hold that topic's events back in order to continue with the others
   */
  Supervisor(ConnectorModel connector, Policy policy, Surroundings outside) {
    this.policy = policy;
    this.outside = outside;
    this.ticker = outside.ticker();
    this.history =
        HistoryText.read(
            RestartRequest.parse(connector.settings().get(RestartRequest.KEY)),
            ticker.epochMillis());
    List<String> blocking = policy.blockingTopics(history, ticker.epochMillis());
    if (!blocking.isEmpty()) {
      throw new ConnectException(
          "Cannot send to %s [%s]: it does not exist, and neither Connect nor the broker creates it. [Hint: create the topic, then POST /connectors/%s/restart?includeTasks=true]"
              .formatted(
                  blocking.size() > 1 ? "one of the topics" : "topic",
                  String.join(",", blocking),
                  connector.setting("name", "")));
    }
  }

  History history() {
    return history;
  }

  /**
   * Updates the history after a delivered event. It needs no lock, because Kafka acknowledges
   * records on one thread.
   */
  void delivered(Suspects.Event event) {
    history = history.afterDelivery(event);
  }

  Verdict decide(Observation observation) {
    return policy.decide(observation, history, ticker.epochMillis());
  }

  /** Acts on a measurement of the running task. */
  void watch(Observation observation) {
    Request pending = last;
    if (pending == null || ticker.nanos() - pending.atNanos >= REPEAT_NANOS) {
      restartIfDue(decide(observation));
    }
  }

  /**
   * Requests a restart if the {@link Verdict}, which is the policy's decision, calls for one. This
   * method reports the verdict's explanation to operators, and the request passes the verdict's
   * history to the new task.
   */
  void restartIfDue(Verdict verdict) {
    Verdict.Restart restart = verdict.restart();
    if (restart == null) {
      return;
    }
    last = new Request(ticker.nanos(), restart.history().origin() == History.Origin.FAULT);
    if (hasGivenUp() && !verdict.explanation().isEmpty()) {
      outside.feedback().error(verdict.explanation());
    }
    LOG.warn(
        "Restarting the task in {} seconds, with the verdict [{}]. {}",
        restart.afterSeconds(),
        verdict.action(),
        verdict.explanation());
    outside
        .timers()
        .once(
            restart.afterSeconds(),
            () ->
                outside
                    .feedback()
                    .requestRestart(HistoryText.write(restart.history(), ticker.epochMillis())));
  }

  /**
   * Whether this task has requested a restart because of a fault, and so expects no further
   * acknowledgments from its producer.
   */
  boolean hasGivenUp() {
    Request pending = last;
    return pending != null && pending.isAfterFault;
  }
}
