package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.BYTES;
import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;
import static java.util.Objects.requireNonNullElse;

import io.prometheus.metrics.model.snapshots.Unit;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.forecast.Forecast;
import org.outboxconnect.diagnosis.internal.forecast.Headroom;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalStatus;
import org.outboxconnect.diagnosis.internal.status.SlotFigures;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;
import org.outboxconnect.diagnosis.internal.status.Words;

/** Metrics about replication slots. */
final class SlotMetrics {

  private static final Unit TRANSACTIONS = new Unit("transactions");

  static final Group<SlotStatus> GROUP =
      new Group<SlotStatus>(
              List.of("server", "slot"),
              slot -> List.of(slot.server(), slot.assessment().slot()),
              SlotStatus::stale)
          .info(
              "outbox_slot_info",
              "Type of the slot; absent if the slot does not exist",
              List.of("database", "plugin", "slot_type"),
              SlotMetrics::facts)
          .lasting(
              "outbox_slot_expected",
              null,
              "Whether slots.expected is set and names the slot, or an outbox uses it; 1 for a missing slot",
              slot -> Numbers.flag(slot.assessment().expected()))
          .lasting(
              "outbox_slot_active",
              null,
              "Whether a process holds the slot. This does not prove that it is being read",
              slot -> Numbers.flag(sample(slot).map(found -> found.use().active()).orElse(null)))
          .states(
              "outbox_slot_wal_status",
              "The slot's wal_status; all 0 if the slot does not exist or has never reserved WAL",
              Arrays.stream(WalStatus.values()).map(WalStatus::label).toList(),
              SlotMetrics::walStatus)
          .states(
              "outbox_slot_verdict",
              "The most severe verdict of the slot; outbox_finding_severity has all findings",
              Arrays.stream(Verdict.values()).map(Verdict::label).toList(),
              slot -> slot.assessment().judgement().verdict().label())
          .states(
              "outbox_slot_severity",
              "Severity of that verdict",
              Arrays.stream(Severity.values()).map(Words::label).toList(),
              slot -> Words.label(slot.assessment().judgement().severity()))
          .gauge(
              "outbox_slot_retained_wal_bytes",
              BYTES,
              "WAL retained for the slot; absent if the slot is lost",
              figure(SlotFigures::retainedBytes))
          .gauge(
              "outbox_slot_confirmed_lag_bytes",
              BYTES,
              "Decodable WAL that the connector has not confirmed",
              figure(SlotFigures::confirmedLagBytes))
          .gauge(
              "outbox_slot_pinned_wal_bytes",
              BYTES,
              "Confirmed WAL that is retained for an open transaction",
              figure(SlotFigures::pinnedBytes))
          .gauge(
              "outbox_slot_lag_seconds",
              SECONDS,
              "Age of the oldest unconfirmed WAL; does not grow on an idle server",
              slot -> Numbers.seconds(slot.assessment().lag()))
          .gauge(
              "outbox_slot_safe_wal_bytes",
              BYTES,
              "WAL that can be written before the slot can be invalidated; negative after that, absent without max_slot_wal_keep_size",
              figure(SlotFigures::safeBytes))
          .gauge(
              "outbox_slot_reply_silence_seconds",
              SECONDS,
              "Time since the connector's last status update (reply_time), including any clock skew, or since the monitor saw it change if that is longer",
              slot -> Numbers.seconds(SlotFigures.of(slot).silence()))
          .gauge(
              "outbox_slot_inactive_seconds",
              SECONDS,
              "Time since the slot was last active: from inactive_since (PostgreSQL 17 and later), or as the monitor observed it if that is longer",
              slot -> Numbers.seconds(SlotFigures.of(slot).inactive()))
          .gauge(
              "outbox_slot_catalog_xmin_age_transactions",
              TRANSACTIONS,
              "Age of the slot's catalog_xmin",
              figure(SlotFigures::catalogXminAge))
          .counter(
              "outbox_slot_spilled_bytes_total",
              BYTES,
              "Bytes spilled to disk to decode large transactions",
              figure(SlotFigures::spilledBytes))
          .gauge(
              "outbox_slot_headroom_bytes",
              BYTES,
              "WAL that can be written before the nearest known limit; absent if none is known",
              slot ->
                  Optional.ofNullable(slot.assessment().headroom())
                      .map(Headroom::room)
                      .map(Headroom.Room::bytes)
                      .orElse(null))
          .gauge(
              "outbox_slot_outage_budget_seconds",
              SECONDS,
              "How long the connector could be down from now on. Finite for healthy slots too, so use it for sizing, not for alerts",
              forecast(Forecast::outageBudgetSeconds))
          .gauge(
              "outbox_slot_time_to_exhaustion_seconds",
              SECONDS,
              "Time until the headroom is used up while the slot is not catching up, otherwise +Inf. Alert on this one",
              forecast(Forecast::timeToExhaustionSeconds))
          .gauge(
              "outbox_slot_forecast_low_confidence",
              null,
              "Whether the forecast rests on less than a day of history",
              forecast(known -> Numbers.flag(known.lowConfidence())));

  private SlotMetrics() {}

  private static Group.Value<SlotStatus> figure(Group.Value<SlotFigures> figure) {
    return slot -> figure.of(SlotFigures.of(slot));
  }

  private static Group.Value<SlotStatus> forecast(Group.Value<Forecast> value) {
    return slot -> {
      Forecast forecast = slot.assessment().forecast();
      return forecast == null ? null : value.of(forecast);
    };
  }

  private static Optional<SlotSample> sample(SlotStatus slot) {
    return Optional.ofNullable(slot.assessment().sample());
  }

  /**
   * Returns the state that the metric {@code outbox_slot_wal_status} shows for a slot. A slot that
   * PostgreSQL has invalidated, for example because it was idle for too long, is shown as lost,
   * regardless of its {@code wal_status} in {@code pg_replication_slots}.
   */
  private static @Nullable String walStatus(SlotStatus slot) {
    return sample(slot)
        .map(found -> found.isLost() ? WalStatus.LOST : found.wal().status())
        .map(WalStatus::label)
        .orElse(null);
  }

  private static List<String> facts(SlotStatus slot) {
    return sample(slot).map(SlotSample::identity).map(SlotMetrics::facts).orElse(List.of());
  }

  private static List<String> facts(SlotSample.Identity identity) {

    return List.of(
        requireNonNullElse(identity.database(), ""),
        requireNonNullElse(identity.plugin(), ""),
        identity.logical() ? "logical" : "physical");
  }
}
