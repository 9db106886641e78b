package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.hold.HeldSince;
import org.outboxconnect.connect.internal.cdc.pending.TableThenSlot;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.read.FilteredStream;
import org.outboxconnect.connect.internal.cdc.read.Records;
import org.outboxconnect.connect.internal.cdc.slot.Heartbeats;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams the slot from one PostgreSQL server. A session begins when the CDC task connects, and
 * ends at the first failure or when the task stops. After a failover, the next session may reach
 * another server at the same address. Nothing that a session has learned about its server is
 * therefore carried over to the next session.
 */
final class Session implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(Session.class);

  private final String id = UUID.randomUUID().toString();
  private final TaskServices services;
  private final CdcConfig config;
  private final Progress progress;
  private final CdcStore store;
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
      Findings findings = store.register();
      if (findings.streamFault() != null) {
        // Check again as the only reader. If "outboxctl install" has just repaired the slot, a
        // TableSession would discard its new baselines, and report a gap that does not exist.
        store.pendingRows().becomeReader();
        findings = store.register();
      }
      opened =
          findings.streamFault() == null
              ? new Session(services, store, findings)
              : new TableSession(services, store, findings);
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
    this.store = store;
    this.heartbeats = new Heartbeats(config.heartbeatInterval(), services.ticker());
    this.checks = new BackgroundJob(services.threads().apply("outbox-heartbeat-" + config.slot()));
    this.confirmations =
        new BackgroundJob(services.threads().apply("outbox-confirm-" + config.slot()));
  }

  /** Decides where to resume, and starts streaming. */
  @Override
  public void start() throws SQLException {
    // Throw if the slot is in use, before this session takes the held events from another task.
    store.slot().idlePosition();
    baselines = store.pendingRows().baselines(true);
    Slot slot = new Slot(store.slot(), config);
    Position stored = services.storedOffset().get();
    Slot.Delivered delivered =
        slot.verify(services.parking() == null ? stored : unlessHeldEventsDiffer(stored, slot));
    long startLsn = store.slot().idlePosition();
    dispatcher = new Dispatcher(services, store, id);
    Position.Origin origin = new Position.Origin(Position.source(config), id, startLsn);
    ChangeStream changes = store.stream(origin);
    stream.set(changes);
    store.onShutdown(this::closeStream);
    records =
        new TableThenSlot(
            baselines,
            new FilteredStream(store, config, changes, origin, delivered, baselines),
            store,
            progress.unsettled,
            config,
            services.ticker());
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
   * <p>With exactly-once delivery, a session resumes at the stored offset and not before it. Step 1
   * then cannot happen, so the offset is kept.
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
   * Returns the next records, and requests a heartbeat if one is due. The caller adds the records
   * to the task's send queue, the {@code SendGate}, and calls {@link #sent}. Only this method
   * requests heartbeats, so none are written while Connect does not poll the task.
   */
  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    store.throwIfShutDown();
    checks.throwIfFailed();
    confirmations.throwIfFailed();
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

  @Override
  public void sent(List<SourceRecord> polled, Receipt receipt) {
    if (services.gate().tracksOutcomes()) {
      heartbeats.sent(polled, receipt);
    }
    requireNonNull(dispatcher).sent(polled, receipt);
  }

  /** Checks the database, and writes a heartbeat unless a lock has prevented the check. */
  private void heartbeat(long acknowledgedMicros) throws SQLException {
    isCheckSkipped = !store.runUnlessLocked(this::check);
    logSkipping(
        isCheckSkipped
            || !store.runUnlessLocked(() -> store.writeHeartbeat(findings, acknowledgedMicros)));
  }

  private void check() throws SQLException {
    Findings checked = store.register();
    Problem fault = checked.streamFault();
    if (fault != null) {
      throw new RetriableException("The slot cannot be streamed any more. " + fault.text());
    }
    findings = checked;
    progress.report(checked);
    if (!store.pendingRows().baselines(true).equals(baselines)) {
      throw new RetriableException("The baselines of the slot's outboxes have changed");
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
      if (!store.runUnlessLocked(() -> store.slot().recordConfirmation(settled.commitLsn()))) {
        LOG.debug("Slot [{}] is not confirmed, because a table is locked", config.slot());
        return;
      }
      current.confirm(settled);
      if (!services.gate().tracksOutcomes()) {
        heartbeats.stored(stored);
      }
    }
  }

  @Override
  public void abort(Exception failure) {
    mayConfirm = false;
    try (store) {
      boolean isUndecodable =
          Failures.isUndecodable(failure)
              || (failure instanceof SlotStore.InactiveSlotException && streamEndedUndecodable());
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
      if (dispatcher != null) {
        dispatcher.finish();
      }
    } catch (SQLException e) {
      LOG.warn("Cannot settle published rows. They will be sent again: {}", e.toString());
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
