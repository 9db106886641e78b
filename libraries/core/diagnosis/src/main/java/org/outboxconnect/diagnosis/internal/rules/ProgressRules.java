package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Action.text;
import static org.outboxconnect.diagnosis.internal.rules.Situation.reached;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions.Oldest;

/**
 * The monitor's rules that explain why a slot retains WAL although it is being read. This class
 * also gives the verdicts for a healthy slot.
 */
final class ProgressRules {

  static final String END_TRANSACTION =
      "Let it commit or roll back; a prepared transaction needs COMMIT PREPARED or ROLLBACK PREPARED";
  static final String TERMINATE =
      "If it is abandoned, roll it back by passing its process ID to pg_terminate_backend";

  private ProgressRules() {}

  /**
   * Detects that PostgreSQL's logical decoding is writing one large transaction to temporary files.
   * PostgreSQL calls that spilling, which is unrelated to {@code outboxctl spill}. The spilled
   * bytes already grow while the transaction is open, so this rule can match before any event is
   * late.
   */
  static Optional<Judgement> giantTransaction(Situation now) {
    Duration spilling = now.history().spilling();
    if (!now.isResponsive()
        || !reached(spilling, now.limits().giantInfo())
        || now.history().change(SlotPoint::spilled, now.limits().giantInfo()).orElse(0L) <= 0) {
      return Optional.empty();
    }
    return now.draft(
            Condition.GIANT_TRANSACTION,
            reached(spilling, now.limits().giantWarning()) ? Severity.WARNING : Severity.INFO)
        .bytes("spilled", now.distances().spilled())
        .seconds("spilling", spilling)
        .because(
            "Events may be delayed", "logical decoding is spilling one large transaction to disk")
        .doing(
            new Action.Sql(
                "Find it: ",
                "SELECT pid, datname, xact_start FROM pg_stat_activity WHERE backend_xid IS NOT NULL ORDER BY xact_start"),
            text("Check the free space for pg_replslot in the data directory"),
            text("Split such jobs, or raise logical_decoding_work_mem"));
  }

  /**
   * Detects a slot whose creation is blocked. Creating a slot waits for every open write
   * transaction of the server.
   */
  static Optional<Judgement> creating(Situation now) {
    return OldestTransaction.of(now.server().around())
        .filter(_ ->
            now.isLogical()
                && now.slot().holds().confirmed() == null
                && reached(now.history().confirmedFlat(), now.limits().confirmFlat()))
        .flatMap(oldest ->
            now.draft(Condition.TRANSACTION_PINNED)
                .seconds("transaction_age", oldest.age())
                .because(
                    "The connector cannot start",
                    "the creation of its slot waits for the transaction of %s"
                        .formatted(OldestTransaction.named(oldest)))
                .doing(
                    END_TRANSACTION,
                    TERMINATE,
                    now.isOneTable()
                        ? "Create the slot before the first write"
                        : "Create slots with schema/admin/3_slot.sql before the first write"));
  }

  /**
   * Detects an open write transaction that pins WAL. WAL is pinned if the slot must retain it
   * although the slot's reader has confirmed it. The symptom is that {@code confirmed_flush_lsn}
   * advances but {@code restart_lsn} does not. A read-only transaction does not pin WAL.
   */
  static Optional<Judgement> transactionPinned(Situation now) {
    Duration flat = now.history().restartFlat();
    Thresholds limits = now.limits();
    if (!now.isLogical()
        || !now.pins(now.segmentBytes())
        || reached(now.history().confirmedFlat(), flat)
        || !(reached(flat, limits.confirmFlat()) || reached(flat, limits.transactionWarning()))) {
      return Optional.empty();
    }
    Judgement.Draft draft =
        now.draft(Condition.TRANSACTION_PINNED)
            .bytes("pinned", now.distances().pinned())
            .seconds("restart_flat", flat);
    Oldest oldest = OldestTransaction.of(now.server().around()).orElse(null);
    if (oldest != null
        && (reached(oldest.age(), limits.transactionWarning())
            || now.forecast().endsWithin(limits.exhaustionWarning()))) {
      return draft
          .seconds("transaction_age", oldest.age())
          .because(
              "WAL is accumulating",
              "the write transaction of %s is still open"
                  .formatted(OldestTransaction.named(oldest)))
          .doing(
              END_TRANSACTION,
              TERMINATE,
              "Set idle_in_transaction_session_timeout, and transaction_timeout on PostgreSQL 17 and later");
    }
    if (oldest == null
        && now.server().around().writers().value().isEmpty()
        && reached(flat, limits.transactionWarning())) {
      return draft
          .because(
              "WAL is accumulating",
              "a write transaction that the monitor has no privilege to see is still open")
          .doing(
              new Action.Sql(
                  "As a superuser, find it: ",
                  "SELECT pid, xact_start FROM pg_stat_activity WHERE backend_xid IS NOT NULL ORDER BY xact_start"),
              text(END_TRANSACTION),
              text(
                  "Grant pg_monitor to the monitor's login role, so that it can identify such transactions"));
    }
    return Optional.empty();
  }

  /**
   * Detects a slot that retains WAL because its outbox is idle. A connector confirms a position
   * only when it has received an event or a heartbeat. If neither arrives, the slot retains all the
   * WAL that is written for other tables.
   */
  static Optional<Judgement> idlePinned(Situation now) {
    if (!now.isLogical()
        || now.isBypassed()
        || !now.isResponsive()
        || !now.isDecoded()
        || !now.isBehind(now.segmentBytes())
        || !now.isUnconfirmed()
        || !now.waiting().map(Duration::isZero).orElse(true)) {
      return Optional.empty();
    }
    return now.draft(Condition.IDLE_PINNED)
        .seconds("unconfirmed", now.history().unconfirmed())
        .because(
            "WAL is accumulating",
            now.waiting().isPresent()
                ? "the outbox is idle, and the connector has no heartbeats to advance the slot"
                : "the connector confirms nothing, and the monitor cannot tell whether events are waiting")
        .doing(
            "Use OutboxCdcSource, which writes heartbeats. A Debezium connector needs heartbeat.interval.ms and heartbeat.action.query",
            "Add outbox_heartbeat to the publication: run schema/admin/2_publication.sql",
            "Until then, any committed event advances the slot");
  }

  /**
   * Detects a slot whose reader is falling behind, when no more specific rule applies. If late
   * events are the only symptom, the severity is only INFO, because late events have their own
   * alert.
   */
  static Optional<Judgement> lagging(Situation now) {
    boolean growing =
        now.isActive()
            && !now.hasJustResumed()
            && ((now.history().grows(SlotPoint::behind, now.trendWindow())
                    && now.isBehind(now.segmentBytes()))
                || (now.stuck() && now.retains(now.segmentBytes())));
    if (!now.isUnreserved() && !growing && !now.isLate()) {
      return Optional.empty();
    }
    Judgement.Draft draft =
        now.draft(
                Condition.LAGGING,
                now.isUnreserved() ? Severity.CRITICAL : growing ? Severity.WARNING : Severity.INFO)
            .seconds("confirmed_flat", now.history().confirmedFlat());
    String effect =
        now.isUnreserved() ? "The next checkpoint can invalidate the slot" : "Changes are delayed";
    if (now.connector().filter(connector -> connector.state().equals("PAUSED")).isPresent()) {
      return draft
          .because(effect, "the connector is paused")
          .doing(now.commands().request("Resume it", "PUT", "/resume"));
    }
    return draft
        .because(
            effect,
            "the %s confirms more slowly than WAL is written%s"
                .formatted(
                    now.reader(),
                    now.senderIsHidden()
                        ? ". Without pg_read_all_stats the monitor cannot tell whether it is hung"
                        : ""))
        .doing(
            "Check whether the backlog is events or the WAL of other tables",
            "Check the worker's CPU, memory and network",
            "Raise max_slot_wal_keep_size temporarily if the disk allows");
  }

  static Optional<Judgement> healthy(Situation now) {
    if (now.isActive()
        && now.isBehind(now.segmentBytes())
        && now.history().change(SlotPoint::behind, now.limits().shortestTrend()).orElse(0L) < 0) {
      return now.healthy(Verdict.CATCHING_UP, "The %s is catching up".formatted(now.reader()));
    }
    if (now.history().looks() < 2 && now.retains(now.segmentBytes())) {
      return now.draft(Condition.STATUS_UNKNOWN)
          .because("Cannot tell whether the slot advances until the next poll")
          .doing(List.of());
    }
    if (now.slot().isSyncedCopy()) {
      return now.healthy(
          Verdict.IDLE, "A synced copy of the primary's slot; its connector reads the primary");
    }
    if (now.slot().keptFrom() == null) {
      return now.healthy(Verdict.IDLE, "The slot has never reserved WAL");
    }
    if (!now.isBehind(ServerHistory.RESIDUE_BYTES)
        && reached(now.history().confirmedFlat(), now.limits().confirmFlat())) {
      return now.healthy(Verdict.IDLE, "Everything is confirmed, and no WAL is being written");
    }
    return now.healthy(
        Verdict.HEALTHY,
        (now.isActive() ? "The %s is confirming changes" : "No %s is connected at the moment")
            .formatted(now.reader()));
  }
}
