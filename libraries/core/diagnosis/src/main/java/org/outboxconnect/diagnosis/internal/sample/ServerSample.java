package org.outboxconnect.diagnosis.internal.sample;

import static java.util.Objects.requireNonNull;

import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.internal.standby.StandbyCopy;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * What one poll of one server found. Immutable.
 *
 * @param takenAt the time of the poll, by the monitor's clock
 * @param postgres PostgreSQL's version and WAL position; null for any other database
 * @param slots the server's slots, except temporary slots
 * @param around the rest of the server's state, such as its settings and its open transactions
 * @param outboxes the outboxes that the monitor watches in the database to which it is connected
 * @param connectors the state of each connector in Kafka Connect, by the name of the connector's
 *     slot
 * @param discovery what the database reports about its outboxes and inboxes
 */
public record ServerSample(
    Instant takenAt,
    @Nullable Postgres postgres,
    List<SlotSample> slots,
    Surroundings around,
    List<OutboxSample> outboxes,
    Map<String, ConnectSample> connectors,
    Discovery discovery) {

  /**
   * The values that only a sample of PostgreSQL has: the {@code server_version_num}, such as
   * 180004, and the WAL position.
   */
  public record Postgres(int version, ServerPosition position) {}

  /** Copies the collections. */
  public ServerSample {
    slots = List.copyOf(slots);
    outboxes = List.copyOf(outboxes);
    connectors = Map.copyOf(connectors);
  }

  /** Whether the server is PostgreSQL. Other databases have no version or WAL position here. */
  public boolean isPostgres() {
    return postgres != null;
  }

  /** The {@code server_version_num}; 0 for a database other than PostgreSQL. */
  public int version() {
    return postgres == null ? 0 : postgres.version();
  }

  /** Returns the server's WAL position. Call this method only if {@link #isPostgres} is true. */
  public ServerPosition position() {
    return requireNonNull(postgres, "Only PostgreSQL has a WAL position").position();
  }

  /** Whether the server is a PostgreSQL server that is in recovery. */
  public boolean isStandby() {
    return postgres != null && postgres.position().standby();
  }

  /** The slot of this name. */
  public Optional<SlotSample> slot(String name) {
    return slots.stream().filter(slot -> slot.name().equals(name)).findFirst();
  }

  /** The outbox that a slot relays. */
  public Optional<OutboxSample> outboxOf(String slot) {
    return outboxesOf(slot).stream().findFirst();
  }

  /**
   * All outboxes that a slot relays. A slot of another database relays none, even if the registry
   * names it, as it does in a copy of that database.
   */
  public List<OutboxSample> outboxesOf(String slot) {
    if (slot(slot).filter(found -> found.identity().inOtherDatabase()).isPresent()) {
      return List.of();
    }
    return outboxes.stream().filter(outbox -> outbox.slots().contains(slot)).toList();
  }

  /**
   * Whether the loss of a slot is known to lose no event, because each of its outboxes keeps its
   * rows. That is not known of a slot without a registered outbox.
   */
  public boolean keepsRowsOf(String slot) {
    List<OutboxSample> relayed = outboxesOf(slot);
    return !relayed.isEmpty() && relayed.stream().allMatch(OutboxSample::keepsRows);
  }

  /**
   * Returns the status of an outbox whose slot {@code outboxctl spill} may drop; empty if there is
   * none. That requires OutboxCdcSource, because no other connector delivers from the table.
   */
  public Optional<RelayStatus> spillable(String slot) {
    return outboxesOf(slot).stream()
        .flatMap(outbox -> Stream.ofNullable(outbox.status()))
        .filter(RelayStatus::isCdc)
        .findFirst();
  }

  /** Whether a slot relays the table of a one-table setup. */
  public boolean isOneTableSlot(String slot) {
    return outboxesOf(slot).stream().anyMatch(OutboxSample::isOneTable);
  }

  /**
   * The tables with the columns of a one-table outbox that no publication lists, and whose slot is
   * therefore unknown. The result is empty unless another table shows that the database uses the
   * one-table setup.
   */
  public List<StandaloneTable> unpublishedTables() {
    return outboxes.stream().noneMatch(OutboxSample::isOneTable)
        ? List.of()
        : discovery.standaloneTables().stream()
            .filter(table -> !table.isListed())
            .filter(table -> outboxes.stream().noneMatch(each -> table.isTableOf(each.watch())))
            .toList();
  }

  /**
   * The other tables of a one-table setup whose slot is unknown. Beside a full installation, a
   * table counts only if it has a publication of its own.
   */
  public List<StandaloneTable> tablesWithoutSlot() {
    return discovery.standaloneTables().stream()
        .filter(table -> !discovery.installed() || !table.ownPublications().isEmpty())
        .filter(table -> !unpublishedTables().contains(table))
        .filter(table -> outboxes.stream().noneMatch(each -> table.isTableOf(each.watch())))
        .toList();
  }

  /** Decoding statistics of a slot. */
  public Optional<SlotStatistics> statisticsOf(String slot) {
    return around.statistics().value().map(all -> all.get(slot));
  }

  /** The same sample with only these slots. */
  public ServerSample withSlots(List<SlotSample> kept) {
    return new ServerSample(takenAt, postgres, kept, around, outboxes, connectors, discovery);
  }

  /** The same sample with these outboxes. */
  public ServerSample withOutboxes(List<OutboxSample> all) {
    return new ServerSample(takenAt, postgres, slots, around, all, connectors, discovery);
  }

  /** A copy with the connectors' state from Kafka Connect, and the roles of their tasks. */
  public ServerSample withConnectors(Map<String, ConnectSample> found) {
    Map<String, ConnectSample> all = new HashMap<>(found);
    all.replaceAll((slot, connector) -> connector.withRoles(taskRoles(slot)));
    return new ServerSample(takenAt, postgres, slots, around, outboxes, all, discovery);
  }

  /**
   * Returns the role of each connected task of a slot's connector, in the order of their numbers.
   * The result is empty for a connector with one task. It is also empty if a connection could
   * belong to another slot, because PostgreSQL has cut its name.
   */
  public Map<Integer, TaskRole> taskRoles(String slot) {
    String shortest = TaskRole.STANDBY.connectionName(0, slot);
    boolean isAmbiguous =
        Stream.concat(
                slots.stream().map(SlotSample::name),
                outboxes.stream().flatMap(outbox -> outbox.slots().stream()))
            .filter(other -> !other.equals(slot))
            .anyMatch(other -> TaskRole.STANDBY.connectionName(0, other).equals(shortest));
    if (isAmbiguous) {
      return Map.of();
    }
    List<String> names = around.taskConnections().value().orElse(List.of());
    Map<Integer, TaskRole> roles = new TreeMap<>();
    for (int task = 0; task < 2; task++) {
      // The reader comes first, because a frozen worker can still have the task's old connection.
      if (names.contains(TaskRole.READER.connectionName(task, slot))) {
        roles.put(task, TaskRole.READER);
      } else if (names.contains(TaskRole.STANDBY.connectionName(task, slot))) {
        roles.put(task, TaskRole.STANDBY);
      }
    }
    return Collections.unmodifiableMap(roles);
  }

  /**
   * Assesses whether a standby has usable copies of the outboxes' failover slots. A failover slot
   * is a logical slot that PostgreSQL copies to standbys, so that the slot survives a failover. The
   * assessment uses only this sample, which must be from the primary.
   *
   * @param standby the physical slot through which the standby replicates
   */
  public StandbyCopy copyOn(SlotSample standby) {

    Long oldest = standby.holds().failoverXminAge();
    if (isStandby()
        || standby.identity().logical()
        || !standby.use().active()
        || oldest == null
        || !around.knownSettings().slots("synchronized_standby_slots").contains(standby.name())) {
      return StandbyCopy.UNKNOWN;
    }
    return slots.stream()
        .filter(slot -> Boolean.TRUE.equals(slot.flags().failover()) && !slot.isLost())
        .filter(slot -> outboxOf(slot.name()).isPresent())
        .flatMap(slot -> Stream.ofNullable(slot.holds().catalogXminAge()))
        .max(Long::compare)
        .map(own ->
            StandbyCopy.of(
                Boolean.TRUE.equals(standby.holds().failoverReplayed()),
                standby.holds().xminAge(),
                standby.holds().catalogXminAge(),
                own,
                oldest))
        .orElse(StandbyCopy.UNKNOWN);
  }
}
