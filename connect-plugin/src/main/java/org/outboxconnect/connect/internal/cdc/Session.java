package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.HeldSince;
import org.outboxconnect.connect.internal.cdc.pending.TableThenSlot;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.read.ChangeDecoder;
import org.outboxconnect.connect.internal.cdc.read.FallbackRows;
import org.outboxconnect.connect.internal.cdc.read.Merge;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.read.SpillTable;
import org.outboxconnect.connect.internal.cdc.read.SpilledStream;
import org.outboxconnect.connect.internal.cdc.slot.Heartbeats;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.FallbackStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.delivery.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams the slot from one PostgreSQL server. A session begins when the CDC task connects, and
 * ends at the first failure or when the task stops. After a failover, the next session may reach
 * another server at the same address. Nothing that a session has learned about its server is
 * therefore carried over to the next session.
 *
 * <p>Besides the slot, a session deals with four kinds of events that are stored in tables:
 *
 * <ul>
 *   <li>A <i>fallback row</i> stays in the outbox table because the slot cannot deliver it.
 *   <li>A <i>held event</i> is stored in {@code outbox_held} instead of being sent, for example
 *       because it waits behind a parked event.
 *   <li>A <i>spilled change</i> has been moved out of the slot by {@code outboxctl spill}.
 *   <li>A <i>safety copy</i> is stored by a writer, so that its event can be restored if the slot
 *       is lost.
 * </ul>
 */
final class Session implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(Session.class);

  /**
   * The pause between two batches of safety copies that are restored or deleted. A background job
   * processes the batches on a database connection that it shares with the task's thread. The pause
   * lets the task's thread use that connection.
   */
  private static final long SETTLE_PAUSE_MILLIS = 5;

  private final String id = UUID.randomUUID().toString();
  private final TaskServices services;
  private final CdcConfig config;
  private final Progress progress;
  private final CdcStore store;
  private final FallbackRows fallback;
  private final Heartbeats heartbeats;
  private final BackgroundJob checks;
  private final BackgroundJob confirmations;
  private final AtomicReference<@Nullable ChangeStream> stream = new AtomicReference<>();
  private volatile Findings findings;
  private volatile boolean mayConfirm;

  /**
   * Whether the last periodic check of the database was skipped because it could not get a lock.
   * Had the check run, it might have found a reason to keep the slot's WAL. Confirming a position
   * releases WAL, so no position is confirmed to the slot while this field is true.
   */
  private volatile boolean isCheckSkipped;

  private boolean isHeartbeatSkipped;
  private volatile List<Baseline> baselines = List.of();
  private @Nullable Records records;
  private volatile @Nullable Dispatcher dispatcher;
  private @Nullable SpilledStream spilled;
  private long startLsn;

  /**
   * Checks the database, and returns a session that streams the slot. If the slot or the
   * publication is broken and the rows can be read from their tables instead, the result is a
   * {@link TableSession}.
   *
   * @param store a new connection to the database. The session closes it, and so does this method
   *     if it throws
   */
  static SlotSession open(TaskServices services, CdcStore store) throws SQLException {
    SlotSession opened = null;
    try {
      opened = new Session(services, store, store.register());
    } catch (Problem.Blocked blocked) {
      List<Baseline> baselines =
          blocked.concernsStream() ? store.pendingRows().baselines(false) : List.of();
      if (baselines.isEmpty()) {
        throw blocked;
      }
      opened = new TableSession(services, store, baselines);
    } finally {
      if (opened == null) {
        store.close();
      }
    }
    return opened;
  }

  private Session(TaskServices services, CdcStore store, Findings findings) {
    this.findings = findings;
    this.services = services;
    this.config = services.config();
    this.progress = services.progress();
    progress.flags.forgetHeld();
    this.store = store;
    this.fallback = new FallbackRows(store, services.ticker());
    this.heartbeats = new Heartbeats(config.heartbeatInterval(), services.ticker());
    this.checks = new BackgroundJob(services.threads().apply("outbox-heartbeat-" + config.slot()));
    this.confirmations =
        new BackgroundJob(services.threads().apply("outbox-confirm-" + config.slot()));
  }

  /** Decides where to resume, and starts streaming. */
  @Override
  public void start() throws SQLException, InterruptedException {
    Findings checked = findings;
    store.probes().beginRound();
    // Throw if the slot is in use. This check has to come before the call of takeSpilled below.
    // That call makes this session the only reader of the spilled changes, and so would end the
    // session of any other task that is still streaming the slot.
    store.slot().idlePosition();
    // If the slot has lost events, for example because it was recreated, restore those events from
    // their safety copies. This is done before streaming, because the lost events precede all
    // events that the slot still has.
    while (store.settleCopies(checked) == CdcStore.CopiesLeft.TO_RESTORE) {
      services.ticker().sleep(SETTLE_PAUSE_MILLIS);
    }
    baselines = store.pendingRows().baselines(true);
    Position stored = services.storedOffset().get();
    SpillTable spills = new SpillTable(store.takeSpilled(checked, id, stored));
    Slot slot = new Slot(store.slot(), config, progress.spillWait);
    if (services.parking() != null) {
      stored = unlessHeldEventsDiffer(stored, slot, checked, spills.isOffsetStale());
      if (!progress.sent.isEmpty()
          && HeldSince.of(progress.sent, store, checked, id) != HeldSince.NOTHING) {
        progress.sent = Position.NONE;
      }
    }
    // With baselines, the slot is not advanced, because the rows that the offset covers still have
    // to be settled.
    Slot.Delivered delivered =
        baselines.isEmpty()
            ? new Slot.Delivered(spills.resume(slot, config, stored, progress.sent), false)
            : slot.verify(stored);
    startLsn = store.slot().idlePosition();
    dispatcher = new Dispatcher(services, store, id);
    Position.Origin origin = new Position.Origin(Position.source(config), id, startLsn);
    ChangeStream changes = store.stream(origin);
    stream.set(changes);
    // Give the offsets of spilled changes an empty session ID, so that they are never confirmed
    // to the slot. The method confirm() accepts only offsets that have this session's ID.
    ChangeDecoder decoder =
        new ChangeDecoder(config, store.catalog(), new Position.Origin(origin.source(), "", 0));
    spilled = new SpilledStream(changes, spills, decoder, services.ticker(), progress.unspilled);
    store.onShutdown(this::closeStream);
    Merge merge = new Merge(store, config, spilled, fallback, origin, delivered.position());
    // Debezium's own connector can have stored the offset of a change that our readers omit.
    boolean isVerified = delivered.isVerified() && !delivered.position().isFromDebezium();
    records =
        baselines.isEmpty()
            ? merge
            : new TableThenSlot(
                baselines, merge, isVerified, store, progress.unsettled, config, services.ticker());
    mayConfirm = true;
    LOG.info(
        "Streaming slot [{}] of {} from LSN {}",
        config.slot(),
        config.address(),
        PgOutput.lsnText(startLsn));
  }

  /**
   * Returns the stored offset, unless resuming at that offset could lose or reorder the events in
   * {@code outbox_held}. If the offset is ignored, the result is {@link Position#NONE}.
   *
   * <p>If events have been added to the table since the offset was created, the table may have the
   * wrong order. Suppose that events A and B of one aggregate are held, and that the offset lies
   * after B:
   *
   * <ol>
   *   <li>An earlier session resumes at a position before A.
   *   <li>The slot redelivers A. A held event that is redelivered moves to the end of the table, so
   *       A moves behind B.
   *   <li>That session ends before the slot has redelivered B.
   * </ol>
   *
   * <p>Resuming at the offset would skip B, and leave A behind B. This method therefore ignores the
   * offset. The slot then redelivers both events, which restores their order.
   *
   * <p>With exactly-once delivery, a session normally resumes at the stored offset and not before
   * it. Step 1 then cannot happen, so the offset is kept. The exception is a <i>stale</i> offset.
   * An offset is stale if a session has begun with it while spilled changes were waiting. A stale
   * offset does not prove that the spilled changes were sent, so that session may have resumed
   * before the offset. After events have been added to the table, a stale offset is therefore
   * ignored even with exactly-once delivery.
   *
   * @param isBesideSpill whether the offset is stale
   */
  private Position unlessHeldEventsDiffer(
      Position offset, Slot slot, Findings checked, boolean isBesideSpill) throws SQLException {
    if (offset.isEmpty() || !offset.isFrom(config)) {
      return offset;
    }
    return switch (HeldSince.of(offset, store, checked, id)) {
      case NOTHING -> offset;
      case APPENDED -> config.requiresExactlyOnce() && !isBesideSpill ? offset : Position.NONE;
      case UNDONE ->
          slot.rejectOffset(
              "the stored offset passes held events that the database no longer has, after a restore, a promotion or a TRUNCATE");
    };
  }

  /**
   * Returns the next records, and requests a heartbeat if one is due. The caller adds the records
   * to the task's send queue, the {@code SendGate}, and calls {@link #sent}. Only this method
   * requests heartbeats, so none are written while Connect does not poll the task.
   */
  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    store.throwIfShutDown();
    checks.throwIfFailed();
    confirmations.throwIfFailed();
    deleteFallbackRows();
    store.probes().endRoundIfDue(startLsn);
    if (heartbeats.isDue()) {
      long acknowledgedMicros = heartbeats.begin();
      checks.request(() -> heartbeat(acknowledgedMicros));
    }
    try {
      return requireNonNull(dispatcher).next(requireNonNull(records), findings);
    } catch (RuntimeException e) {
      // A shutdown of the server closes the stream, which may have caused this exception. If so,
      // report the shutdown instead.
      store.throwIfShutDown();
      throw e;
    }
  }

  /**
   * Notes that the last poll's records have been queued for sending. The receipt later shows
   * whether Kafka has acknowledged those records.
   *
   * <p>A record can come from a table, as a fallback row, a held event or a spilled change. The
   * session deletes it from that table only after Kafka has acknowledged it. Likewise, a heartbeat
   * counts as delivered only after its acknowledgment.
   */
  @Override
  public void sent(List<SourceRecord> polled, Receipt receipt) {
    for (SourceRecord record : polled) {
      if (record instanceof Flag.FlaggedRecord flagged) {
        progress.flags.add(flagged.flag, receipt.upTo(record));
      } else if (ChangeEvents.isHeartbeat(record) && services.gate().tracksOutcomes()) {
        heartbeats.sent(Position.of(record), receipt.upTo(record));
      }
    }
    requireNonNull(dispatcher).sent(polled, receipt, requireNonNull(records));
  }

  /**
   * Runs one round of periodic work, in three steps: it checks the database, writes a heartbeat,
   * and restores or deletes safety copies. If a step cannot get a lock, the round ends early,
   * because each step relies on those before it.
   *
   * <p>The writers learn from heartbeats how far Kafka has acknowledged the events. If the rounds
   * keep ending before they write a heartbeat, the writers assume that the relay has fallen behind,
   * and start to store safety copies. Those copies accumulate until a round reaches its third step
   * again.
   */
  private void heartbeat(long acknowledgedMicros) throws SQLException, InterruptedException {
    isCheckSkipped = !store.runUnlessLocked(this::check);
    Findings checked = findings;
    boolean isWritten =
        !isCheckSkipped
            && store.runUnlessLocked(() -> store.writeHeartbeat(checked, acknowledgedMicros));
    logSkipping(!isWritten);
    long deadline = services.ticker().nanos() + config.heartbeatInterval().toNanos() / 2;
    while (isWritten && settleCopies(checked) && services.ticker().nanos() - deadline < 0) {
      services.ticker().sleep(SETTLE_PAUSE_MILLIS);
    }
  }

  private void check() throws SQLException {
    Findings checked = store.register();
    findings = checked;
    progress.report(checked);
    if (!store.pendingRows().baselines(true).equals(baselines)) {
      throw new RetriableException("The baselines of the slot's outboxes have changed");
    }
    store.probes().beginRound();
  }

  /**
   * Restores or deletes one batch of safety copies, and returns whether another batch should
   * follow.
   */
  private boolean settleCopies(Findings checked) throws SQLException {
    AtomicBoolean areCopiesLeft = new AtomicBoolean();
    return store.runUnlessLocked(
            () -> areCopiesLeft.set(store.settleCopies(checked) != CdcStore.CopiesLeft.NONE))
        && areCopiesLeft.get();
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

  private void deleteFallbackRows() throws SQLException {
    progress.fallbackRows.add(fallback.deleteDelivered(progress.flags));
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

  @Override
  public void commit() {
    confirmations.request(this::confirm);
  }

  /**
   * Confirms to the slot the offset that Connect has stored, as far as the rows before it are
   * settled, but only if this session has created that offset. An earlier session may have been
   * connected to another server, so its offset may not be a position in this server's WAL.
   */
  private synchronized void confirm() throws SQLException, InterruptedException {
    Position stored = mayConfirm ? services.storedOffset().get() : Position.NONE;
    ChangeStream current = stream.get();
    if (mayConfirm && !isCheckSkipped && current != null && stored.isFromSession(id)) {
      Position settled = requireNonNull(dispatcher).confirmable(stored, id);
      if (!store.runUnlessLocked(() -> recordConfirmation(settled.commitLsn()))) {
        LOG.debug("Slot [{}] is not confirmed, because a table is locked", config.slot());
        return;
      }
      current.confirm(settled);
      if (!services.gate().tracksOutcomes()) {
        heartbeats.stored(stored);
      }
    }
  }

  private void recordConfirmation(long lsn) throws SQLException {
    store.slot().recordConfirmation(lsn);
    if (!baselines.isEmpty()) {
      store.pendingRows().recordConfirmation(lsn);
    }
  }

  @Override
  public void abort(Exception failure) {
    mayConfirm = false;
    try (store) {
      boolean isUndecodable =
          Failures.isUndecodable(failure)
              || (failure instanceof FallbackStore.InactiveSlotException
                  && streamEndedUndecodable());
      stop();
      if (isUndecodable) {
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
  private boolean streamEndedUndecodable() {
    ChangeStream ended = stream.get();
    long deadline = services.ticker().nanos() + Duration.ofSeconds(2).toNanos();
    try {
      while (ended != null && services.ticker().nanos() - deadline < 0) {
        ended.poll();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (SQLException | RuntimeException e) {
      return Failures.isUndecodable(e);
    }
    return false;
  }

  @Override
  public void close() {
    try (store) {
      confirmLast();
      stop();
      deleteFallbackRows();
      if (dispatcher != null) {
        dispatcher.finish();
      }
      if (spilled != null) {
        spilled.deleteAcknowledged();
      }
    } catch (SQLException e) {
      LOG.warn("Cannot delete published rows. They will be sent again: {}", e.toString());
    }
  }

  private void confirmLast() {
    try {
      confirm();
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot confirm the last offset; the next session will", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stop() {
    checks.close();
    confirmations.close();
    if (dispatcher != null) {
      dispatcher.stop();
    }
    closeStream();
  }

  /**
   * Closes the stream. If another thread is already closing the stream, this method waits until
   * that thread has finished. The next session therefore never reads the slot while this stream is
   * still open.
   */
  private void closeStream() {
    synchronized (stream) {
      ChangeStream current = stream.getAndSet(null);
      if (current != null) {
        current.close();
      }
    }
  }
}
