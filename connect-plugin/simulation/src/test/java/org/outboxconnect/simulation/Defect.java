package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;

/**
 * Mistakes that the simulation has to catch. Each changes one call between the relay and its store,
 * or one rule in the model of the SQL, which has the effect of removing one safeguard.
 */
enum Defect {
  NONE,
  RELEASES_BEFORE_THE_SESSION_HAS_CAUGHT_UP,
  TRUSTS_THE_OFFSET_OF_A_RESTORED_SERVER,
  TRUSTS_AN_OFFSET_WHOSE_HELD_ROWS_A_RESTORE_HAS_UNDONE,
  CONFIRMS_BEFORE_A_HELD_ROW_IS_DURABLE,
  LEAVES_A_REPEATED_EVENT_IN_ITS_PLACE,
  FORGETS_THE_HELD_AGGREGATES_AT_A_RESTART,
  NEVER_RETRIES_A_PARKED_EVENT,
  HOLDS_A_REPEATED_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE,
  FORGETS_A_DISCARD,
  CONFIRMS_WHAT_IT_HAS_ONLY_READ,
  CONFIRMS_WITHOUT_A_RECORD_OF_IT("The baseline is void"),
  CONFIRMS_ALTHOUGH_THE_CHECK_WAS_SKIPPED("although its check has been skipped"),
  REPORTS_A_HEARTBEAT_AS_ACKNOWLEDGED_WHEN_IT_IS_WRITTEN("is reported as acknowledged"),
  SETTLES_BY_THE_ID_ALONE("is settled too early"),
  SETTLES_A_ROW_WHEN_IT_IS_READ("is settled too early"),
  SETTLES_A_HELD_ROW("is settled too early"),
  FORGETS_A_ROW_THAT_IS_NOT_VISIBLE_YET("The sweep has found"),
  FORGETS_A_ROW_THAT_A_TRIGGER_KEEPS("The sweep has found"),
  ADVANCES_THE_SLOT_PAST_UNSETTLED_ROWS("The sweep has found"),
  LEAVES_THE_HELD_EVENTS_UNSORTED("has overtaken"),
  KEEPS_THE_BASELINE_OF_A_MOVED_SLOT("The sweep has found"),
  KEEPS_THE_BASELINE_OF_A_CHANGED_PUBLICATION("The sweep has found"),
  OVERLOOKS_THE_OPEN_WRITERS("has overtaken"),
  REPEATS_THE_ROWS_OF_THE_TABLE_FROM_THE_SLOT("is sent again"),
  NEVER_LOOKS_UP_A_GAP("has overtaken"),
  NEVER_SWEEPS("does not finish"),
  SENDS_A_ROW_BEFORE_THE_STANDBY_HAS_IT("before the standby has it"),
  NEVER_CREATES_THE_SLOT("does not finish"),
  NEVER_MOVES_A_ROW("has overtaken"),
  DOES_NOT_SETTLE_A_MOVED_ROW("The sweep has found"),
  TAKES_A_MOVED_ROW_FOR_A_MISSED_ONE("The sweep has found"),
  COMPARES_THE_FIRST_POSITION_WITH_THE_BASELINE,
  SORTS_THE_HELD_EVENTS_BY_THEIR_FIRST_POSITIONS("has overtaken"),
  TAKES_A_BASELINE_BESIDE_OPEN_WRITERS,
  NEVER_BYPASSES_THE_SLOT("does not finish"),
  RETURNS_TO_THE_SLOT_AT_THE_FIRST_BASELINE("is sent again"),
  ADVANCES_THE_SLOT_WITHOUT_THE_PROOF("has skipped"),
  ADVANCES_THE_SLOT_BESIDE_OPEN_WRITERS("has skipped"),
  ADVANCES_THE_SLOT_TO_A_TARGET_AFTER_THE_PROOF("has skipped"),
  TAKES_A_REMOVED_ROW_FOR_A_DELIVERED_ONE("has skipped");

  /** Part of the message of the check that has to catch it. Empty if any check may. */
  final String symptom;

  Defect() {
    this("");
  }

  Defect(String symptom) {
    this.symptom = symptom;
  }

  @SuppressWarnings("unchecked") // the arguments of the named methods
  Object apply(StoreCalls.Call call) throws Throwable {
    Object[] arguments = call.arguments();
    switch (this) {
      case FORGETS_A_DISCARD -> {
        if (call.is(HeldStore.class, "discards")) {
          return List.of();
        }
      }
      case CONFIRMS_BEFORE_A_HELD_ROW_IS_DURABLE, SENDS_A_ROW_BEFORE_THE_STANDBY_HAS_IT -> {
        if (call.is(SlotStore.class, "standbyBehind")) {
          return Optional.empty();
        }
      }
      case RELEASES_BEFORE_THE_SESSION_HAS_CAUGHT_UP -> {
        if (call.is(SlotStore.class, "endOfWal")) {
          return 0L;
        }
      }
      case TRUSTS_THE_OFFSET_OF_A_RESTORED_SERVER -> {
        if (call.is(SlotStore.class, "contains")) {
          return true;
        }
      }
      case TRUSTS_AN_OFFSET_WHOSE_HELD_ROWS_A_RESTORE_HAS_UNDONE -> {
        if (call.is(HeldStore.class, "lastSequence")) {
          return Long.MAX_VALUE;
        }
      }
      case LEAVES_A_REPEATED_EVENT_IN_ITS_PLACE -> {
        if (call.is(HeldStore.class, "append")) {
          Tables tables = ((MemoryHeldStore) call.target()).store().server.tables();
          arguments[0] =
              ((List<HeldStore.NewRow>) arguments[0])
                  .stream().filter(row -> !tables.isHeld(row.id())).toList();
        }
      }
      case FORGETS_THE_HELD_AGGREGATES_AT_A_RESTART -> {
        if (call.is(HeldStore.class, "aggregatesAfter")) {
          return List.of();
        }
      }
      case NEVER_RETRIES_A_PARKED_EVENT -> {
        if (call.is(HeldStore.class, "parked")) {
          return Optional.empty();
        }
      }
      case HOLDS_A_REPEATED_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE -> {
        if (call.is(HeldStore.class, "failed")) {
          return ((List<HeldStore.Failed>) call.proceed())
              .stream()
                  .map(each ->
                      new HeldStore.Failed(each.sequence(), 0, each.reason(), each.attempts()))
                  .toList();
        }
      }
      case CONFIRMS_WHAT_IT_HAS_ONLY_READ -> {
        if (call.is(ChangeStream.class, "poll")) {
          List<SourceRecord> changes = (List<SourceRecord>) call.proceed();
          for (SourceRecord change : changes) {
            ((ChangeStream) call.target()).confirm(Position.of(change));
          }
          return changes;
        }
      }
      case CONFIRMS_WITHOUT_A_RECORD_OF_IT -> {
        if (call.is(SlotStore.class, "recordConfirmation")) {
          return null;
        }
      }
      case CONFIRMS_ALTHOUGH_THE_CHECK_WAS_SKIPPED -> {
        if (call.is(CdcStore.class, "register")
            && call.target() instanceof MemoryStore store
            && store.isInPeriodicWork()) {
          store.runUnlessLocked(store::register);
          return MemoryStore.FINDINGS;
        }
      }
      case REPORTS_A_HEARTBEAT_AS_ACKNOWLEDGED_WHEN_IT_IS_WRITTEN -> {
        if (call.is(CdcStore.class, "writeHeartbeat")) {
          arguments[1] = ((MemoryStore) call.target()).server.micros();
        }
      }
      case SETTLES_A_ROW_WHEN_IT_IS_READ -> {
        if (call.is(PendingStore.class, "read")) {
          var page = (PendingStore.Page<PendingStore.Stored>) call.proceed();
          ((MemoryPendingStore) call.target())
              .server.update(tables ->
                  page.rows().forEach(row -> tables.settle(row.key().id(), row.key().position())));
          return page;
        }
      }
      case ADVANCES_THE_SLOT_PAST_UNSETTLED_ROWS -> {
        if (call.is(SlotStore.class, "contains") && (Boolean) call.proceed()) {
          MemoryStore store = ((MemorySlotStore) call.target()).store();
          long lsn = ((Position) arguments[0]).commitLsn();
          store.slot().recordConfirmation(lsn);
          store.server.confirm(lsn);
          return true;
        }
      }
      case LEAVES_THE_HELD_EVENTS_UNSORTED -> {
        if (call.is(HeldStore.class, "sort")) {
          return null;
        }
      }
      case OVERLOOKS_THE_OPEN_WRITERS, ADVANCES_THE_SLOT_BESIDE_OPEN_WRITERS -> {
        if (call.is(PendingStore.class, "writers")) {
          return new PendingStore.Writers(
              ((PendingStore.Writers) call.proceed()).lastPosition(), List.of(), false);
        }
      }
      case REPEATS_THE_ROWS_OF_THE_TABLE_FROM_THE_SLOT -> {
        if (call.is(PendingStore.class, "states")) {
          return ((List<PendingStore.RowState>) call.proceed())
              .stream().map(state -> PendingStore.RowState.IN_TABLE).toList();
        }
      }
      case NEVER_LOOKS_UP_A_GAP, NEVER_SWEEPS -> {
        if (call.is(PendingStore.class, "page")) {
          Tables.StoredBaseline baseline =
              ((MemoryPendingStore) call.target()).server.tables().baseline;
          long until = (Long) arguments[2];
          boolean isSweep = until == Long.MAX_VALUE;
          if (baseline != null
              && until > baseline.position()
              && isSweep == (this == NEVER_SWEEPS)) {
            return new PendingStore.Page<>(List.of(), until);
          }
        }
      }
      case TAKES_A_MOVED_ROW_FOR_A_MISSED_ONE -> {
        if (call.is(PendingStore.class, "page")) {
          var page = (PendingStore.Page<PendingStore.Row>) call.proceed();
          return new PendingStore.Page<>(
              page.rows().stream().map(Defect::namedByItsPosition).toList(), page.until());
        } else if (call.is(PendingStore.class, "states")) {
          Tables tables = ((MemoryPendingStore) call.target()).server.tables();
          arguments[1] =
              ((List<RowKey>) arguments[1]).stream().map(key -> firstKey(key, tables)).toList();
        }
      }
      case NEVER_BYPASSES_THE_SLOT -> {
        if (call.is(PendingStore.class, "mayBypassSlot")) {
          return false;
        }
      }
      case ADVANCES_THE_SLOT_WITHOUT_THE_PROOF -> {
        if (call.is(PendingStore.class, "mayAdvanceSlot")) {
          return true;
        }
      }
      case ADVANCES_THE_SLOT_TO_A_TARGET_AFTER_THE_PROOF -> {
        if (call.is(SlotStore.class, "advance")) {
          MemorySlotStore slot = (MemorySlotStore) call.target();
          long end = slot.flushedLsn();
          slot.recordConfirmation(end);
          arguments[0] = end;
        }
      }
      case TAKES_A_REMOVED_ROW_FOR_A_DELIVERED_ONE -> {
        if (call.is(PendingStore.class, "states")) {
          return ((List<PendingStore.RowState>) call.proceed())
              .stream()
                  .map(state ->
                      state == PendingStore.RowState.REMOVED ? PendingStore.RowState.GONE : state)
                  .toList();
        }
      }
      case NEVER_CREATES_THE_SLOT -> {
        if (call.is(PendingStore.class, "repairSlot")) {
          return false;
        }
      }
      default -> {} // the others are in the model of the SQL functions
    }
    return call.proceed();
  }

  private static PendingStore.Row namedByItsPosition(PendingStore.Row row) {
    RowKey key = new RowKey(row.key().outbox(), row.position(), row.key().id());
    return new PendingStore.Row(key, row.position(), row.aggregatePrefix());
  }

  /** The SQL also finds a row by its current position. */
  private static RowKey firstKey(RowKey key, Tables tables) {
    Tables.OutboxRow row = tables.outbox.get(key.id());
    return row != null && row.position() == key.position()
        ? new RowKey(key.outbox(), row.event().number(), key.id())
        : key;
  }
}
