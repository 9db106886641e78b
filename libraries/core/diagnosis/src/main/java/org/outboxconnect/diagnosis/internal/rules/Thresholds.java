package org.outboxconnect.diagnosis.internal.rules;

import java.time.Duration;

/**
 * The thresholds at which the monitor's rules report a finding. Here, a consumer is the connector
 * or standby that reads a slot.
 *
 * @param silentWarning how long the consumer may send no status update before that causes a
 *     warning; the default is three times Debezium's status interval of 10 s
 * @param silentCritical how long the consumer may send no status update before the finding becomes
 *     critical; the default is 60 s, like that of {@code wal_sender_timeout}. PostgreSQL closes a
 *     silent connection after that timeout, unless the timeout is disabled
 * @param inactiveWarning how long a slot whose retained WAL is growing may have no consumer before
 *     that causes a warning; the default is longer than a restart of a connector takes
 * @param inactiveCritical how long a slot whose retained WAL is growing may have no consumer before
 *     the finding becomes critical
 * @param waitingCritical the age of the oldest undelivered event at which a finding becomes
 *     critical; it applies both to the finding that an outbox's events are late, and to the finding
 *     that no relay reads a slot
 * @param confirmFlat how long a consumer may confirm no WAL before the rules treat that as a sign
 *     of a fault. A connector confirms WAL only when Kafka Connect commits offsets, by default
 *     every 60 s. The default of three minutes allows for three of those intervals
 * @param transactionWarning the age at which an open transaction causes a warning, if that
 *     transaction keeps a slot from releasing WAL
 * @param giantInfo how long logical decoding may write one large transaction to temporary files
 *     before that is reported with the severity INFO
 * @param giantWarning how long logical decoding may write one large transaction to temporary files
 *     before that causes a warning
 * @param trendWindow how long a measurement, such as the retained WAL, must keep growing to count
 *     as a trend
 * @param shortestTrend the lower limit for a shortened {@code trendWindow}. If a slot would reach
 *     its WAL limit soon after stalling, the rules shorten the window to half of the time that the
 *     slot would have left
 * @param gapFor how long a slot must be ahead of Kafka Connect's stored offset before the monitor
 *     reports that events may have been skipped; the default is the time between two offset commits
 * @param exhaustionCritical the remaining time at which a finding about a slot becomes critical.
 *     The remaining time is the forecast of how long the slot will take to reach its WAL limit
 * @param exhaustionWarning the remaining time at which a finding about a slot becomes a warning
 * @param retainedWarningBytes the retained WAL that causes a warning if the slot has no known
 *     limit; the default is at the low end of what PostgreSQL operators commonly choose for such an
 *     alert
 * @param horizonWarning the age, in transactions, at which a slot's {@code xmin} or {@code
 *     catalog_xmin} causes a warning
 * @param horizonCritical the age, in transactions, at which a slot's {@code xmin} or {@code
 *     catalog_xmin} causes a critical finding; the default equals PostgreSQL's default for {@code
 *     autovacuum_freeze_max_age}
 * @param checkpointStalled the age of the last checkpoint, as a multiple of {@code
 *     checkpoint_timeout}, at which checkpoints count as stalled
 * @param roleChangeGrace how long after a failover or a restore an expected slot may be missing
 * @param unusedWarning how long a slot may be inactive before that causes a warning, if Kafka
 *     Connect reports the connector's task as running; the default is long enough for the normal
 *     replacement of a killed worker
 * @param waitingWarning the age at which an outbox's oldest undelivered event causes a warning
 */
public record Thresholds(
    Duration silentWarning,
    Duration silentCritical,
    Duration inactiveWarning,
    Duration inactiveCritical,
    Duration waitingCritical,
    Duration confirmFlat,
    Duration transactionWarning,
    Duration giantInfo,
    Duration giantWarning,
    Duration trendWindow,
    Duration shortestTrend,
    Duration gapFor,
    Duration exhaustionCritical,
    Duration exhaustionWarning,
    long retainedWarningBytes,
    long horizonWarning,
    long horizonCritical,
    int checkpointStalled,
    Duration roleChangeGrace,
    Duration unusedWarning,
    Duration waitingWarning) {

  /** The default thresholds. */
  public static final Thresholds DEFAULTS =
      new Thresholds(
          Duration.ofSeconds(30),
          Duration.ofSeconds(60),
          Duration.ofMinutes(5),
          Duration.ofMinutes(30),
          Duration.ofMinutes(5),
          Duration.ofMinutes(3),
          Duration.ofMinutes(15),
          Duration.ofMinutes(1),
          Duration.ofMinutes(15),
          Duration.ofMinutes(15),
          Duration.ofMinutes(3),
          Duration.ofSeconds(60),
          Duration.ofHours(4),
          Duration.ofHours(24),
          10L << 30,
          50_000_000,
          200_000_000,
          3,
          Duration.ofMinutes(2),
          Duration.ofMinutes(2),
          Duration.ofMinutes(1));

  /** Returns a copy with which events count as late exactly when they are older than the limit. */
  public Thresholds withMaxDelay(Duration limit) {
    return new Thresholds(
        silentWarning,
        silentCritical,
        inactiveWarning,
        inactiveCritical,
        limit.compareTo(waitingCritical) > 0 ? limit : waitingCritical,
        limit,
        transactionWarning,
        giantInfo,
        giantWarning,
        trendWindow,
        shortestTrend,
        gapFor,
        exhaustionCritical,
        exhaustionWarning,
        retainedWarningBytes,
        horizonWarning,
        horizonCritical,
        checkpointStalled,
        roleChangeGrace,
        unusedWarning,
        limit);
  }
}
