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
import org.outboxconnect.connect.internal.delivery.restart.HistoryText;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests a restart of the task whenever the {@link Policy} decides that one is needed.
 * Thread-safe.
 *
 * <p>The policy decides from two inputs. An {@link Observation} is something that this task has
 * seen, such as a stalled record or a failure. The {@link History} is what the connector's earlier
 * tasks have learned about failing topics and events. This class keeps the history, and passes it
 * on to the next task in the restart request. All of a task's restart requests come from this
 * class.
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
   * Reads the history from the previous task's restart request, which is one of this task's
   * settings.
   *
   * @throws ConnectException if the previous task has found that a topic is missing, and this task
   *     cannot postpone that topic's events while it sends the events of other topics. The previous
   *     task could not throw this exception itself, because its thread was blocked in the send to
   *     that topic.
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

  /**
   * Asks the policy about a periodic observation of the running task, and requests a restart if one
   * is needed. Does nothing if this task has recently requested a restart.
   */
  void watch(Observation observation) {
    Request pending = last;
    if (pending == null || ticker.nanos() - pending.atNanos >= REPEAT_NANOS) {
      restartIfDue(decide(observation));
    }
  }

  /**
   * Requests a restart if the policy's decision calls for one. The decision is a {@link Verdict},
   * which also contains an explanation and an updated history. This method reports the explanation
   * to operators, and puts the history into the request for the new task.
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

  boolean hasRequestedRestart() {
    return last != null;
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
