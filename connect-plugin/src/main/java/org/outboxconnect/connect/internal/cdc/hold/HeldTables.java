package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Manages the held events of every installation whose outboxes the CDC relay reads through its
 * slot. A <i>held event</i> is an event that the relay has listed in the table {@code outbox_held}
 * instead of sending it. An installation is a schema in which the outbox migrations ran.
 *
 * <p>This class starts a <i>pass</i> whenever an operator has retried or discarded an event, a
 * topic has become available, or the reader has caught up with an outbox. In a pass, {@link
 * Release} reads the held events page by page, and sends the events that do not have to wait any
 * longer.
 */
final class HeldTables {

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SMALL_BATCH = 100;

  private final CdcStore store;
  private final Reader reader;
  private final Parking parking;
  private final Ticker ticker;
  private final Map<String, Release> byInstallation = new LinkedHashMap<>();
  private List<Outbox> outboxes = List.of();
  private long topicReturns;
  private long catchUps;
  private long nextCheckNanos;

  HeldTables(CdcStore store, Reader reader, Parking parking, Ticker ticker) {
    this.store = store;
    this.reader = reader;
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
    outboxes = findings.outboxes();
    for (String installation : findings.activeInstallations()) {
      if (!byInstallation.containsKey(installation)) {
        HeldTable table = new HeldTable(store.held(installation));
        Release release = new Release(installation, table, reader, parking, ticker);
        release.deleteEarlierPage();
        byInstallation.put(installation, release);
        nextCheckNanos = ticker.nanos();
      }
    }
    boolean hasOperatorActed = ticker.nanos() - nextCheckNanos >= 0 && readOperatorChanges();
    long returns = parking.triage.topics().returns();
    if (hasOperatorActed || returns != topicReturns || reader.catchUps() != catchUps) {
      topicReturns = returns;
      catchUps = reader.catchUps();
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

  Optional<Release> passInProgress() {
    return byInstallation.values().stream().filter(Release::isInPass).findFirst();
  }

  Collection<Release> all() {
    return byInstallation.values();
  }

  /** Returns the hashes of those aggregates of the given events that already have held events. */
  Set<Long> heldAmong(List<CdcEvent> events) throws SQLException {
    Set<Long> held = new HashSet<>();
    for (Release release : byInstallation.values()) {
      if (events.size() < SMALL_BATCH) {
        release.table.continueLoading();
      }
    }
    Release own = events.isEmpty() ? null : releaseOf(events.get(0));
    if (own != null && !own.table.isEmpty()) {
      held.addAll(own.table.heldAmong(events.stream().mapToLong(Triage::aggregateHash)));
    }
    return held;
  }

  /** Returns the release of an event's installation, or null if the slot has lost its outbox. */
  @Nullable Release releaseOf(CdcEvent event) {
    for (Outbox outbox : outboxes) {
      if (outbox.oid() == event.rowKey().outbox()) {
        return requireNonNull(byInstallation.get(outbox.installation()));
      }
    }
    return null;
  }
}
