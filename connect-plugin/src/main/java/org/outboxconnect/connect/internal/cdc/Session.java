package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.HeldSince;
import org.outboxconnect.connect.internal.cdc.pending.Bypass;
import org.outboxconnect.connect.internal.cdc.pending.Lateness;
import org.outboxconnect.connect.internal.cdc.pending.TableThenSlot;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.read.FilteredStream;
import org.outboxconnect.connect.internal.cdc.read.OpeningStream;
import org.outboxconnect.connect.internal.cdc.slot.Heartbeats;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the outboxes of the full installation from one PostgreSQL server. A session begins when
 * the CDC task connects, and ends at the first failure or when the task stops. After a failover,
 * the next session may reach another server at the same address. Nothing that a session has learned
 * about its server is therefore carried over to the next session.
 *
 * <p>While Kafka is stalled, Connect does not poll the task. Without a stream, the server then ends
 * the idle connection, and a new session continues with the rows that are still waiting.
 */
final class Session extends StreamingSession {

  private static final Logger LOG = LoggerFactory.getLogger(Session.class);

  private static final long BETWEEN_DRAINS_NANOS = Duration.ofMinutes(1).toNanos();

  private enum State {
    /** The slot is streamed. While it lags, {@link Bypass} lets the tables supply the events. */
    STREAMING,

    /**
     * The tables supply a backlog, because they are faster. A {@link Drain} then ends the session.
     */
    DRAINING,

    /** The stream cannot be read. The tables supply the events until its next attempt is due. */
    RESTING,

    /**
     * The slot or the publication is broken. The tables supply the events, and the session creates
     * the slot again, unless an operator has dropped it for good. It does so only after Kafka has
     * acknowledged a heartbeat that follows the backlog, because an earlier slot would retain WAL,
     * and could be invalidated again.
     */
    BROKEN
  }

  private final Progress progress;
  private final CdcStore store;
  private final Heartbeats heartbeats;
  private final BackgroundJob repairs;
  private final BackgroundJob reading;
  private final Bypass bypass;
  private final long startNanos;
  private volatile State state;
  private volatile Findings findings;

  /**
   * Whether the last periodic check of the database was skipped because it could not get a lock.
   * Had the check run, it might have found a reason to keep the slot's WAL. Confirming a position
   * releases WAL, so no position is confirmed to the slot while this field is true.
   */
  private volatile boolean isCheckSkipped;

  private boolean isHeartbeatSkipped;
  private @Nullable Drain drain;
  private @Nullable Receipt lastHeartbeat;
  private @Nullable TableThenSlot records;
  private volatile @Nullable Dispatcher dispatcher;

  /**
   * Checks the database, and returns a session that has yet to be started.
   *
   * @param store a new connection to the database. The session closes it, and so does this method
   *     if it throws
   */
  static SlotSession open(TaskServices services, CdcStore store) throws SQLException {
    SlotSession opened = null;
    try {
      Findings findings = store.register();
      if (findings.streamFault() != null) {
        // Check again as the only reader. If "outboxctl install" has just repaired the slot, the
        // session would discard its new baselines, and report a gap that does not exist.
        store.pendingRows().becomeReader();
        findings = store.register();
      }
      Problem fault = findings.streamFault();
      List<Baseline> baselines = store.pendingRows().baselines(fault == null);
      if (fault != null && baselines.isEmpty()) {
        throw new Problem.Blocked(fault);
      }
      opened = new Session(services, store, findings, baselines);
    } finally {
      if (opened == null) {
        store.close();
      }
    }
    return opened;
  }

  private Session(
      TaskServices services, CdcStore store, Findings findings, List<Baseline> baselines) {
    super(services);
    this.state = findings.streamFault() == null ? State.STREAMING : State.BROKEN;
    this.findings = findings;
    this.progress = services.progress();
    this.store = store;
    this.heartbeats = new Heartbeats(config.heartbeatInterval(), services.ticker());
    this.startNanos = services.ticker().nanos();
    this.repairs = background("repair");
    this.reading = background("read");
    this.bypass = new Bypass(baselines, store, config, services.ticker());
  }

  @Override
  public void start() throws SQLException {
    Optional<String> obstacle = progress.obstacle.lasting();
    if (state == State.STREAMING
        && obstacle.isPresent()
        && bypass.begin(obstacle.get())
        && progress.obstacle.mustRest()) {
      state = State.RESTING;
    } else if (state == State.STREAMING
        && obstacle.isEmpty()
        && bypass.isWorthDraining()
        && bypass.beginDrain()) {
      state = State.DRAINING;
      progress.drainNanos = startNanos;
      drain =
          new Drain(
              store, bypass.baselines().get(0).outbox().installation(), store.slot().flushedLsn());
    }
    FilteredStream changes;
    if (state != State.STREAMING) {
      changes = withoutStream();
    } else if (progress.isTakingOver && bypass.beginTakeover()) {
      changes = takeOver();
    } else {
      changes = stream();
    }
    records =
        new TableThenSlot(bypass, changes, store, progress.unsettled, config, services.ticker());
  }

  /** Decides where to resume, and starts streaming. */
  private FilteredStream stream() throws SQLException {
    // Throw if the slot is in use, before this session takes the held events from another task.
    store.slot().idlePosition();
    Slot slot = new Slot(store.slot(), config);
    Position stored = services.storedOffset().get();
    Slot.Delivered delivered =
        slot.verify(services.parking() == null ? stored : unlessHeldEventsDiffer(stored, slot));
    long startLsn = store.slot().idlePosition();
    dispatcher = new Dispatcher(services, store, id);
    return filtered(store.stream(origin(startLsn)), startLsn, delivered);
  }

  /**
   * Opens the slot in the background, or rests while the previous reader's WAL sender still has it.
   * The stored offset is not verified, because that would delay the events, and the rows show what
   * has been delivered.
   */
  private @Nullable FilteredStream takeOver() throws SQLException {
    var unusedStream = withoutStream();
    if (store.slot().isInUse()) {
      state = State.RESTING;
      var unusedIsOn =
          bypass.begin("another process still has it; see active_pid in pg_replication_slots");
      return null;
    }
    long startLsn = store.slot().idlePosition();
    OpeningStream changes = new OpeningStream(services.ticker());
    repairs.request(() -> changes.continueWith(store.stream(origin(startLsn))));
    return filtered(changes, startLsn, new Slot.Delivered(Position.NONE, false));
  }

  private FilteredStream filtered(ChangeStream changes, long startLsn, Slot.Delivered delivered) {
    progress.isTakingOver = false;
    noteStream(changes, startLsn);
    store.onShutdown(this::closeStream);
    return new FilteredStream(
        store, config, changes, origin(startLsn), delivered, bypass.baselines());
  }

  /**
   * Reports undone commits, because this session's records replace the offset that shows them. A
   * takeover leaves that to the previous reader, because the offset must be fetched from Kafka.
   */
  private @Nullable FilteredStream withoutStream() throws SQLException {
    dispatcher = new Dispatcher(services, store, id);
    if (!progress.isTakingOver) {
      new Slot(store.slot(), config).reportUndone(services.storedOffset().get());
    }
    return null;
  }

  /**
   * Returns the stored offset, unless resuming at that offset could lose or reorder the events in
   * {@code outbox_held}. If the offset is ignored, the result is {@link Position#NONE}.
   *
   * <p>With exactly-once delivery, a session never resumes before the stored offset. So the
   * reordering that {@link HeldSince#APPENDED} describes cannot happen, and the offset is kept.
   */
  private Position unlessHeldEventsDiffer(Position offset, Slot slot) throws SQLException {
    if (offset.isEmpty() || !offset.isFrom(config)) {
      return offset;
    }
    return switch (HeldSince.of(offset, store, findings, id)) {
      case NOTHING -> offset;
      case APPENDED -> config.requiresExactlyOnce() ? offset : Position.NONE;
      case UNDONE ->
          slot.rejectOffset(
              "the stored offset passes held events that the database no longer has, after a restore, a promotion or a TRUNCATE");
    };
  }

  /**
   * Returns the next records, and requests a heartbeat if one is due. Only this method requests
   * heartbeats, so none are written while Connect does not poll the task.
   */
  @Override
  List<SourceRecord> next() throws SQLException, InterruptedException {
    TableThenSlot source = requireNonNull(records);
    repairs.throwIfFailed();
    if (lastHeartbeat != null && state == State.DRAINING) {
      var unused = lastHeartbeat.awaitBatch(services.ticker().blockFor(50));
    }
    if (lastHeartbeat != null && lastHeartbeat.isAcknowledgedWithHeartbeats()) {
      lastHeartbeat = null;
      tablesAreDelivered();
    }
    if (heartbeats.isDue()) {
      long acknowledgedMicros = heartbeats.begin();
      checks.request(() -> heartbeat(acknowledgedMicros));
    }
    List<SourceRecord> next = requireNonNull(dispatcher).next(source, findings);
    if (bypass.hasStreamCaughtUp()) {
      progress.obstacle.clear();
    }
    return next;
  }

  /** Turns to the slot, now that Kafka has acknowledged a complete pass over the tables. */
  private void tablesAreDelivered() throws SQLException {
    if (state == State.BROKEN) {
      repairs.request(this::repair);
    } else if (state == State.DRAINING) {
      Drain finished = drain;
      repairs.request(() -> {
        if (finished != null) {
          finished.advanceSlot();
        }
        requireNonNull(dispatcher).settleNow(); // The session's end would roll back a running call.
        throw new PlannedEnd("The backlog is delivered");
      });
    } else if (services.ticker().nanos() - startNanos >= progress.obstacle.rest().toNanos()
        && !store.slot().isInUse()) {
      progress.obstacle.rested();
      throw new PlannedEnd("The slot is tried again");
    }
  }

  @Override
  void throwIfShutDown() throws SQLException {
    store.throwIfShutDown();
  }

  @Override
  public void sent(List<SourceRecord> polled, Receipt receipt) {
    if (state != State.STREAMING
        && lastHeartbeat == null
        && polled.stream().anyMatch(ChangeEvents::isHeartbeat)) {
      lastHeartbeat = receipt;
      drain = requireNonNull(records).hasOutlivedFirstWriters() ? drain : null;
    }
    if (services.gate().tracksOutcomes()) {
      heartbeats.sent(polled, receipt);
    }
    requireNonNull(dispatcher).sent(polled, receipt);
    requireNonNull(records).readAheadAfter(polled, step -> reading.request(step::run));
  }

  private void repair() {
    try {
      if (store.pendingRows().repairSlot()) {
        throw new RetriableException("The slot has been created");
      }
    } catch (SQLException e) {
      LOG.warn(
          "Cannot create slot [{}], so its events are still read from the table: {}",
          config.slot(),
          Problem.of(e, config).cause());
    }
  }

  /** Checks the database, and writes a heartbeat unless a lock has prevented the check. */
  private void heartbeat(long acknowledgedMicros) throws SQLException {
    if (!services.gate().tracksOutcomes()) {
      heartbeats.stored(services.storedOffset().get());
    }
    isCheckSkipped = !store.runUnlessLocked(this::check);
    logSkipping(isCheckSkipped || !store.runUnlessLocked(() -> writeHeartbeat(acknowledgedMicros)));
  }

  private void writeHeartbeat(long acknowledgedMicros) throws SQLException {
    long before = store.slot().endOfWal();
    store.writeHeartbeat(findings, acknowledgedMicros);
    if (state == State.STREAMING) {
      bypass.lateness.await(new Lateness.Written(before, store.slot().flushedLsn()));
    }
  }

  /** Throws, and so ends the session, if the slot has broken or was repaired. */
  private void check() throws SQLException {
    Findings checked = store.register();
    Problem fault = checked.streamFault();
    if (fault != null && state != State.BROKEN) {
      throw new RetriableException("The slot cannot be streamed any more. " + fault.text());
    } else if (fault == null && state == State.BROKEN) {
      throw new RetriableException("The slot can be streamed again");
    }
    findings = checked;
    progress.report(checked);
    bypass.noteStored(store.pendingRows().baselines(fault == null));
    if (state == State.STREAMING) {
      endIfBacklogLasts();
    }
  }

  /**
   * Ends the session if the stream lags by a heartbeat interval behind a backlog, so that the next
   * session drains it. A load near the stream's limit would switch all the time, so drains are a
   * minute apart.
   */
  private void endIfBacklogLasts() throws SQLException {
    Long lastDrain = progress.drainNanos;
    if (bypass.lateness.isBehind()
        && (lastDrain == null || services.ticker().nanos() - lastDrain >= BETWEEN_DRAINS_NANOS)
        && bypass.isWorthDraining()) {
      throw new PlannedEnd("The slot has a backlog");
    }
  }

  private void logSkipping(boolean isSkipped) {
    if (isSkipped && !isHeartbeatSkipped) {
      LOG.warn(
          "Slot [{}] gets no heartbeats, and may retain WAL, because a table of the outbox schema is locked. [Hint: if this lasts, find the lock's holder in pg_locks]",
          config.slot());
    } else if (!isSkipped && isHeartbeatSkipped) {
      LOG.info("Slot [{}] gets heartbeats again", config.slot());
    }
    isHeartbeatSkipped = isSkipped;
  }

  @Override
  public Observation.Parking parkingOf(SourceRecord record) {
    return requireNonNull(dispatcher).parkingOf(record);
  }

  /** Parks a record that has caused the task to fail. Call it only before {@link #close}. */
  @Override
  public void park(SourceRecord record, Culprit culprit) {
    requireNonNull(dispatcher).park(record, culprit);
  }

  /** Confirms the offset as far as the rows before it are settled. */
  @Override
  void confirm(Position stored, ChangeStream open) throws SQLException, InterruptedException {
    if (isCheckSkipped) {
      return;
    }
    Position settled = requireNonNull(dispatcher).confirmable(stored, id);
    if (store.runUnlessLocked(() -> store.slot().recordConfirmation(settled.commitLsn()))) {
      open.confirm(settled);
    } else {
      LOG.debug("Slot [{}] is not confirmed, because a table is locked", config.slot());
    }
  }

  @Override
  public boolean hasOtherSource() {
    return state == State.STREAMING && bypass.isPossible();
  }

  @Override
  public void abort(Exception failure) {
    try (store) {
      boolean isUnreadable =
          Failures.isUnreadable(failure)
              || (failure instanceof SlotStore.InactiveSlotException && streamEndedUnreadable());
      stop();
      if (state == State.STREAMING && !(failure instanceof PlannedEnd)) {
        progress.obstacle.failed(failure, services.ticker().nanos());
      } else if (state == State.BROKEN) {
        progress.obstacle.clear();
      }
      if (isUnreadable && state == State.STREAMING) {
        store.slot().recordUndecodable();
      }
    } catch (SQLException e) {
      LOG.debug("Cannot record that the slot is undecodable", e);
    }
  }

  /**
   * Polls the stream for up to two seconds, and returns whether it fails because PostgreSQL cannot
   * decode the slot's WAL. The wait is needed because a query can find the slot inactive before the
   * stream has reported the error that ended it.
   */
  private boolean streamEndedUnreadable() {
    ChangeStream ended = openStream();
    long deadline = services.ticker().nanos() + Duration.ofSeconds(2).toNanos();
    try {
      while (ended != null && services.ticker().nanos() - deadline < 0) {
        ended.poll();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (SQLException | RuntimeException e) {
      return Failures.isUnreadable(e);
    }
    return false;
  }

  @Override
  public void close() {
    try (store) {
      confirmLast();
      stop();
      if (dispatcher != null) {
        dispatcher.finish();
      }
    } catch (SQLException e) {
      LOG.warn("Cannot settle published rows. They will be sent again: {}", e.toString());
    }
  }

  @Override
  void stop() {
    repairs.close();
    reading.close();
    if (dispatcher != null) {
      dispatcher.stop();
    }
    super.stop();
  }
}
