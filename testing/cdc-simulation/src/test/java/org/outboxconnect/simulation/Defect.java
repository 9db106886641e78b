package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/**
 * Mistakes that the simulation has to catch. Each changes one call between the relay and its store,
 * or one rule in the model of the SQL, which has the effect of removing one safeguard.
 */
enum Defect {
  NONE,
  CONFIRMS_BEFORE_A_HELD_ROW_IS_DURABLE,
  RELEASES_BEFORE_THE_SESSION_HAS_CAUGHT_UP,
  DELETES_AN_UNSENT_SPILLED_PAGE,
  TRUSTS_THE_OFFSET_OF_A_RESTORED_SERVER,
  TRUSTS_AN_OFFSET_WHOSE_HELD_ROWS_A_RESTORE_HAS_UNDONE,
  LEAVES_A_REPEATED_EVENT_IN_ITS_PLACE,
  FORGETS_THE_HELD_AGGREGATES_AT_A_RESTART,
  NEVER_RETRIES_A_PARKED_EVENT,
  HOLDS_A_REPEATED_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE,
  FORGETS_A_DISCARD,
  OVERLOOKS_FALLBACK_ROWS,
  DELETES_A_FALLBACK_ROW_WHEN_IT_IS_READ,
  CONFIRMS_WHAT_IT_HAS_ONLY_READ,
  CONFIRMS_WITHOUT_A_RECORD_OF_IT,
  CONFIRMS_ALTHOUGH_THE_CHECK_WAS_SKIPPED("although its check has been skipped"),
  SPILL_CONFIRMS_BEFORE_THE_STANDBY_HAS_THE_ROWS,
  STREAMS_BEFORE_ALL_COPIES_ARE_RESTORED,
  DELETES_A_COPY_WHOSE_OWN_LSN_IS_CONFIRMED,
  TRUSTS_A_RECREATED_SLOT_WITH_THE_COPIES,
  RECOVERY_DROPS_COPIES_THAT_COMMIT_AFTER_ITS_LAST_BATCH("The copy of"),
  NEVER_COPIES_BY_DEFAULT("has no copy after a silence of default"),
  COPIES_EARLY_BY_DEFAULT("is copied too early for default"),
  TAKES_ZERO_FOR_THE_DEFAULT("has no copy after a silence of 0s"),
  TAKES_NEVER_FOR_THE_DEFAULT("is copied although copying is off"),
  REPORTS_A_HEARTBEAT_AS_ACKNOWLEDGED_WHEN_IT_IS_WRITTEN("has no copy behind a delay"),
  GAP_STARTS_AT_AN_UNACKNOWLEDGED_HEARTBEAT("No gap covers"),
  GAP_ENDS_BEFORE_COPYING_STARTS("No gap covers"),
  GAP_ASSUMES_THAT_THE_SETTING_NEVER_CHANGED("No gap covers"),
  GAP_REPLACES_AN_EARLIER_ONE("No gap covers"),

  // The seeds in which the relay heals itself have to catch the remaining defects.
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
  NEVER_CREATES_THE_SLOT("does not finish");

  /** Part of the message of the check that has to catch it. Empty if any check may. */
  final String symptom;

  Defect() {
    this("");
  }

  Defect(String symptom) {
    this.symptom = symptom;
  }

  /** Whether it shows only in the seeds in which the relay heals itself. */
  boolean needsHealing() {
    return compareTo(SETTLES_BY_THE_ID_ALONE) >= 0;
  }

  /** The setting that writers follow. */
  CopyAfter misread(CopyAfter setting) {
    return switch (this) {
      case NEVER_COPIES_BY_DEFAULT -> setting == CopyAfter.DEFAULT ? CopyAfter.NEVER : setting;
      case COPIES_EARLY_BY_DEFAULT ->
          setting == CopyAfter.DEFAULT ? CopyAfter.THREE_SECONDS : setting;
      case TAKES_ZERO_FOR_THE_DEFAULT -> setting == CopyAfter.ZERO ? CopyAfter.DEFAULT : setting;
      case TAKES_NEVER_FOR_THE_DEFAULT -> setting == CopyAfter.NEVER ? CopyAfter.DEFAULT : setting;
      default -> setting;
    };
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
      case DELETES_AN_UNSENT_SPILLED_PAGE -> {
        if (call.is(SpillStore.class, "delete")) {
          SpillStore store = (SpillStore) call.target();
          List<SpillStore.Row> next = store.page((Long) arguments[1]);
          arguments[1] = next.isEmpty() ? arguments[1] : next.get(next.size() - 1).sequence();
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
        if (call.is(HeldStore.class, "forEachAggregate")) {
          return null;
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
                  .map(
                      each ->
                          new HeldStore.Failed(each.sequence(), 0, each.reason(), each.attempts()))
                  .toList();
        }
      }
      case OVERLOOKS_FALLBACK_ROWS -> {
        if (call.is(FallbackStore.class, "observe")) {
          return new FallbackStore.Observation(
              ((FallbackStore.Observation) call.proceed()).moment(), false);
        }
      }
      case DELETES_A_FALLBACK_ROW_WHEN_IT_IS_READ -> {
        if (call.is(FallbackStore.class, "read")) {
          Object rows = call.proceed();
          ((FallbackStore) call.target()).delete((List<Flag>) arguments[1]);
          return rows;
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
      case STREAMS_BEFORE_ALL_COPIES_ARE_RESTORED -> {
        if (call.is(CdcStore.class, "settleCopies")) {
          call.proceed();
          return CdcStore.CopiesLeft.NONE;
        }
      }
      case REPORTS_A_HEARTBEAT_AS_ACKNOWLEDGED_WHEN_IT_IS_WRITTEN -> {
        if (call.is(CdcStore.class, "writeHeartbeat")) {
          arguments[1] = ((MemoryStore) call.target()).server.micros();
        }
      }
      case SETTLES_A_ROW_WHEN_IT_IS_READ -> {
        if (call.is(PendingStore.class, "read")) {
          Object events = call.proceed();
          RowKey first = ((List<RowKey>) arguments[1]).get(0);
          ((MemoryPendingStore) call.target())
              .server.update(tables -> tables.settle(first.id(), first.position()));
          return events;
        }
      }
      case ADVANCES_THE_SLOT_PAST_UNSETTLED_ROWS -> {
        if (call.is(SlotStore.class, "contains") && (Boolean) call.proceed()) {
          MemoryStore store = ((MemorySlotStore) call.target()).store();
          long lsn = ((Position) arguments[0]).commitLsn();
          store.pendingRows().recordConfirmation(lsn);
          store.slot().recordConfirmation(lsn);
          store.slot().advanceTo(lsn);
          return true;
        }
      }
      case LEAVES_THE_HELD_EVENTS_UNSORTED -> {
        if (call.is(HeldStore.class, "sort")) {
          return null;
        }
      }
      case OVERLOOKS_THE_OPEN_WRITERS -> {
        if (call.is(PendingStore.class, "writers")) {
          return new PendingStore.Writers(
              ((PendingStore.Writers) call.proceed()).lastPosition(), List.of());
        }
      }
      case REPEATS_THE_ROWS_OF_THE_TABLE_FROM_THE_SLOT -> {
        if (call.is(PendingStore.class, "states")) {
          return ((List<PendingStore.RowState>) call.proceed())
              .stream().map(state -> PendingStore.RowState.WAITING).toList();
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
            return new PendingStore.Page(List.of(), until);
          }
        }
      }
      case NEVER_CREATES_THE_SLOT -> {
        if (call.is(PendingStore.class, "repairSlot")) {
          return null;
        }
      }
      default -> {} // the others are in the models of outboxctl and the SQL functions
    }
    return call.proceed();
  }
}
