package org.outboxconnect.connect.internal.cdc.hold;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.relay.internal.engine.ParkedRetries;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Automatically retries the events in one {@code outbox_held} table that were parked because an SMT
 * or a converter failed. To <i>park</i> an event is to set it aside in that table, because it
 * cannot be sent.
 *
 * <p>A retry that fails can stop or block the Connect task, so each event is first <i>probed</i>.
 * To probe an event means to run it through a copy of the SMTs and converters without sending it.
 * When an event has passed its probe, this class returns the event to {@link Release}, which sends
 * it.
 *
 * <p>An event stays parked until Kafka has acknowledged it, so the alert for parked events does not
 * clear and fire again at each retry.
 */
final class Retries {

  private final HeldStore store;
  private final Reader reader;
  private final Parking parking;
  private final ParkedRetries<RowKey> schedule;
  private Set<Long> aggregates = Set.of();

  Retries(HeldStore store, Reader reader, Parking parking, Ticker ticker) {
    this.store = store;
    this.reader = reader;
    this.parking = parking;
    this.schedule = new ParkedRetries<>(ticker);
  }

  /**
   * Reloads the list of events that were parked because they caused a task to fail.
   *
   * <p>{@link Release} reads the whole table from time to time. Each such reading is a <i>pass</i>,
   * and begins with a call of this method. The list changes only when the task connects to the
   * slot, or when a parked event is retried or discarded. Each of those actions starts a pass, so
   * one call per pass is enough.
   */
  void reload() throws SQLException {
    List<HeldStore.Failed> failed = store.failed();
    Set<RowKey> keys = failed.stream().map(HeldStore.Failed::key).collect(Collectors.toSet());
    aggregates = failed.stream().map(HeldStore.Failed::aggregate).collect(Collectors.toSet());
    schedule.retain(keys::contains);
    failed.forEach(event -> schedule.add(event.key(), event.reason(), event.attempts() - 1));
  }

  /**
   * Whether the aggregate has an event that was parked because it caused a task to fail.
   *
   * <p>Suppose that B is such an event, and that all events of B's topic have to wait until B is
   * delivered. B may itself have to wait for A, an earlier event of the same aggregate. If A waited
   * for B like the rest of the topic, neither event could ever be sent. If this method returns
   * true, {@link Release} therefore does not make the aggregate's events wait with the rest of the
   * topic.
   */
  boolean hasFailedEvent(long aggregate) {
    return aggregates.contains(aggregate);
  }

  /**
   * Starts the probes that are due, and returns an event that has passed its probe, if there is
   * such an event.
   */
  Optional<CdcEvent> next() throws SQLException {
    schedule.collectProbes();
    for (RowKey key : schedule.due(any -> true)) {
      boolean hasPassed = schedule.hasPassed(key);
      schedule.postpone(key);
      Optional<CdcEvent> event = read(key);
      if (event.isPresent() && hasPassed) {
        return event;
      } else if (event.isPresent()) {
        schedule.probing(key, parking.delivery.probe(event.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Reads a parked event for a retry. The result is empty if the event could not be sent even if
   * the SMTs and converters accepted it, for example because its topic is missing.
   */
  private Optional<CdcEvent> read(RowKey key) throws SQLException {
    if (store.failed().stream().noneMatch(failed -> failed.key().equals(key) && failed.isFirst())) {
      return Optional.empty();
    }
    return reader.readHeld(List.of(key)).stream()
        .flatMap(page -> page.rows().stream())
        .filter(row -> row.key().equals(key))
        .map(row -> requireNonNull(row.event()))
        .filter(event -> parking.triage.decideDespiteHeldTopic(event) instanceof Decision.Send)
        .findFirst();
  }
}
