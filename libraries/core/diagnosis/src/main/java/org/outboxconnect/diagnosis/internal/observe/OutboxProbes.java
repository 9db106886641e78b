package org.outboxconnect.diagnosis.internal.observe;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.observe.RegistryProbe.Registered;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Samples the outboxes that the monitor's configuration lists, and those that were discovered in
 * the database's <i>registry</i>. The registry is the table {@code outbox_registry}, which lists
 * each outbox with its slot and its kind of relay.
 *
 * @param session the database connection that runs the queries
 * @param lag returns, for a slot's name, the age of the WAL that the slot has not confirmed
 * @param stayed counts the rows that stayed in the table of a one-table setup
 */
record OutboxProbes(
    Session session, Function<String, Optional<Duration>> lag, StayedRowsProbe stayed) {

  List<OutboxSample> sample(List<OutboxWatch> configured, List<Registered> registered) {
    Map<List<String>, Registered> discovered = new LinkedHashMap<>();
    registered.forEach(
        each -> discovered.put(List.of(each.watch().schema(), each.watch().table()), each));
    List<OutboxSample> samples = new ArrayList<>();
    for (OutboxWatch watch : configured) {
      Registered entry = discovered.remove(List.of(watch.schema(), watch.table()));
      samples.add(
          entry == null
              ? sample(watch, null)
              : sample(isOutdated(watch, entry) ? entry.watch() : watch, entry.status()));
    }
    discovered.values().stream()
        .map(entry -> sample(entry.watch(), entry.status()))
        .filter(OutboxProbes::isUsed)
        .forEach(samples::add);
    return samples;
  }

  /**
   * Whether the monitor's configuration of an outbox contradicts the registry, by naming another
   * kind of relay or another slot. The registry then takes precedence.
   */
  private static boolean isOutdated(OutboxWatch watch, Registered entry) {
    RelayStatus status = entry.status();
    return watch.slot() == null
        ? status.isCdc()
        : status.isPolling() || (status.isCdc() && !status.slots().contains(watch.slot()));
  }

  /**
   * Whether a discovered outbox shows any sign of use. A discovered outbox without such a sign is
   * not watched. An unused outbox can exist because the migrations always create the table {@code
   * outbox}, even where only other outboxes are used.
   */
  private static boolean isUsed(OutboxSample outbox) {
    RelayStatus status = Objects.requireNonNull(outbox.status());
    return outbox.watch().slot() != null
        || !status.relay().equals("unknown")
        || status.problem() != null
        || status.possibleGap() != null
        || outbox
            .statistics()
            .value()
            .filter(counts -> counts.inserted() + counts.rows() == 0)
            .isEmpty();
  }

  private OutboxSample sample(OutboxWatch outbox, @Nullable RelayStatus status) {
    String publication = outbox.publication();
    OutboxTable table = new OutboxTable(outbox);
    return new OutboxSample(
        outbox,
        publication == null
            ? Reading.unknown(Reason.NOT_APPLICABLE, "no publication is configured")
            : session.ask(table::publications).map(all -> Publication.named(publication, all)),
        session.ask(table::statistics),
        switch (outbox.mode()) {
          case POLLING, TRANSIENT -> table.unmarked(session, status);
          case RETAINED, CDC ->
              status != null ? table.unmarked(session, status) : behindSlot(outbox);
          case ONE_TABLE -> stayed.read(session, table);
        },
        status,
        null);
  }

  private Reading<WaitingRows> behindSlot(OutboxWatch outbox) {
    Optional<Duration> known = Optional.ofNullable(outbox.slot()).flatMap(lag);
    if (known.isEmpty()) {
      return Reading.unknown(
          Reason.NOT_APPLICABLE, "the slot does not exist, or has no history yet");
    }
    return known.get().isZero()
        ? Reading.known(WaitingRows.NONE)
        : new OutboxTable(outbox).behindSlot(session, known.get());
  }
}
