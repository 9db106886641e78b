package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;

/**
 * How far a relay is behind.
 *
 * @param time the length of the delay. The value is not exact: it is either an upper bound or an
 *     estimate
 * @param includesFlush whether the delay includes the wait for Kafka Connect's next offset flush.
 *     With a worker's default settings, that wait lasts up to a minute, during which the events are
 *     already in Kafka.
 */
record Delay(Duration time, boolean includesFlush) {

  /**
   * Returns the delay that the view {@code outbox_status} reports, if any. Whether that delay
   * includes the wait for an offset flush depends on the connector.
   *
   * <p>The connectors of Outbox Connect report their progress as soon as Kafka has acknowledged the
   * events, so their delay does not include that wait.
   *
   * <p>Debezium's PostgresConnector does not report its progress, so the view can only observe how
   * far the slot has advanced. The slot advances only when Kafka Connect flushes its offsets, so
   * the delay includes the wait for the next flush.
   *
   * <p>This method recognizes Debezium's connector by two signs together: the outbox has a recent
   * heartbeat, and the view does not name {@code OutboxCdcSource} as the outbox's relay.
   */
  static Optional<Delay> reported(OutboxSample outbox, Thresholds limits) {
    return outbox
        .progress()
        .map(status -> {
          Duration heartbeat = status.heartbeatAge();
          boolean beating = heartbeat != null && heartbeat.compareTo(limits.waitingWarning()) <= 0;
          return new Delay(Objects.requireNonNull(status.relayDelay()), beating && !status.isCdc());
        });
  }

  Severity severity(Thresholds limits) {
    if (includesFlush && time.compareTo(limits.confirmFlat()) <= 0) {
      return Severity.OK;
    }
    if (time.compareTo(limits.waitingCritical()) > 0) {
      return Severity.CRITICAL;
    }
    return time.compareTo(limits.waitingWarning()) > 0 ? Severity.WARNING : Severity.OK;
  }
}
