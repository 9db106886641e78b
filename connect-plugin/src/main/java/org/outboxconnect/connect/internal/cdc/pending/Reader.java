package org.outboxconnect.connect.internal.cdc.pending;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.slot.LiveStream;
import org.outboxconnect.connect.internal.cdc.slot.Round;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.Results;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Turns the waiting rows of a slot's outboxes into records. <b>A record is sent only after a query
 * has seen its row, and in the table's order.</b> The stream says when to look, and supplies the
 * content, so it can be late, incomplete or ahead of a commit without any effect on the result.
 *
 * <p>A <i>pass</i> is one query for an outbox's open {@link Positions}. It reads only the keys if
 * changes are buffered. The stream proves that its rows are durable. Rows from the table wait until
 * the WAL is flushed, and until the standbys have them. Only the task's thread uses this class.
 */
public final class Reader {

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long LOOK_WITHOUT_STREAM_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long a pass waits for the changes of rows that it has seen before the stream. */
  private static final long CHANGES_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /** An older page is read again, because an operator may have discarded one of its events. */
  private static final long MAX_PAGE_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** From this many rows in full pages, the table is faster without the stream. */
  private static final int BACKLOG_ROWS = 20_000;

  private sealed interface State {}

  private record Idle() implements State {}

  /** A query is running, or has returned keys whose changes are awaited. */
  private record Passing(
      OutboxState of,
      Positions.Scan scan,
      PendingStore.Content content,
      Predicate<RowKey> isSent,
      FutureTask<Optional<PendingStore.Page>> page,
      long startNanos)
      implements State {}

  private record AwaitingStandbys(List<SourceRecord> records, long lsn) implements State {}

  private static final State IDLE = new Idle();

  private final CdcStore store;
  private final LiveStream stream;
  private final UnsettledRows unsettled;
  private final Ticker ticker;
  private final ChangeEvents events;
  private final ChangeBuffer buffer;
  private final Outboxes outboxes;

  private State state = IDLE;
  private List<Outbox> served = List.of();
  private long nextLookNanos;
  private long backlogRows;
  private long catchUps;
  private @Nullable Round completed;

  public Reader(
      CdcStore store, LiveStream stream, UnsettledRows unsettled, CdcConfig config, Ticker ticker) {
    this.store = store;
    this.stream = stream;
    this.unsettled = unsettled;
    this.ticker = ticker;
    this.events = new ChangeEvents(config);
    this.buffer = new ChangeBuffer(config);
    this.outboxes = new Outboxes(store, unsettled, ticker);
    this.nextLookNanos = ticker.nanos();
  }

  /** Sets the outboxes to read. */
  public void serve(List<Outbox> current) {
    served = current;
  }

  /**
   * Asks for a round. A heartbeat record follows its events, and {@link #round} then returns it.
   */
  public void offer(Round round) {
    outboxes.offer(round);
  }

  /** The round of the last heartbeat record. */
  public Round round() {
    return requireNonNull(completed);
  }

  /**
   * Returns the next records, or none. Before the next call, the caller queues each of them for
   * sending, or lists it as held.
   *
   * @param mayWait whether to wait briefly if no pass is due
   */
  public List<SourceRecord> next(boolean mayWait) throws SQLException, InterruptedException {
    List<SourceRecord> records = new ArrayList<>();
    if (state instanceof Idle) {
      long untilDue = Math.min(nextLookNanos - ticker.nanos(), outboxes.nanosUntilDue());
      receive(mayWait && !outboxes.canBeginRound() ? untilDue : 0);
      state = plan();
    }
    if (state instanceof Passing pass) {
      state = finish(isOutdated(pass) ? begin(pass.of, false) : pass, records);
    }
    if (state instanceof AwaitingStandbys waiting) {
      state = awaitStandbys(waiting, records);
    }
    Round round = state instanceof Idle ? outboxes.takeCompleteRound() : null;
    if (round != null) {
      completed = round;
      records.add(events.heartbeat(new RunOffset()));
    }
    return records;
  }

  /**
   * Lets another thread begin the next query of a backlog, so that the database reads while Connect
   * sends. The last records must already count as unsettled or held.
   */
  public void readAhead(Executor thread) throws SQLException {
    if (state instanceof Idle && backlogRows > 0) {
      state = plan();
      if (state instanceof Passing pass) {
        thread.execute(pass.page);
      }
    }
  }

  private void receive(long maxNanos) throws InterruptedException {
    long maxMillis = maxNanos <= 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(maxNanos - 1) + 1;
    for (SourceRecord change : stream.poll(maxMillis)) {
      OutboxState of =
          ChangeInspector.field(change.value(), "after") == null
              ? null
              : outboxes.named(ChangeInspector.tableOf((Struct) change.value()));
      RowKey key = of == null ? null : ChangeBuffer.keyOf(of.outbox.oid(), change);
      if (of == null || key == null) {
        continue;
      }
      if (of.positions.isOpen(key.position())) {
        buffer.add(key, change);
        of.wake(ticker.nanos());
      } else {
        // A pass has normally seen this row first. The next one makes sure.
        of.positions.reopen(key.position() - 1, key.position());
      }
    }
  }

  /** Chooses the next pass, if one is due. */
  private State plan() throws SQLException {
    outboxes.update(served);
    if (ticker.nanos() - nextLookNanos >= 0 || outboxes.canBeginRound()) {
      outboxes.look();
      nextLookNanos = ticker.nanos() + (stream.isLive() ? LOOK_NANOS : LOOK_WITHOUT_STREAM_NANOS);
    }
    OutboxState of = outboxes.takeDue();
    if (of == null) {
      backlogRows = 0;
      return IDLE;
    }
    return begin(of, of.need == OutboxState.Need.PASS && buffer.hasAny(of.outbox.oid()));
  }

  private Passing begin(OutboxState of, boolean usesChanges) {
    Outbox outbox = of.outbox;
    Positions.Scan scan = of.positions.scan();
    PendingStore.Content content =
        usesChanges ? PendingStore.Content.WAITING_KEYS : PendingStore.Content.WAITING_EVENTS;
    // A row is settled before the task forgets it, so the task's own list has to be read first.
    Predicate<RowKey> isSent = unsettled.snapshot(of.positions.closedUntil());
    return new Passing(
        of,
        scan,
        content,
        isSent,
        new FutureTask<>(() -> read(outbox, scan, content)),
        ticker.nanos());
  }

  /** Returns empty if the table is locked. */
  private Optional<PendingStore.Page> read(
      Outbox outbox, Positions.Scan scan, PendingStore.Content content) throws SQLException {
    List<PendingStore.Page> page = new ArrayList<>();
    var unused =
        store.runUnlessLocked(() -> page.add(store.pendingRows().page(outbox, scan, content)));
    return page.stream().findFirst();
  }

  /** Such a page is read again at once, because its outbox has already had its turn. */
  private boolean isOutdated(Passing pass) {
    return pass.page.isDone() && ticker.nanos() - pass.startNanos > MAX_PAGE_AGE_NANOS;
  }

  private State finish(Passing pass, List<SourceRecord> records)
      throws SQLException, InterruptedException {
    PendingStore.Page found = Results.of(pass.page).orElse(null);
    if (found == null) {
      pass.of.locked(ticker.nanos());
      return IDLE;
    } else if (!pass.of.accepts(found.sequence(), ticker.nanos())) {
      return IDLE;
    }
    List<PendingStore.Row> rows =
        found.rows().stream().filter(row -> !pass.isSent.test(row.key())).toList();
    PendingStore.Page page =
        new PendingStore.Page(rows, found.seen(), found.until(), found.sequence());
    return pass.content == PendingStore.Content.WAITING_KEYS
        ? takeFromStream(pass, page, records)
        : takeFromTable(pass, page);
  }

  /** Takes the rows up to the first whose change is outdated, or does not arrive in time. */
  private State takeFromStream(Passing pass, PendingStore.Page page, List<SourceRecord> records)
      throws InterruptedException {
    long patience = pass.startNanos + CHANGES_NANOS - ticker.nanos();
    if (patience > 0 && !page.rows().stream().allMatch(buffer::has)) {
      receive(patience);
      return pass;
    }
    Optional<PendingStore.Row> lacking =
        page.rows().stream().filter(row -> !buffer.hasContentOf(row)).findFirst();
    PendingStore.Page taken = lacking.map(row -> page.before(row.key().position())).orElse(page);
    for (PendingStore.Row row : taken.rows()) {
      records.add(
          events.event(requireNonNull(buffer.remove(row)), pass.of.outbox.plainName(), row.key()));
    }
    close(pass, taken);
    return IDLE;
  }

  private State takeFromTable(Passing pass, PendingStore.Page page) throws SQLException {
    OutboxState of = pass.of;
    List<PendingStore.Row> rows = page.rows();
    if (!rows.isEmpty() && rows.get(rows.size() - 1).key().position() > of.flushedUntil) {
      if (!store.runUnlessLocked(() -> of.flushedLsn = store.pendingRows().flush())) {
        of.locked(ticker.nanos());
        return IDLE;
      }
      // A row that is loaded later can have a lower position, but only a backlog skips the flush.
      of.flushedUntil = page.isComplete() ? Long.MIN_VALUE : of.positions.horizon();
    }
    List<SourceRecord> records = new ArrayList<>(rows.size());
    boolean hasChanges = buffer.hasAny(of.outbox.oid());
    for (PendingStore.Row row : rows) {
      records.add(requireNonNull(row.event()));
      if (hasChanges) {
        var unused = buffer.remove(row);
      }
    }
    close(pass, page);
    if (page.isComplete()) {
      of.flushedUntil = Long.MIN_VALUE;
      backlogRows = 0;
    } else {
      backlogRows += page.seen().length;
    }
    if (backlogRows >= BACKLOG_ROWS) {
      stream.rest();
    }
    return records.isEmpty() ? IDLE : new AwaitingStandbys(records, of.flushedLsn);
  }

  private void close(Passing pass, PendingStore.Page page) {
    OutboxState of = pass.of;
    boolean hadCaughtUp = of.hasCaughtUp;
    of.finish(pass.scan, page, ticker.nanos());
    catchUps += of.hasCaughtUp && !hadCaughtUp ? 1 : 0;
    buffer.retain(of.outbox.oid(), of.positions::isOpen);
    if (buffer.hasAny(of.outbox.oid())) {
      of.awaitCommit(ticker.nanos());
    }
  }

  private State awaitStandbys(AwaitingStandbys waiting, List<SourceRecord> records)
      throws SQLException, InterruptedException {
    if (!store.pendingRows().isReplicated(waiting.lsn)) {
      ticker.sleep(5);
      return waiting;
    }
    records.addAll(waiting.records);
    return IDLE;
  }

  /**
   * Whether every row of an outbox that was pending when the session began has been read. Until
   * then, a held event can have an earlier one that is not listed.
   */
  public boolean hasCaughtUp(long outbox) {
    OutboxState of = outboxes.withOid(outbox);
    return of != null && of.hasCaughtUp;
  }

  /** How often an outbox has caught up. */
  public long catchUps() {
    return catchUps;
  }

  /**
   * Reads held rows of one outbox, in their order. The result is empty unless that outbox has
   * caught up and can be read.
   */
  public Optional<PendingStore.Page> readHeld(List<RowKey> keys) throws SQLException {
    OutboxState of = outboxes.withOid(keys.get(0).outbox());
    if (of == null || !of.hasCaughtUp) {
      return Optional.empty();
    }
    long[] positions = keys.stream().mapToLong(RowKey::position).distinct().toArray();
    Positions.Scan scan =
        new Positions.Scan(
            LongStream.of(positions).map(each -> each - 1).toArray(), positions, Long.MIN_VALUE);
    Optional<PendingStore.Page> page = read(of.outbox, scan, PendingStore.Content.ALL_EVENTS);
    if (page.isEmpty()) {
      of.locked(ticker.nanos());
    }
    return page;
  }

  /** Whether no row has been read that {@link #next} has yet to return. */
  public boolean isBetweenPages() {
    return !(state instanceof AwaitingStandbys);
  }
}
