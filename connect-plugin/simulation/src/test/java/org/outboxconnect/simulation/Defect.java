package org.outboxconnect.simulation;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Content;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Page;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Row;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.postgresql.internal.Positions;

/**
 * Mistakes that the simulation has to catch. Each changes one call between the relay and its store,
 * or one rule in the model of the SQL, which has the effect of removing one safeguard.
 */
enum Defect {
  NONE(""),

  // The passes
  FORGETS_THE_GAPS("has overtaken", "page"),
  OVERLOOKS_THE_OPEN_WRITERS("has overtaken", "writers"),
  LISTS_THE_WRITERS_BEFORE_THE_SEQUENCE("", "sequences", "writers"),
  READS_THE_HORIZON_AFTER_THE_PASS("", "page"),
  CLOSES_THE_HORIZON_BEYOND_A_FULL_PAGE("has overtaken", "page"),
  COPIES_THE_UNSETTLED_ROWS_AFTER_THE_QUERY("is sent again", "page"),
  SENDS_A_CHANGE_WITHOUT_A_PASS("before it is visible"),
  SENDS_A_ROW_WITHOUT_A_FLUSH("before it is durable", "flush"),
  SENDS_A_ROW_BEFORE_THE_STANDBY_HAS_IT("before the standby has it", "isReplicated"),
  IGNORES_A_RESTARTED_SEQUENCE(""),
  IGNORES_A_CACHED_SEQUENCE(""),
  NEVER_SEARCHES_THE_CLOSED_POSITIONS("loaded", "page"),
  NEVER_MOVES_A_ROW("has overtaken"),

  // The slot
  WAITS_FOR_THE_STREAM("beside a fault of the stream", "poll"),
  NEVER_ADVANCES_THE_SLOT("retains the WAL", "advance"),
  ADVANCES_THE_SLOT_BEYOND_THE_ROUND("The slot has passed", "advance"),
  NEVER_CREATES_THE_SLOT("does not finish", "repair"),
  REPORTS_A_ROUND_BEFORE_KAFKA_HAS_IT("is reported as acknowledged", "writeHeartbeat"),

  // Settling
  SETTLES_BY_THE_ID_ALONE("is settled too early"),
  SETTLES_A_ROW_WHEN_IT_IS_READ("is settled too early", "page"),
  FORGETS_A_ROW_THAT_A_TRIGGER_KEEPS("is sent again"),

  // Held events
  RELEASES_BEFORE_IT_HAS_CAUGHT_UP("has overtaken", "page", "writers"),
  FORGETS_THE_HELD_AGGREGATES_AT_A_RESTART("has overtaken", "aggregatesAfter"),
  NEVER_RETRIES_A_PARKED_EVENT("does not finish", "failed"),
  HOLDS_AN_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE("does not finish", "failed"),

  // Exactly-once
  RECORDS_NO_ROWS("arrived twice", "record"),
  RECORDS_HELD_ROWS_LIKE_OTHERS("arrived twice", "record"),
  SENDS_A_NUMBER_BEFORE_THE_STANDBY_HAS_IT("caused a gap", "record"),
  NEVER_RESUMES("arrived twice", "resume"),
  RESUMES_AFTER_A_WHOLE_BATCH("is settled too early"),
  TRUSTS_AN_UNKNOWN_NUMBER("arrived twice", "resume"),
  FORGETS_ROWS_BEFORE_THEY_ARE_SETTLED("arrived twice", "settle");

  private static final Set<String> PREPARED = Set.of(Positions.PREPARED);

  /** Part of the message of the check that has to catch it. Empty if any check may. */
  final String symptom;

  /** The methods whose calls it changes. A defect in the model of the SQL has none. */
  @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
  private final List<String> methods;

  Defect(String symptom, String... methods) {
    this.symptom = symptom;
    this.methods = List.of(methods);
  }

  @SuppressWarnings("unchecked") // the arguments and results of the named methods
  Object apply(StoreCalls.Call call, StoreCalls calls) throws Throwable {
    if (!methods.contains(call.method().getName()) || call.is(HeldStore.class, "page")) {
      return call.proceed();
    } else if (call.is(PendingStore.class, "page")) {
      return call.arguments()[2] == Content.ALL_EVENTS ? call.proceed() : pass(call, calls);
    }
    Object[] arguments = call.arguments();
    MemoryStore store = calls.store;
    return switch (this) {
      case OVERLOOKS_THE_OPEN_WRITERS -> Map.of();
      case LISTS_THE_WRITERS_BEFORE_THE_SEQUENCE -> {
        if (call.is(PendingStore.class, "writers")) {
          yield calls.notes.get("writers");
        }
        calls.notes.put("writers", store.pendingRows().writers(MemoryServer.OUTBOXES));
        calls.pause();
        yield call.proceed();
      }
      // The horizon stands still, so that the empty page of this defect loses no row.
      case RELEASES_BEFORE_IT_HAS_CAUGHT_UP ->
          Map.of(MemoryServer.FIRST, PREPARED, MemoryServer.SECOND, PREPARED);
      case SENDS_A_ROW_WITHOUT_A_FLUSH -> store.using().flushedLsn();
      case SENDS_A_ROW_BEFORE_THE_STANDBY_HAS_IT -> true;
      case WAITS_FOR_THE_STREAM -> {
        List<?> changes = (List<?>) call.proceed();
        store.schedule.blockFor(changes.isEmpty() && store.server.slotReader != null ? 1_000 : 0);
        yield changes;
      }
      case NEVER_ADVANCES_THE_SLOT, NEVER_CREATES_THE_SLOT -> null;
      case ADVANCES_THE_SLOT_BEYOND_THE_ROUND -> call.proceedWith(0, store.server.flushedLsn());
      case REPORTS_A_ROUND_BEFORE_KAFKA_HAS_IT -> call.proceedWith(1, store.server.micros());
      case FORGETS_THE_HELD_AGGREGATES_AT_A_RESTART -> List.of();
      case NEVER_RETRIES_A_PARKED_EVENT, HOLDS_AN_EVENT_FOR_THE_TOPIC_OF_A_LATER_ONE ->
          ((List<HeldStore.Failed>) call.proceed()).stream().map(this::misread).toList();
      case RECORDS_NO_ROWS -> call.proceedWith(1, List.of());
      case RECORDS_HELD_ROWS_LIKE_OTHERS ->
          call.proceedWith(
              1,
              ((List<RunStore.Rows>) arguments[1])
                  .stream()
                      .map(rows -> new RunStore.Rows(rows.lastNumber(), false, rows.keys()))
                      .toList());
      case SENDS_A_NUMBER_BEFORE_THE_STANDBY_HAS_IT -> Math.min(0, (Long) call.proceed());
      case NEVER_RESUMES ->
          call.proceedWith(0, new RunOffset.Numbered(((RunOffset.Numbered) arguments[0]).run(), 0));
      case TRUSTS_AN_UNKNOWN_NUMBER -> call.proceed() != null;
      case FORGETS_ROWS_BEFORE_THEY_ARE_SETTLED -> {
        List<RowKey> keys = (List<RowKey>) arguments[0];
        store
            .using()
            .update(
                tables -> tables.runRows.removeIf(each -> keys.containsAll(each.rows().keys())));
        calls.pause();
        yield call.proceed();
      }
      default -> throw new AssertionError(this);
    };
  }

  private HeldStore.Failed misread(HeldStore.Failed event) {
    boolean retries = this != NEVER_RETRIES_A_PARKED_EVENT;
    return new HeldStore.Failed(
        event.key(),
        retries ? 0 : event.aggregate(),
        event.reason(),
        event.attempts(),
        retries && event.isFirst());
  }

  private Object pass(StoreCalls.Call call, StoreCalls calls) throws Throwable {
    long outbox = ((Outbox) call.arguments()[0]).oid();
    Positions.Scan scan = (Positions.Scan) call.arguments()[1];
    MemoryServer server = calls.store.server;
    if (this == FORGETS_THE_GAPS) {
      return call.proceedWith(1, Positions.Scan.after(scan.after()[scan.after().length - 1]));
    }
    Page page = (Page) call.proceed();
    Page empty = new Page(List.of(), new long[0], Long.MAX_VALUE, page.sequence());
    return switch (this) {
      case READS_THE_HORIZON_AFTER_THE_PASS -> {
        calls.pause();
        long horizon = server.writers.isEmpty() ? server.sequence(outbox).lastDrawn() : 0;
        yield closingUpTo(Math.min(horizon, page.until()), page);
      }
      case CLOSES_THE_HORIZON_BEYOND_A_FULL_PAGE -> closingUpTo(scan.horizon(), page);
      case COPIES_THE_UNSETTLED_ROWS_AFTER_THE_QUERY -> {
        calls.pause();
        List<Row> rows = page.rows().stream().map(row -> forgetIfSettled(row, server)).toList();
        yield new Page(rows, page.seen(), page.until(), page.sequence());
      }
      case NEVER_SEARCHES_THE_CLOSED_POSITIONS ->
          call.arguments()[2] == Content.WAITING_KEYS
                  && page.seen().length > 0
                  && page.seen()[0] < 0
              ? empty
              : page;
      case SETTLES_A_ROW_WHEN_IT_IS_READ -> {
        server.update(tables -> page.rows().forEach(row -> server.settle(row.key(), tables)));
        yield page;
      }
      case RELEASES_BEFORE_IT_HAS_CAUGHT_UP ->
          outbox == MemoryServer.FIRST
                  && calls.notes.put("has read", true) == null
                  && !server.tables().held.isEmpty()
              ? empty
              : page;
      default -> throw new AssertionError(this);
    };
  }

  /** Makes the reader close the positions up to a horizon, as if it had seen a row at each. */
  private static Page closingUpTo(long horizon, Page page) {
    long[] seen =
        LongStream.concat(LongStream.rangeClosed(1, horizon), LongStream.of(page.seen()))
            .distinct()
            .sorted()
            .toArray();
    return new Page(page.rows(), seen, page.until(), page.sequence());
  }

  /** Hides a row that was settled after the query from the reader's earlier copy. */
  private static Row forgetIfSettled(Row row, MemoryServer server) {
    RowKey key = row.key();
    return server.tables().pending.containsKey(key)
        ? row
        : new Row(new RowKey(key.outbox(), key.position(), ""), row.firstPosition(), row.event());
  }
}
