package org.outboxconnect.monitor.internal.connect;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Backoff;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Restart;

/**
 * Decides when to restart one failed Kafka Connect task. The backoff before a restart doubles with
 * each attempt. Not thread-safe.
 */
final class RestartPlan {

  private final Restart policy;
  private int attempts;
  private boolean givenUp;
  private @Nullable Instant failedSince;
  private @Nullable Instant runningSince;

  /** What to do now. */
  enum Step {
    /** Do nothing until the next poll. */
    WAIT,
    /** Restart the task, then call {@link RestartPlan#restarted}. */
    RESTART,
    /**
     * Stop restarting the task, because all attempts are used up. This step is returned only once,
     * and later polls of the failed task return {@link #WAIT}.
     */
    GIVE_UP
  }

  RestartPlan(Restart policy) {
    this.policy = policy;
  }

  /** Chooses the next step from the task's polled state. */
  Step next(String state, Instant now) {
    return switch (state) {
      case ConnectSample.FAILED -> failed(now);
      case ConnectSample.RUNNING -> running(now);
      default -> {
        runningSince = null;
        yield Step.WAIT;
      }
    };
  }

  private Step running(Instant now) {
    failedSince = null;
    Instant since = runningSince == null ? now : runningSince;
    runningSince = since;
    if (Duration.between(since, now).compareTo(policy.longestWait()) >= 0) {
      attempts = 0;
      givenUp = false;
    }
    return Step.WAIT;
  }

  private Step failed(Instant now) {
    runningSince = null;
    Instant since = failedSince == null ? now : failedSince;
    failedSince = since;
    if (attempts >= policy.attempts()) {
      boolean first = !givenUp;
      givenUp = true;
      return first ? Step.GIVE_UP : Step.WAIT;
    }
    Duration wait = new Backoff(policy.firstWait(), policy.longestWait()).after(attempts + 1);
    return Duration.between(since, now).compareTo(wait) >= 0 ? Step.RESTART : Step.WAIT;
  }

  /** Records a restart. If the task stays failed, the next backoff starts now. */
  void restarted(Instant now) {
    attempts++;
    failedSince = now;
  }

  /** The number of consecutive restarts. */
  int attempts() {
    return attempts;
  }
}
