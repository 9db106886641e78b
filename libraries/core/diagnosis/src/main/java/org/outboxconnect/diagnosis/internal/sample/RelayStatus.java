package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.schema.internal.OutboxProblem;

/**
 * One row of {@code outbox_status}; docs/reference/sql.md describes the columns.
 *
 * @param home the quoted schema of the outbox functions; empty outside PostgreSQL
 * @param table the table's quoted name, with its schema
 * @param relay {@code cdc}, {@code polling}, {@code switching} or {@code unknown}
 * @param slots the slot of each shard
 * @param maxEventAge an upper bound on the age of undelivered events; null if unknown
 * @param relayDelay like {@code maxEventAge}, but ignoring parked events. Events that wait behind a
 *     parked event still count. Null if unknown
 * @param heartbeatAge the age of the newest heartbeat; null if there is none
 * @param parked events that the relay has stopped retrying
 * @param errors the errors that the relay has reported while publishing
 * @param quarantined the number of events quarantined since an operator last acknowledged the
 *     quarantined events
 * @param problem a description of a problem that an operator must fix, with advice; null if there
 *     is no such problem
 * @param possibleGap why events may have been lost; null if there is no possible gap
 * @param problemCode the kind of problem; null if there is none, or if the kind is unknown
 * @param instances the polling relays that share this outbox, each with the number of buckets that
 *     it holds
 * @param roleSuffix the suffix of the installation's role names, such as {@code _shop} in {@code
 *     outbox_monitor_shop}; empty if the names have no suffix
 * @param pending the outbox's pending rows; null outside PostgreSQL, and on a schema before V37
 */
public record RelayStatus(
    String home,
    String table,
    String relay,
    List<String> slots,
    @Nullable Duration maxEventAge,
    @Nullable Duration relayDelay,
    @Nullable Duration heartbeatAge,
    Parked parked,
    Errors errors,
    long quarantined,
    @Nullable String problem,
    @Nullable String possibleGap,
    @Nullable String problemCode,
    List<String> instances,
    String roleSuffix,
    @Nullable Pending pending) {

  /** Copies the lists. */
  public RelayStatus {
    slots = List.copyOf(slots);
    instances = List.copyOf(instances);
  }

  /**
   * Parked events.
   *
   * @param count how many
   * @param oldestId the ID of the oldest; empty if there is none
   * @param reason why the oldest event is parked
   * @param estimated whether the count is an estimate
   */
  public record Parked(long count, String oldestId, String reason, boolean estimated) {}

  /**
   * Publish errors.
   *
   * @param count how many the relay has ever reported
   * @param last the latest error; empty if there is none
   * @param age the age of the latest error; null if there is none
   */
  public record Errors(long count, String last, @Nullable Duration age) {}

  /**
   * The rows that the relay has neither deleted nor marked as published.
   *
   * @param rows how many, estimated above 10,000; null if unknown
   * @param tableBytes the size of the whole table, with its indexes and partitions; null if unknown
   */
  public record Pending(@Nullable Long rows, @Nullable Long tableBytes) {}

  /**
   * Whether every event's row stays until Kafka has acknowledged the event, as it does from V37 on.
   * No fault of a slot or publication can then lose an event.
   */
  public boolean keepsRows() {
    return pending != null;
  }

  /** Whether a fault of the slot or publication makes the connector deliver from the table. */
  public boolean readsTable() {
    return keepsRows()
        && problem != null
        && problemCode != null
        && new OutboxProblem(problemCode, problem).isAboutSlot();
  }

  /** Whether the relay is {@code OutboxCdcSource}. */
  public boolean isCdc() {
    return relay.equals("cdc");
  }

  /** Whether events are waiting because the relay cannot write to their topic. */
  public boolean waitsForTopic() {
    return problem != null
        && problemCode != null
        && new OutboxProblem(problemCode, problem).isAboutTopic();
  }

  /**
   * Whether the relay has read events from the slot but has parked or held them. If so, {@link
   * #relayDelay} does not show how far the slot is behind. That delay includes the held events,
   * although the slot has already delivered them. A held event is one that waits behind a parked
   * event, or for its topic to become available.
   */
  public boolean holdsEvents() {
    return !isPolling()
        && (parked.count() > 0 || waitsForTopic() || "held_stranded".equals(problemCode));
  }

  /** Whether the relay polls, in Kafka Connect or embedded. */
  public boolean isPolling() {
    return relay.equals("polling");
  }
}
