package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.tuple;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.Event.Mode;
import org.outboxconnect.stack.process.Wait;

/** What the simulation assumes about PostgreSQL. Both implementations must pass. */
abstract class StoreContractTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final OutboxName OUTBOX = MemoryServer.OUTBOX;
  private static final long A = 1;
  private static final long B = 2;

  private final List<AutoCloseable> open = new ArrayList<>();
  private CdcStore store;
  private Findings findings;
  private String session;

  abstract CdcConfig config();

  abstract CdcStore connect() throws SQLException;

  /** In one transaction. */
  abstract void write(List<Event> events) throws SQLException;

  abstract void dropSlot() throws SQLException;

  abstract void advanceSlot(long lsn) throws SQLException;

  abstract void retry(String id) throws SQLException;

  abstract void correctAndRetry(String id) throws SQLException;

  abstract void discard(String id) throws SQLException;

  abstract boolean hasGap() throws SQLException;

  void beginSession() throws Exception {
    endSession();
    store = connect();
    open.add(store);
    findings = store.register();
    session = UUID.randomUUID().toString();
    Wait.require("an idle slot", TIMEOUT, () -> catchThrowable(store.slot()::idlePosition) == null);
  }

  void endSession() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    open.clear();
  }

  @Test
  void should_stream_each_mode_in_order_until_it_is_confirmed() throws Exception {
    beginSession();
    write(List.of(event(1, Mode.TRANSIENT), event(2, Mode.TRANSIENT)));
    write(List.of(event(3, Mode.RETAINED)));
    ChangeStream stream = stream();
    List<SourceRecord> first = read(stream);
    assertThat(numbers(first)).containsExactly(1, 2, 3);
    assertThatThrownBy(store.slot()::idlePosition).isInstanceOf(SQLException.class);

    beginSession();
    Position third = Position.of(first.get(2));
    assertThat(store.slot().contains(third)).isTrue();
    Map<String, Object> ofOtherHistory = new HashMap<>(third);
    ofOtherHistory.put("ts_usec", third.commitMicros() + 1);
    assertThat(store.slot().contains(Position.of(ofOtherHistory))).isFalse();
    store.slot().recordConfirmation(third.commitLsn());
    advanceSlot(third.commitLsn());

    assertThat(store.slot().contains(Position.of(first.get(1)))).isFalse();
    List<SourceRecord> again = read(stream());
    assertThat(numbers(again)).containsExactly(3);
    assertThat(Position.of(again.get(0)).identity()).isEqualTo(third.identity());
    beginSession();
    assertThat(hasGap()).isFalse();
  }

  @Test
  void should_replace_the_baseline_only_if_the_slot_has_moved_without_a_record_of_it()
      throws Exception {
    beginSession();
    List<Baseline> first = store.pendingRows().baselines(true);
    write(List.of(event(1, Mode.TRANSIENT)));
    long lsn = store.slot().flushedLsn();
    store.slot().recordConfirmation(lsn);
    advanceSlot(lsn);
    assertThat(store.pendingRows().baselines(true)).isEqualTo(first);

    write(List.of(event(2, Mode.TRANSIENT)));
    advanceSlot(store.slot().flushedLsn());

    store.register();
    assertThat(store.pendingRows().baselines(true)).map(Baseline::position).containsExactly(2L);
    assertThat(hasGap()).isFalse();
  }

  @Test
  void should_move_a_repeated_event_to_the_end_unless_it_was_read_from_the_table()
      throws Exception {
    beginSession();
    HeldStore earlier = held();
    assertThat(earlier.append(List.of(queued(1, 100, A), queued(2, 0, A), queued(3, 300, B))))
        .isEqualTo(1);
    session = UUID.randomUUID().toString();
    HeldStore held = held();
    assertThatThrownBy(() -> earlier.append(List.of(queued(9, 900, A))))
        .isInstanceOf(SQLException.class);

    assertThat(held.append(List.of(queued(4, 0, B)))).isEqualTo(4);
    held.append(List.of(queued(1, 100, A), queued(2, 0, A), queued(3, 300, B)));

    assertThat(held.page(0))
        .extracting(HeldStore.Row::sequence, row -> row.columns().texts().get(0))
        .containsExactly(tuple(2L, "2"), tuple(4L, "4"), tuple(5L, "1"), tuple(7L, "3"));
    assertThat(held.lastSequence()).isEqualTo(7);
    held.delete(List.of(2L, 5L));
    assertThat(held.heldAmong(new long[] {A, B})).containsExactly(B);
    assertThat(held.aggregatesAfter(null)).containsExactly(B);
    assertThat(held.aggregatesAfter(B)).isEmpty();
  }

  @Test
  void should_withhold_the_content_of_events_that_wait_and_follow_an_operator() throws Exception {
    beginSession();
    HeldStore held = held();
    held.append(
        List.of(queued(1, 100, A), queued(2, 200, A), queued(3, 300, B), queued(4, 400, B)));
    held.parkRefused(1, "order", "too large");
    assertThat(held.operatorChanges(-1).orElseThrow().parkedTopics()).isEmpty();
    held.parkRefused(3, "order", "too large");
    held.update(
        List.of(
            new HeldStore.Update(
                4, "order", new HeldStore.HoldReason(HeldState.TOPIC_MISSING, null))));

    HeldStore.OperatorChanges before = held.operatorChanges(-1).orElseThrow();
    assertThat(before.parkedTopics()).containsExactly("order");
    assertThat(before.missingTopics()).containsExactly("order");
    assertThat(held.operatorChanges(before.count())).isEmpty();
    assertThat(held.page(1))
        .extracting(row -> row.columns() != null, HeldStore.Row::isLast)
        .containsExactly(tuple(false, false), tuple(false, false), tuple(true, true));

    retry(event(1, Mode.TRANSIENT).id());
    discard(event(3, Mode.TRANSIENT).id());

    assertThat(held.operatorChanges(before.count()).orElseThrow().parkedTopics()).isEmpty();
    assertThat(held.page(0))
        .extracting(HeldStore.Row::sequence, HeldStore.Row::state)
        .containsExactly(
            tuple(1L, HeldState.QUEUED),
            tuple(2L, HeldState.QUEUED),
            tuple(4L, HeldState.TOPIC_MISSING));
  }

  @Test
  void should_remember_a_discard_by_its_lsn_until_the_slot_has_passed_it() throws Exception {
    beginSession();
    long ahead = store.slot().endOfWal();
    HeldStore held = held();
    held.append(List.of(queued(1, 1, A), queued(2, ahead, B)));
    held.parkRefused(1, "order", "DataException");
    held.parkRefused(2, "order", "DataException");
    discard(event(1, Mode.TRANSIENT).id());
    discard(event(2, Mode.TRANSIENT).id());
    assertThat(held.discards(ids(1, 2))).hasSize(2);
    assertThat(held.discards(ids(3))).isEmpty();

    held.append(List.of(queued(2, ahead, B), queued(2, ahead + 8, B)));
    assertThat(held.page(0))
        .as("only the replay")
        .extracting(HeldStore.Row::sequence)
        .containsExactly(4L);

    beginSession();
    assertThat(held().discards(ids(1, 2)))
        .extracting(HeldStore.Discard::lsn)
        .containsExactly(ahead);
  }

  @Test
  void should_forget_a_discard_that_was_restored_from_a_server_with_a_longer_wal()
      throws Exception {
    beginSession();
    HeldStore held = held();
    held.append(List.of(queued(1, store.slot().endOfWal() + 1_000_000_000, A)));
    held.parkRefused(1, "order", "DataException");
    discard(event(1, Mode.TRANSIENT).id());
    assertThat(held.discards(ids(1))).hasSize(1);

    beginSession();
    assertThat(held().discards(ids(1))).isEmpty();
  }

  @Test
  void should_replace_the_repeat_of_a_corrected_event_but_not_of_a_retried_one() throws Exception {
    beginSession();
    HeldStore held = held();
    held.append(List.of(queued(1, 100, A), queued(2, 200, B)));
    held.parkRefused(1, "order", "DataException");
    held.parkRefused(2, "order", "DataException");
    correctAndRetry(event(1, Mode.TRANSIENT).id());
    retry(event(2, Mode.TRANSIENT).id());

    held.append(List.of(queued(1, 100, A)));
    assertThat(held.page(0)).extracting(HeldStore.Row::sequence).containsExactly(2L, 3L);

    held.delete(List.of(2L, 3L));
    held.append(List.of(queued(1, 100, A), queued(2, 200, B)));
    assertThat(held.page(0)).extracting(HeldStore.Row::sequence).containsExactly(5L);
  }

  @Test
  void should_omit_the_slots_copy_of_a_discarded_event_from_the_table_but_not_an_earlier_replay()
      throws Exception {
    beginSession();
    HeldStore held = held();
    held.append(List.of(queued(1, 0, A)));
    held.parkRefused(1, "order", "DataException");
    long replay = store.slot().endOfWal() + 8;
    held.append(List.of(queued(1, replay, A)));
    write(List.of(event(2, Mode.TRANSIENT), event(3, Mode.TRANSIENT)));

    discard(event(1, Mode.TRANSIENT).id());
    held.append(List.of(queued(1, 1, A)));

    assertThat(held.page(0))
        .as("only the replay")
        .extracting(HeldStore.Row::sequence)
        .containsExactly(2L);
    HeldStore.Discard discard = held.discards(ids(1)).get(0);
    assertThat(discard.covers(1, queued(1, 1, A).table())).isTrue();
    assertThat(discard.covers(1, "public.other_outbox")).isFalse();
  }

  @Test
  void should_settle_the_row_of_an_event_that_was_parked_and_then_discarded() throws Exception {
    beginSession();
    write(List.of(event(1, Mode.TRANSIENT), event(2, Mode.TRANSIENT)));
    HeldStore held = held();
    held.append(List.of(queued(1, 0, A)));
    held.parkRefused(1, "order", "DataException");
    assertThat(waiting()).map(RowKey::position).containsExactly(2L);

    discard(event(1, Mode.TRANSIENT).id());

    assertThat(waiting()).map(RowKey::position).containsExactly(2L);
    assertThat(held.page(0)).isEmpty();
  }

  private static List<UUID> ids(int... numbers) {
    return IntStream.of(numbers)
        .mapToObj(number -> UUID.fromString(event(number, Mode.TRANSIENT).id()))
        .toList();
  }

  @Test
  void should_offer_a_parked_event_for_a_retry_and_count_its_failures() throws Exception {
    beginSession();
    HeldStore held = held();
    held.append(List.of(queued(1, 100, A), queued(2, 200, A), queued(3, 300, B)));
    held.parkRefused(1, "order", "DataException");
    held.parkRefused(1, "order", "ConnectException");

    assertThat(held.failed()).containsExactly(new HeldStore.Failed(1, A, "ConnectException", 2));
    assertThat(held.operatorChanges(-1).orElseThrow().parkedTopics()).isEmpty();
    assertThat(held.parked(1).orElseThrow().columns()).isEqualTo(queued(1, 100, A).columns());
    assertThat(held.parked(3)).as("a queued event").isEmpty();

    held.parkRefused(2, "order", "DataException");
    assertThat(held.parked(2)).as("behind an earlier event").isEmpty();

    assertThat(held.retried(1, 3)).isEmpty();
    retry(event(1, Mode.TRANSIENT).id());
    assertThat(held.retried(1, 3)).containsExactly(1L);
    assertThat(held.failed()).extracting(HeldStore.Failed::sequence).doesNotContain(1L);
  }

  @Test
  void should_supply_and_settle_the_rows_of_a_lost_slot_without_a_gap() throws Exception {
    beginSession();
    write(List.of(event(1, Mode.TRANSIENT)));
    dropSlot();
    write(List.of(event(2, Mode.RETAINED), event(3, Mode.TRANSIENT)));

    findings = store.register();
    assertThat(findings.streamFault()).isNotNull();
    assertThatThrownBy(store.slot()::observe).isInstanceOf(SlotStore.InactiveSlotException.class);
    store.writeHeartbeat(findings, store.slot().currentMicros());
    PendingStore rows = store.pendingRows();
    assertThat(rows.baselines(false)).singleElement().matches(Baseline::isInfinite);
    List<RowKey> keys = waiting();
    assertThat(
            rows.read(OUTBOX, 0, Long.MAX_VALUE, new long[0], Position.NONE)
                .rows()
                .getFirst()
                .key())
        .isEqualTo(keys.getFirst());

    store
        .openSettling()
        .settle(keys.stream().limit(2).map(key -> new SettleStore.Acknowledged(key, 0)).toList());

    assertThat(rows.states(OUTBOX, keys))
        .containsExactly(
            PendingStore.RowState.GONE, PendingStore.RowState.DONE, PendingStore.RowState.IN_TABLE);
    assertThat(hasGap()).isFalse();
  }

  private List<RowKey> waiting() throws SQLException {
    return store.pendingRows().page(OUTBOX, 0, Long.MAX_VALUE, new long[0]).rows().stream()
        .map(PendingStore.Row::key)
        .toList();
  }

  private static Event event(int number, Mode mode) {
    return new Event(number, "order", "a", mode, Event.Payload.VALID);
  }

  private static HeldStore.NewRow queued(int number, long lsn, long aggregate) {
    return new HeldStore.NewRow(
        event(number, Mode.TRANSIENT).id(),
        "public.outbox",
        lsn,
        (long) number,
        0,
        aggregate,
        "order",
        new HeldStore.HoldReason(HeldState.QUEUED, null),
        new HeldStore.Columns(
            List.of("payload"), List.of("TEXT"), List.of(Integer.toString(number))));
  }

  private HeldStore held() throws SQLException {
    return store.takeHeld("public", session);
  }

  private ChangeStream stream() throws SQLException {
    ChangeStream stream =
        store.stream(
            new Position.Origin(Position.source(config()), session, store.slot().idlePosition()));
    open.add(0, stream);
    return stream;
  }

  /** The events up to a new heartbeat. */
  private List<SourceRecord> read(ChangeStream stream) throws SQLException {
    long end = store.slot().endOfWal();
    store.writeHeartbeat(findings, 0);
    List<SourceRecord> changes = new ArrayList<>();
    Wait.require(
        "the heartbeat",
        TIMEOUT,
        () -> {
          changes.addAll(stream.poll());
          return changes.stream()
              .anyMatch(change ->
                  Position.of(change).lsn() >= end && change.topic().endsWith("heartbeat"));
        });
    return changes.stream().filter(change -> !change.topic().endsWith("heartbeat")).toList();
  }

  private List<Integer> numbers(List<SourceRecord> records) {
    return records.stream()
        .map(record -> ChangeInspector.field(record.value(), "after"))
        .map(row -> Event.numberOf((String) ChangeInspector.field(row, "id")))
        .toList();
  }
}
