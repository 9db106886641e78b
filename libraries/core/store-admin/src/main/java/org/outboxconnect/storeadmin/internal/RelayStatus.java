package org.outboxconnect.storeadmin.internal;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of an outbox in any store. On PostgreSQL, it is one row of {@code outbox_status},
 * whose columns docs/reference/sql.md describes. In an SQL database, ages are measured with the
 * database's clock. In a document store, they are measured with the clock of the machine that reads
 * the status.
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
 * @param pending the outbox's pending rows
 * @param isPublished whether a PostgreSQL publication includes the table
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
    List<Instance> instances,
    String roleSuffix,
    Pending pending,
    boolean isPublished) {

  private static final Duration RECENT_HEARTBEAT = Duration.ofSeconds(25);

  /** Copies the lists. */
  public RelayStatus {
    slots = List.copyOf(slots);
    instances = List.copyOf(instances);
  }

  /** Creates the status of an outbox in a store that can only be polled. */
  public static RelayStatus polled(
      String table,
      long waiting,
      Duration maxEventAge,
      Duration relayDelay,
      Parked parked,
      Errors errors,
      List<Instance> instances) {
    return new RelayStatus(
        "",
        table,
        "polling",
        List.of(),
        maxEventAge,
        relayDelay,
        null,
        parked,
        errors,
        0,
        null,
        null,
        null,
        instances,
        "",
        new Pending(waiting, null),
        false);
  }

  /**
   * Parked events.
   *
   * @param count how many
   * @param oldestId the ID of the oldest; empty if there is none
   * @param reason why the oldest event is parked
   * @param estimated whether the count is an estimate
   */
  public record Parked(long count, String oldestId, String reason, boolean estimated) {

    /** Creates an exact count, with the details of the first event of the list. */
    public static Parked of(long count, List<ParkedEvents.Parked> oldestFirst) {
      return oldestFirst.isEmpty()
          ? new Parked(count, "", "", false)
          : new Parked(count, oldestFirst.get(0).id(), oldestFirst.get(0).reason(), false);
    }
  }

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
   * @param rows how many; null if unknown. PostgreSQL estimates a number above 10,000. Counting
   *     stops at 100,000 in the other SQL databases, and at 10,000 in a document store
   * @param tableBytes the size of the whole table, with its indexes and partitions; null if unknown
   */
  public record Pending(@Nullable Long rows, @Nullable Long tableBytes) {}

  /** A running polling relay, and the number of buckets whose events it publishes. */
  public record Instance(String name, int buckets) {
    @Override
    public String toString() {
      return "%s (%d of 64 buckets)".formatted(name, buckets);
    }
  }

  /** Describes each of the {@link #instances}. */
  public List<String> instanceNames() {
    return instances.stream().map(Instance::toString).toList();
  }

  /** The number of pending rows; 0 if it is unknown. */
  public long waiting() {
    return pending.rows() == null ? 0 : pending.rows();
  }

  /** Whether a relay has ever registered for the outbox, or a publication has included it. */
  public boolean isSetUp() {
    return !relay.equals("unknown") || possibleGap != null || isPublished;
  }

  /**
   * Whether a fault of the slot or publication makes the connector deliver from the table. With a
   * {@linkplain #hasStalledSlot stalled slot}, the events can also wait, which their delay shows.
   */
  public boolean readsTable() {
    return problemCode != null
        && (problemCode.startsWith("slot_") || problemCode.startsWith("publication_"));
  }

  /** Whether the slot is intact, but its connector has reported that it gets no events from it. */
  public boolean hasStalledSlot() {
    return "slot_stalled".equals(problemCode);
  }

  /**
   * Whether the connector is sending a backlog from the table. It then leaves its intact slot
   * unused, but keeps writing heartbeats.
   *
   * @param slotInactive how long the slot has been unused; null if it is in use, or that is unknown
   */
  public boolean isDraining(@Nullable Duration slotInactive) {
    return !readsTable()
        && heartbeatAge != null
        && slotInactive != null
        && heartbeatAge.compareTo(slotInactive) < 0
        && heartbeatAge.compareTo(RECENT_HEARTBEAT) < 0;
  }

  /** Whether the table can have events in the wrong order, which does not keep them from Kafka. */
  public boolean risksOrder() {
    return problemCode != null
        && isAboutOrder(problemCode)
        && !problemCode.equals("sequence_cached");
  }

  /** Whether a problem with this code concerns only the order of the table. */
  public static boolean isAboutOrder(String problemCode) {
    return problemCode.startsWith("sequence_") || problemCode.startsWith("order_");
  }

  /** Whether the relay is {@code OutboxCdcSource}. */
  public boolean isCdc() {
    return relay.equals("cdc");
  }

  /** Whether events are waiting because the relay cannot write to their topic. */
  public boolean waitsForTopic() {
    return problemCode != null && isAboutTopic(problemCode);
  }

  /** Whether a problem with this code concerns only a topic, so that the relay keeps working. */
  public static boolean isAboutTopic(String problemCode) {
    return problemCode.startsWith("topic_");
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
