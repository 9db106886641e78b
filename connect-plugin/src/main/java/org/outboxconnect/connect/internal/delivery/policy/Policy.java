package org.outboxconnect.connect.internal.delivery.policy;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.policy.History.Fault;
import org.outboxconnect.connect.internal.delivery.policy.History.Note;
import org.outboxconnect.connect.internal.delivery.policy.History.Origin;
import org.outboxconnect.connect.internal.delivery.policy.Observation.DroppedAfterProbe;
import org.outboxconnect.connect.internal.delivery.policy.Observation.FailedAtEvent;
import org.outboxconnect.connect.internal.delivery.policy.Observation.FailedAtHeartbeat;
import org.outboxconnect.connect.internal.delivery.policy.Observation.MetricsMissing;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Outage;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Parking;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Passed;
import org.outboxconnect.connect.internal.delivery.policy.Observation.RecordRefused;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Skipped;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Stall;
import org.outboxconnect.connect.internal.delivery.policy.Observation.SuspectIsNext;
import org.outboxconnect.connect.internal.delivery.policy.Observation.TopicRefused;
import org.outboxconnect.connect.internal.delivery.policy.Verdict.Action;
import org.outboxconnect.relay.internal.kafka.TopicFacts.Access;

/**
 * Decides whether a task retries an event, holds a topic's events, parks an event or restarts. To
 * <i>hold</i> a topic's events is to postpone them while the events of other topics are sent.
 *
 * <p>A task's <i>successor</i> is the task that replaces it after a restart. To <i>probe</i> an
 * event is to try it on a copy of the SMTs and converters, without sending it.
 *
 * <p>A <i>suspect</i> is an event at which an earlier task has failed; see {@link Suspects}. One
 * failure does not show whether the event is at fault, or whether an outage makes every event fail.
 * The successor therefore lets other events go first, and then sends the suspect alone. If the
 * other events are delivered and the suspect fails again, the suspect is at fault and is parked. If
 * a second event of the same topic fails, all events of that topic become suspects.
 *
 * @param holdsTopics whether the task can ask Kafka about a topic, and hold that topic's events
 * @param heartbeatTopic the topic of the heartbeats; null if the relay sends none. The task cannot
 *     hold the records of this topic
 */
public record Policy(boolean holdsTopics, @Nullable String heartbeatTopic) {

  /**
   * The backoff before a restart, indexed by the number of tasks in a row that have failed without
   * delivering or parking an event.
   */
  private static final List<Integer> BACKOFF_SECONDS = List.of(0, 0, 0, 2, 4, 8, 15, 30);

  /** The shortest backoff after a failure that a successor is unlikely to get past at once. */
  private static final int OUTAGE_BACKOFF_SECONDS = 5;

  /**
   * A task that starts within this time after a restart request is assumed to have been started by
   * that request. A restart takes up to 10 seconds, so a task that starts later must have been
   * restarted by an operator.
   */
  private static final long RESTART_MILLIS = 20_000;

  private static final int HEALTHY_SECONDS = 10;

  /**
   * How many events of one topic Connect may skip in a row before the task holds that topic.
   * Connect skips an event of the polling relay after an exception in an SMT or a converter. The
   * relay then has to retry or park that event. Once the relay has too many such unsendable events,
   * it stops reading new events of any topic. This limit keeps the skipped events of one topic from
   * stopping all topics.
   */
  private static final int MAX_SKIPPED_IN_A_ROW = 100;

  private static final int SUSPECT_EVENT_SECONDS = 5;
  private static final int SUSPECT_TOPIC_SECONDS = 60;

  /**
   * Decides how the task should react to an observation. This method has no side effect: the caller
   * carries out the returned {@link Verdict}.
   */
  public Verdict decide(Observation observation, History history, long nowMillis) {
    if (observation instanceof Stall stall) {
      return new StallRules(this, stall, history, nowMillis).decide();
    } else if (observation instanceof MetricsMissing missing) {
      return withoutMetrics(missing, history);
    } else if (observation instanceof SuspectIsNext next) {
      return beforeSuspect(next, history);
    } else if (observation instanceof Skipped skipped) {
      return afterSkip(skipped);
    } else if (observation instanceof FailedAtEvent failed) {
      return afterFailure(failed, history.withDiagnosed(failed.event()));
    } else if (observation instanceof DroppedAfterProbe dropped) {
      return Verdict.restartNow(
          Action.PARK,
          history.withDiagnosed(dropped.event()).withFailures(0),
          "An SMT dropped event [%s] for topic [%s], which a probe had passed through the SMTs before. The SMT may have taken it for a duplicate, so the event is parked."
              .formatted(dropped.event().id(), dropped.event().topic()));
    } else if (observation instanceof FailedAtHeartbeat failed) {
      return afterOutage(
          history.withSuspects(Suspects.NONE),
          "An SMT, a converter or the producer failed with %s for a heartbeat. The worker's log has the exception."
              .formatted(failed.diagnosis().cause()));
    } else if (observation instanceof RecordRefused refused) {
      return afterRefusal(refused, history, nowMillis);
    } else if (observation instanceof TopicRefused refused) {
      return afterRefusal(refused, history, nowMillis);
    } else if (observation instanceof Outage) {
      return afterOutage(
          history,
          "An error of Kafka has failed the task. Check the brokers, and the producer's ACLs and credentials.");
    }
    return Verdict.CONTINUE;
  }

  /**
   * Returns the topics that the previous task has found missing, and whose events cannot be held.
   *
   * <p>A task should fail if it has an event for such a topic. However, the send to the missing
   * topic blocks the task's thread, so the task cannot throw an exception. The task therefore notes
   * the topic in the history, and requests a restart. Its successor calls this method when it
   * starts, and has to fail if the result is not empty.
   *
   * <p>The method ignores notes that are older than {@link #RESTART_MILLIS}. If an operator
   * restarts the failed task later, the new task therefore tries those topics again.
   */
  public List<String> blockingTopics(History history, long nowMillis) {
    List<String> topics =
        new ArrayList<>(history.topicsWith(Fault.BLOCKING, nowMillis - RESTART_MILLIS));
    history.topicsWith(Fault.MISSING, nowMillis - RESTART_MILLIS).stream()
        .filter(topic -> !canHold(topic))
        .forEach(topics::add);
    return topics;
  }

  /**
   * Whether this event is a suspect that should let another event go first. Until some event has
   * been delivered, a new failure would not show whether the suspect itself is at fault.
   */
  public static boolean isPremature(Suspects.Event event, History history, Passed passed) {
    return passed != Passed.EVENT && history.suspects().contains(event);
  }

  boolean canHold(String topic) {
    return holdsTopics && !topic.equals(heartbeatTopic);
  }

  /**
   * Restarts a healthy task whose producer has lost its metrics.
   *
   * <p>Suppose that a stuck task is restarted. Connect may start the successor while the stuck task
   * is still closing. The producers of both tasks use the same names for their MBeans, so closing
   * the old producer unregisters the new producer's MBeans. A second restart restores the MBeans,
   * because a healthy task closes its producer before its successor starts.
   */
  private static Verdict withoutMetrics(MetricsMissing missing, History history) {
    return history.origin() == Origin.FAULT && missing.seconds() >= HEALTHY_SECONDS
        ? new Verdict(
            Action.NONE,
            new Verdict.Restart(0, history.withOrigin(Origin.METRICS)),
            "Closing the previous producer has removed this one's JMX metrics.")
        : Verdict.CONTINUE;
  }

  /**
   * Decides whether the polling relay has to delay a suspect. Another record should be delivered
   * before the suspect, to show that the SMTs and converters work. The polling relay has no
   * heartbeats, so that record has to be an event. A task that has only just started therefore
   * delays the suspect, to give another event time to go first. If all events of a topic are
   * suspects, the task delays them by holding that whole topic.
   */
  private static Verdict beforeSuspect(SuspectIsNext next, History history) {
    if (next.taskSeconds() < SUSPECT_TOPIC_SECONDS
        && history.suspects().containsTopicOf(next.event())) {
      return Verdict.of(Action.HOLD_TOPIC);
    } else if (next.taskSeconds() < SUSPECT_EVENT_SECONDS
        && isPremature(next.event(), history, next.passed())) {
      return Verdict.of(Action.RETRY);
    }
    return Verdict.CONTINUE;
  }

  private static Verdict afterSkip(Skipped skipped) {
    boolean isUnreachable = skipped.diagnosis().kind() == Diagnosis.Kind.UNREACHABLE;
    if (skipped.inARow() > (isUnreachable ? 1 : MAX_SKIPPED_IN_A_ROW)) {
      return Verdict.of(Action.HOLD_TOPIC);
    } else if (skipped.diagnosis().canBeProbed()) {
      return Verdict.of(Action.PARK);
    }
    return Verdict.of(skipped.othersPass() ? Action.RETRY_AND_COUNT : Action.RETRY);
  }

  /**
   * Parks or retries an event that has caused the task to fail. An event that is retried becomes a
   * suspect, so the successor lets other events go first. As long as no record at all is delivered,
   * the failure counts as an outage, and the backoff between the restarts grows.
   */
  private static Verdict afterFailure(FailedAtEvent failed, History history) {
    Suspects suspects = history.suspects();
    String failure =
        "An SMT, a converter or the producer failed with %s for event [%s] for topic [%s]. The worker's log has the exception."
            .formatted(failed.diagnosis().cause(), failed.event().id(), failed.event().topic());
    if (failed.isOldest() && (isParkingHarmless(failed) || isAtFault(failed, suspects))) {
      return Verdict.restartNow(
          Action.PARK,
          history.withSuspects(suspects.with(failed.event())).withFailures(0),
          failure + " The event is parked.");
    }
    return afterBackoff(
        Action.RETRY,
        history.withSuspects(
            suspects.contains(failed.event())
                ? suspects.narrowedTo(failed.event())
                : suspects.with(failed.event())),
        failure + " Once the task runs again, it retries the event before it can park it.");
  }

  /**
   * Whether the event can be parked without proof that it is at fault. Parking is harmless if the
   * relay retries the parked event automatically. Suppose that the real cause is an outage of a
   * service that an SMT calls. The relay keeps probing the parked event, so it notices the end of
   * the outage, however long the outage lasts.
   */
  private static boolean isParkingHarmless(FailedAtEvent failed) {
    return failed.parking() == Parking.REPEATED
        || (failed.parking() == Parking.TEMPORARY && failed.diagnosis().canBeProbed());
  }

  /**
   * Whether the event is at fault: it is a suspect and has failed again, although this task has
   * delivered another event or a heartbeat.
   *
   * <p>A delivered heartbeat is weaker evidence than a delivered event, and is enough only under
   * two conditions. First, no other topic has a suspect. Second, when the task probed the failed
   * event, the probe did not fail with a timeout, a network error or another retriable error.
   */
  private static boolean isAtFault(FailedAtEvent failed, Suspects suspects) {
    return suspects.contains(failed.event())
        && switch (failed.passed()) {
          case EVENT -> true;
          case HEARTBEAT ->
              suspects.byTopic().size() == 1
                  && failed.diagnosis().kind() != Diagnosis.Kind.UNREACHABLE;
          case NOTHING -> false;
        };
  }

  private Verdict afterRefusal(RecordRefused refused, History history, long nowMillis) {
    if (refused.topic().equals(heartbeatTopic)) {
      return afterOutage(
          history,
          "Kafka rejected a heartbeat for topic [%s]: %s."
              .formatted(refused.topic(), refused.cause()));
    } else if (refused.wasAlone()) {
      return Verdict.restartNow(Action.PARK, history.withFailures(0), "");
    }
    return afterBackoff(
        Action.RETRY,
        history.withNote(List.of(refused.topic()), new Note(Fault.REFUSING, nowMillis, 0)),
        "");
  }

  private Verdict afterRefusal(TopicRefused refused, History history, long nowMillis) {
    String topic = refused.topic();
    boolean isMissing = refused.access() == Access.MISSING;
    if (!refused.isRecognizable() || !canHold(topic)) {
      return afterOutage(
          history,
          isMissing
              ? "The task has failed, because Connect cannot find or create the topic of a record. The task's status in Kafka Connect names it."
              : "The task has failed, because its producer may not write to topic [%s]. Grant it Write and Describe."
                  .formatted(topic));
    } else if (isMissing && refused.hasExisted()) {
      // The topic was deleted. Connect creates a topic only once per task, so the task restarts to
      // let Connect create the topic again.
      return afterBackoff(Action.RETRY, history, "");
    }
    Note note = new Note(isMissing ? Fault.MISSING : Fault.UNWRITABLE, nowMillis, 0);
    return afterBackoff(Action.HOLD_TOPIC, history.withNote(List.of(topic), note), "");
  }

  private static Verdict afterOutage(History history, String explanation) {
    History next = afterOneMoreFailure(history);
    int seconds = Math.max(OUTAGE_BACKOFF_SECONDS, BACKOFF_SECONDS.get(next.failures()));
    return Verdict.restartAfter(
        seconds, Action.RETRY, next, explanation + " The connector keeps restarting the task.");
  }

  private static Verdict afterBackoff(Action action, History history, String explanation) {
    History next = afterOneMoreFailure(history);
    return Verdict.restartAfter(BACKOFF_SECONDS.get(next.failures()), action, next, explanation);
  }

  private static History afterOneMoreFailure(History history) {
    return history.withFailures(Math.min(history.failures() + 1, BACKOFF_SECONDS.size() - 1));
  }
}
