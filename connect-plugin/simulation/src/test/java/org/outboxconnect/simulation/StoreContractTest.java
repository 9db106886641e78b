package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Content;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Page;
import org.outboxconnect.connect.internal.cdc.store.PendingStore.Row;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.stack.process.Wait;

/** What the simulation assumes about PostgreSQL. Both implementations must pass. */
abstract class StoreContractTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long A = 1;
  private static final long B = 2;

  /** An open transaction of a service. */
  interface Writer {
    void write(Event event) throws SQLException;

    void delete(Event event) throws SQLException;

    void end(boolean commits) throws SQLException;
  }

  private final List<AutoCloseable> open = new ArrayList<>();
  private CdcStore store;
  private Findings findings;
  private Outbox outbox;

  abstract CdcConfig config();

  abstract CdcStore connect() throws SQLException;

  abstract Writer begin() throws SQLException;

  abstract long slotPosition() throws SQLException;

  abstract void dropSlot() throws SQLException;

  abstract void restartSequence() throws SQLException;

  abstract void cacheSequence() throws SQLException;

  /** Sets whether a trigger keeps the rows that the relay tries to settle. */
  abstract void keepRows(boolean keeps) throws SQLException;

  abstract void retry(RowKey key) throws SQLException;

  abstract void correctAndRetry(RowKey key) throws SQLException;

  abstract void discard(RowKey key) throws SQLException;

  void beginSession() throws SQLException {
    store = connect();
    open.add(store);
    findings = store.register();
    outbox = findings.outboxes().getFirst();
    store.pendingRows().becomeReader();
  }

  void endSession() throws Exception {
    for (AutoCloseable each : open.reversed()) {
      each.close();
    }
    open.clear();
  }

  @Test
  void should_show_the_committed_rows_of_a_scan_and_list_the_writers_of_gaps() throws Exception {
    beginSession();
    PendingStore rows = store.pendingRows();
    assertThat(sequence().lastDrawn()).isEqualTo(Long.MIN_VALUE);
    Writer late = begin();
    late.write(new Event(1, MemoryServer.FIRST, "order", "other", Event.Payload.VALID));
    Writer undone = begin();
    undone.write(event(2));
    write(3, 4);

    assertThat(sequence().lastDrawn()).isEqualTo(4);
    assertThat(rows.writers(List.of(outbox)).get(outbox.oid())).hasSize(2);
    assertThat(page(Content.WAITING_KEYS).seen()).containsExactly(3, 4);

    late.end(true);
    undone.end(false);

    assertThat(rows.writers(List.of(outbox))).isEmpty();
    Positions.Scan scan = new Positions.Scan(new long[] {0, 3}, new long[] {2, Long.MAX_VALUE}, 4);
    Page page = rows.page(outbox, scan, Content.WAITING_EVENTS);
    assertThat(page.rows()).map(row -> Event.numberOf(row.event())).containsExactly(1, 4);
    assertThat(page.isComplete()).isTrue();
    assertThat(page.sequence()).isEqualTo(sequence());
    assertThat(rows.isReplicated(rows.flush())).isTrue();
    try (CdcStore second = connect()) {
      assertThatThrownBy(second.pendingRows()::becomeReader).matches(Failures::isInUse);
    }

    cacheSequence();
    assertThat(sequence().isOrdered()).isFalse();
    long basis = sequence().basis();
    restartSequence();
    assertThat(sequence().basis()).isNotEqualTo(basis);
    assertThat(sequence().lastDrawn()).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void should_stream_a_moved_row_by_its_first_position_and_a_deleted_one_twice() throws Exception {
    beginSession();
    write(1);
    long start = store.slot().now().lsn();
    store.slot().advance(start);
    assertThat(slotPosition()).isEqualTo(start);
    Writer overtaken = begin();
    overtaken.write(event(2));
    Writer deleting = begin();
    deleting.write(event(3));
    deleting.delete(event(3));
    deleting.end(true);
    overtaken.end(true);

    assertThat(page(Content.WAITING_KEYS).rows())
        .extracting(row -> row.key().position(), Row::firstPosition)
        .containsExactly(tuple(1L, 1L), tuple(3L, 3L), tuple(4L, 2L));
    LiveChanges stream = store.stream();
    open.add(stream);
    Moment end = store.slot().now();
    assertThat(changesUpTo(end, stream))
        .extracting(Event::numberOf, change -> Wire.column(change, "position"))
        .containsExactly(tuple(3, 3L), tuple(3, 3L), tuple(2, 2L));

    store.slot().advance(end.lsn());
    assertThat(slotPosition()).as("while the slot is in use").isEqualTo(start);
    stream.confirm(Position.after(end.lsn(), end.micros(), config()));
    Wait.require("the confirmation", TIMEOUT, () -> slotPosition() == end.lsn());
  }

  /** Reads the events' changes, until a heartbeat shows that the stream has passed a moment. */
  private List<SourceRecord> changesUpTo(Moment end, LiveChanges stream) throws SQLException {
    store.writeHeartbeat(findings, 0);
    List<SourceRecord> changes = new ArrayList<>();
    Wait.require(
        "the heartbeat",
        TIMEOUT,
        () -> {
          changes.addAll(stream.poll(100));
          return changes.stream().anyMatch(change -> Position.of(change).lsn() >= end.lsn());
        });
    return changes.stream().filter(change -> Wire.column(change, "event_type") != null).toList();
  }

  @Test
  void should_settle_by_position_and_id_and_repair_a_lost_slot() throws Exception {
    beginSession();
    dropSlot();
    write(1, 2, 3, 4);
    assertThat(store.register().streamFault()).isNotNull();
    held().add(List.of(queued(1, A)));

    assertThat(store.settling().settle(List.of(key(1), key(2), withIdOf(3, key(4))))).isTrue();
    keepRows(true);
    assertThat(store.settling().settle(List.of(key(3)))).isTrue();

    assertThat(page(Content.WAITING_EVENTS).seen()).containsExactly(1, 3, 4);
    assertThat(keys(Content.WAITING_KEYS)).containsExactly(key(4));
    assertThat(keys(Content.ALL_EVENTS)).containsExactly(key(1), key(3), key(4));
    keepRows(false);
    var _ = store.settling().tidy();
    assertThat(keys(Content.ALL_EVENTS)).containsExactly(key(1), key(4));

    store.slot().repair();
    assertThat(store.register().streamFault()).isNull();
  }

  @Test
  void should_page_the_held_events_by_position_and_follow_an_operator() throws Exception {
    beginSession();
    write(1, 2, 3, 4);
    HeldStore held = held();
    held.add(List.of(queued(2, A), queued(3, B), queued(4, B)));
    held.add(List.of(queued(1, A), queued(2, B)));
    held.parkRefused(key(1), "order", "too large");
    held.parkRefused(key(1), "order", "DataException");
    assertThat(held.operatorChanges(-1).orElseThrow().parkedTopics()).isEmpty();
    held.parkRefused(key(4), "order", "too large");
    HeldStore.HoldReason missing = new HeldStore.HoldReason(HeldState.TOPIC_MISSING, null);
    held.update(List.of(new HeldStore.Update(key(3), "invoice", missing)));

    HeldStore.OperatorChanges before = held.operatorChanges(-1).orElseThrow();
    assertThat(before.parkedTopics()).containsExactly("order");
    assertThat(before.missingTopics()).containsExactly("invoice");
    assertThat(held.operatorChanges(before.count())).isEmpty();
    assertThat(held.failed())
        .containsExactly(
            new HeldStore.Failed(key(1), A, "DataException", 2, true),
            new HeldStore.Failed(key(4), B, "too large", 1, false));
    assertThat(held.page(key(0)))
        .extracting(HeldStore.Entry::key, HeldStore.Entry::isFree)
        .containsExactly(tuple(key(2), false), tuple(key(3), true), tuple(key(4), false));

    correctAndRetry(key(1));
    discard(key(3));
    retry(key(4));

    assertThat(held.operatorChanges(before.count()).orElseThrow().parkedTopics()).isEmpty();
    assertThat(held.failed()).isEmpty();
    assertThat(held.page(key(0)))
        .allMatch(entry -> entry.isFree() && entry.state() == HeldState.QUEUED)
        .extracting(HeldStore.Entry::key, HeldStore.Entry::isRefused)
        .containsExactly(tuple(key(1), true), tuple(key(2), false), tuple(key(4), true));
    assertThat(page(Content.ALL_EVENTS).rows())
        .map(row -> Event.Payload.VALID.json.equals(Wire.column(row.event(), "payload")))
        .containsExactly(true, false, false);

    held.delete(List.of(key(1), key(2)));

    assertThat(keys(Content.ALL_EVENTS)).containsExactly(key(4));
    assertThat(held.heldAmong(new long[] {A, B})).containsExactly(B);
    assertThat(held.aggregatesAfter(null)).containsExactly(B);
    assertThat(held.aggregatesAfter(B)).isEmpty();
    assertThat(held.page(key(4))).isEmpty();
  }

  @Test
  void should_settle_the_recorded_rows_up_to_the_committed_number() throws Exception {
    beginSession();
    write(1, 2, 3, 4, 5);
    held().add(List.of(queued(2, A), queued(3, A)));
    RunStore runs = store.runs();
    UUID run = UUID.randomUUID();
    record(new RunOffset.Numbered(run, 1), false, key(1));
    runs.forget(new RunOffset.Numbered(run, 1));
    record(new RunOffset.Numbered(run, 2), false, key(4));
    record(new RunOffset.Numbered(run, 4), true, key(2), key(3));

    assertThat(runs.resume(new RunOffset.Numbered(UUID.randomUUID(), 1))).isFalse();
    assertThat(runs.resume(new RunOffset.Numbered(run, 3))).isTrue();

    assertThat(keys(Content.ALL_EVENTS)).containsExactly(key(1), key(3), key(5));
    assertThat(held().page(key(0))).map(HeldStore.Entry::key).containsExactly(key(3));
    assertThat(runs.resume(new RunOffset.Numbered(run, 5))).isFalse();
    runs.note(new RunOffset.Numbered(run, 5));
    assertThat(runs.resume(new RunOffset.Numbered(run, 5))).isTrue();
    assertThat(keys(Content.ALL_EVENTS)).as("resuming has forgotten the rows").hasSize(3);
  }

  private void record(RunOffset.Numbered last, boolean areHeld, RowKey... keys)
      throws SQLException {
    store.runs().record(last, List.of(new RunStore.Rows(last.number(), areHeld, List.of(keys))));
  }

  private PendingStore.Sequence sequence() throws SQLException {
    return store.pendingRows().sequences(List.of(outbox)).get(outbox.oid());
  }

  private Page page(Content content) throws SQLException {
    return store.pendingRows().page(outbox, new Positions().scan(), content);
  }

  private List<RowKey> keys(Content content) throws SQLException {
    return page(content).rows().stream().map(Row::key).toList();
  }

  private HeldStore held() {
    return store.held(outbox.installation());
  }

  private void write(int... numbers) throws SQLException {
    Writer writer = begin();
    for (int number : numbers) {
      writer.write(event(number));
    }
    writer.end(true);
  }

  private static Event event(int number) {
    return new Event(number, MemoryServer.FIRST, "order", "a", Event.Payload.UNKNOWN_SCHEMA);
  }

  /** The key of an event whose number is its position. */
  private RowKey key(int number) {
    return new RowKey(outbox.oid(), number, Event.idOf(number));
  }

  private static RowKey withIdOf(int number, RowKey key) {
    return new RowKey(key.outbox(), key.position(), Event.idOf(number));
  }

  private HeldStore.NewRow queued(int number, long aggregate) {
    return new HeldStore.NewRow(
        key(number), aggregate, "order", new HeldStore.HoldReason(HeldState.QUEUED, null));
  }
}
