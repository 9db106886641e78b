package org.outboxconnect.monitor.verdict;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The thresholds at which the monitor's rules report a finding. Here, a consumer is the connector
 * or standby that reads a slot.
 *
 * @param silentWarning the time without a status update from the consumer that causes a warning;
 *     the default is three times Debezium's status interval of 10 s
 * @param silentCritical the time without a status update at which the finding becomes critical; the
 *     default equals the default of {@code wal_sender_timeout}, which closes a silent connection
 *     after 60 s unless it is disabled
 * @param inactiveWarning the time without a consumer that causes a warning if the retained WAL is
 *     growing; the default is longer than a restart of a connector takes
 * @param inactiveCritical the time without a consumer at which the finding becomes critical, if the
 *     retained WAL is growing
 * @param waitingCritical the age of the oldest undelivered event at which a finding becomes
 *     critical; it applies both to a late outbox and to a slot that no relay reads
 * @param confirmFlat how long a consumer may confirm nothing before the rules treat that as a
 *     symptom; Kafka Connect commits offsets only every 60 s by default, so a pause of less than
 *     three minutes is normal
 * @param transactionWarning the age at which an open transaction that keeps a slot from releasing
 *     WAL causes a warning
 * @param giantInfo how long logical decoding may write one large transaction to temporary files
 *     before that is reported with the severity INFO
 * @param giantWarning how long logical decoding may write one large transaction to temporary files
 *     before that causes a warning
 * @param trendWindow how long a measurement, such as the retained WAL, must keep growing to count
 *     as a trend
 * @param shortestTrend the minimum trend window; if a stalled slot would soon reach its WAL limit,
 *     the window shrinks to half of the remaining time, but not below this value
 * @param gapFor how long a slot must be ahead of Kafka Connect's stored offset before a gap is
 *     reported; the default is the time between two offset flushes
 * @param exhaustionCritical a finding about a slot becomes critical if the slot is forecast to
 *     reach its WAL limit within this time
 * @param exhaustionWarning a finding about a slot becomes a warning if the slot is forecast to
 *     reach its WAL limit within this time
 * @param retainedWarningBytes the retained WAL that causes a warning if the slot has no known
 *     limit; the default is at the low end of what PostgreSQL operators commonly choose for such an
 *     alert
 * @param horizonWarning the age in transactions of a slot's horizon ({@code xmin} or {@code
 *     catalog_xmin}) that causes a warning
 * @param horizonCritical the critical age of that horizon; the default equals PostgreSQL's default
 *     for {@code autovacuum_freeze_max_age}
 * @param checkpointStalled the age of the last checkpoint, as a multiple of {@code
 *     checkpoint_timeout}, at which checkpoints count as stalled
 * @param roleChangeGrace how long after a failover or a restore an expected slot may be missing
 * @param unusedWarning how long the slot may be inactive while Kafka Connect reports its task as
 *     running; a killed worker is normally replaced within the default time
 * @param waitingWarning the age of an outbox's oldest undelivered event that causes a warning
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

  /**
   * Creates thresholds that warn about waiting events after a minute, or sooner if {@code
   * confirmFlat} or {@code waitingCritical} is lower.
   */
  public Thresholds(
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
      Duration unusedWarning) {
    this(
        silentWarning,
        silentCritical,
        inactiveWarning,
        inactiveCritical,
        waitingCritical,
        confirmFlat,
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
        Collections.min(List.of(Duration.ofMinutes(1), confirmFlat, waitingCritical)));
  }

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
          Duration.ofMinutes(2));
}
