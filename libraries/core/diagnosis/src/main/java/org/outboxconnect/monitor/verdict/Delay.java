package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.monitor.sample.OutboxSample;

/**
 * How far a relay is behind.
 *
 * @param time the delay, which is either an upper bound or an estimate
 * @param includesFlush whether the delay includes the wait for Kafka Connect's next offset flush.
 *     With a worker's default settings, that wait lasts up to a minute, during which the events are
 *     already in Kafka.
 */
record Delay(Duration time, boolean includesFlush) {

  /**
   * Returns the delay that {@code outbox_status} reports, if any. The connectors of Outbox Connect
   * report their progress as soon as Kafka has acknowledged the events. Debezium's
   * PostgresConnector writes heartbeats but does not report its progress, so its progress shows
   * only when the slot advances. The slot advances only when Kafka Connect flushes its offsets, so
   * that connector's delay includes the wait for the next flush.
   */
  static Optional<Delay> reported(OutboxSample outbox, Thresholds limits) {
    return outbox
        .progress()
        .map(
            status -> {
              Duration heartbeat = status.heartbeatAge();
              boolean beating =
                  heartbeat != null && heartbeat.compareTo(limits.waitingWarning()) <= 0;
              return new Delay(
                  Objects.requireNonNull(status.relayDelay()), beating && !status.isCdc());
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
