package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Manages the held events of every installation whose outboxes the CDC relay reads through its
 * slot. A <i>held event</i> is an event that the relay has stored in the table {@code outbox_held}
 * instead of sending it. An installation is a schema in which the outbox migrations ran.
 *
 * <p>This class starts a <i>pass</i> whenever an operator has retried or discarded an event, or a
 * topic has become available. In a pass, {@link Release} reads the held events page by page, and
 * sends the events that do not have to wait any longer.
 */
final class HeldTables {

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SMALL_BATCH = 100;

  private final CdcStore store;
  private final String session;
  private final HeldColumns columns;
  private final Parking parking;
  private final Ticker ticker;
  private final Map<String, Release> byInstallation = new LinkedHashMap<>();
  private Map<String, String> installationOfOutbox = Map.of();
  private long topicReturns;
  private long nextCheckNanos;

  HeldTables(CdcStore store, String session, HeldColumns columns, Parking parking, Ticker ticker) {
    this.store = store;
    this.session = session;
    this.columns = columns;
    this.parking = parking;
    this.ticker = ticker;
  }

  /**
   * Begins to manage the installations that are new in {@code findings}. Then starts a pass if an
   * operator has retried or discarded an event, or if a topic has become available. Call this
   * method before each use of this object, but not while a page of held events waits for Kafka's
   * acknowledgment.
   */
  void refresh(Findings findings) throws SQLException {
    installationOfOutbox = findings.installationOfOutbox();
    for (String installation : findings.activeInstallations()) {
      if (!byInstallation.containsKey(installation)) {
        HeldTable table = new HeldTable(store.takeHeld(installation, session));
        Release release = new Release(installation, table, columns, parking, ticker);
        release.deleteEarlierPage();
        byInstallation.put(installation, release);
        nextCheckNanos = ticker.nanos();
      }
    }
    boolean hasOperatorActed = ticker.nanos() - nextCheckNanos >= 0 && readOperatorChanges();
    long returns = parking.triage.topics().returns();
    if (hasOperatorActed || returns != topicReturns) {
      topicReturns = returns;
      byInstallation.values().forEach(Release::startPass);
    }
  }

  private boolean readOperatorChanges() throws SQLException {
    nextCheckNanos = ticker.nanos() + CHECK_NANOS;
    boolean hasChanged = false;
    Set<String> parkedTopics = new HashSet<>();
    for (Release release : byInstallation.values()) {
      if (!release.table.isEmpty() && release.table.hasChanged()) {
        hasChanged = true;
        parking.triage.topics().notCreated(release.table.changes().missingTopics());
        parking.triage.topics().expire();
      }
      parkedTopics.addAll(release.table.changes().parkedTopics());
    }
    parking.triage.parkTopics(parkedTopics);
    return hasChanged;
  }

  /** Restores the order of the held events up to each baseline. */
  void sort(List<Baseline> baselines) throws SQLException {
    for (Baseline baseline : baselines) {
      Release release = byInstallation.get(baseline.outbox().installation());
      if (release != null && !release.table.isEmpty()) {
        release.table.store.sort(baseline);
      }
    }
  }

  Optional<Release> passInProgress() {
    return byInstallation.values().stream().filter(Release::isInPass).findFirst();
  }

  Collection<Release> all() {
    return byInstallation.values();
  }

  /**
   * Finds out which aggregates of the given events already have held events. Returns a map from the
   * hash of each such aggregate to the table that contains its held events.
   */
  Map<Long, HeldTable> heldAmong(List<@Nullable CdcEvent> events) throws SQLException {
    Map<Long, HeldTable> held = new HashMap<>();
    for (Release release : byInstallation.values()) {
      if (events.size() < SMALL_BATCH) {
        release.table.continueLoading();
      }
      if (!release.table.isEmpty()) {
        LongStream aggregates =
            events.stream().mapToLong(event -> event == null ? 0 : Triage.aggregateHash(event));
        release
            .table
            .heldAmong(aggregates)
            .forEach(aggregate -> held.put(aggregate, release.table));
      }
    }
    return held;
  }

  /**
   * Finds which of these events an operator has discarded, and returns the results by event ID.
   * Call this method after {@link #heldAmong}.
   *
   * <p>Suppose that this method were called first, and that an operator discarded a held event
   * between the two calls. This method would run too early to find the event as discarded, and
   * {@code heldAmong} would run too late to find it as held. The relay could then publish the
   * discarded event.
   */
  Map<UUID, List<HeldStore.Discard>> discardsOf(List<@Nullable CdcEvent> events)
      throws SQLException {
    List<HeldTable> used =
        all().stream()
            .map(release -> release.table)
            .filter(table -> table.lastSequence > 0)
            .toList();
    if (used.isEmpty()) {
      return Map.of();
    }
    List<UUID> ids =
        events.stream()
            .filter(event -> event != null && event.source() != CdcEvent.Source.TABLE)
            .map(event -> UUID.fromString(Triage.idOf(requireNonNull(event))))
            .toList();
    List<HeldStore.Discard> discards = new ArrayList<>();
    for (HeldTable table : ids.isEmpty() ? List.<HeldTable>of() : used) {
      discards.addAll(table.store.discards(ids));
    }
    return discards.stream().collect(Collectors.groupingBy(HeldStore.Discard::id));
  }

  /** Chooses the table for the first held event of an aggregate. */
  HeldTable tableFor(HeldStore.NewRow row) {
    String installation = installationOfOutbox.getOrDefault(row.table(), anyInstallation());
    return requireNonNull(byInstallation.get(installation)).table;
  }

  /**
   * Maps each installation that has ever held an event to the sequence number of its last held
   * event. Sequence numbers give the order in which an installation's held events were stored.
   */
  Map<String, Long> lastSequences() {
    return byInstallation.entrySet().stream()
        .filter(entry -> entry.getValue().table.lastSequence > 0)
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().table.lastSequence));
  }

  String anyInstallation() {
    return byInstallation.keySet().iterator().next();
  }
}
