package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.hold.Culprit;
import org.outboxconnect.connect.internal.cdc.pending.Reader;
import org.outboxconnect.connect.internal.cdc.slot.Heartbeats;
import org.outboxconnect.connect.internal.cdc.slot.LiveStream;
import org.outboxconnect.connect.internal.cdc.slot.Round;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.connect.internal.delivery.policy.Observation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays the outboxes of the full installation from one PostgreSQL server. A session begins when
 * the CDC task connects, and ends when one of its queries fails, or when the task stops. After a
 * failover, the next session may reach another server at the same address. Nothing that a session
 * has learned about its server is therefore carried over to the next session.
 */
final class Session implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(Session.class);

  private final TaskServices services;
  private final CdcConfig config;
  private final CdcStore store;
  private final Heartbeats heartbeats;
  private final BackgroundJob checks;
  private final ExecutorService slotThread;
  private final ExecutorService readThread;
  private final LiveStream stream;
  private final Reader reader;
  private final Dispatcher dispatcher;
  private final AtomicReference<@Nullable Round> newRound = new AtomicReference<>();

  private volatile Findings findings;
  private Optional<RunOffset.Numbered> acknowledged = Optional.empty();
  private boolean isHeartbeatSkipped;

  /**
   * Checks the database, and returns a session that has yet to be started.
   *
   * @param store a new connection to the database. The session closes it, and so does this method
   *     if it returns no session that uses it
   * @param secondSlot opens the session of a slot with which no outbox is registered
   */
  static SlotSession open(TaskServices services, CdcStore store, Opener secondSlot)
      throws SQLException {
    Session opened = null;
    try {
      Findings findings = store.register();
      if (findings.outboxes().isEmpty()) {
        findings = store.register(); // The first call may have given an outbox to the slot.
      }
      opened = findings.outboxes().isEmpty() ? null : new Session(services, store, findings);
    } finally {
      if (opened == null) {
        store.close();
      }
    }
    return opened == null ? secondSlot.open() : opened;
  }

  private Session(TaskServices services, CdcStore store, Findings findings) {
    this.services = services;
    this.config = services.config();
    this.store = store;
    this.findings = findings;
    this.heartbeats = new Heartbeats(config.heartbeatInterval(), services.ticker());
    this.checks = new BackgroundJob(services.thread("heartbeat"));
    this.slotThread = services.thread("slot");
    this.readThread = services.thread("read");
    this.stream = new LiveStream(store, config, slotThread, services.ticker());
    this.reader =
        new Reader(store, stream, services.progress().unsettled, config, services.ticker());
    this.dispatcher = new Dispatcher(services, store, reader);
  }

  @Override
  public void start() throws SQLException {
    store.pendingRows().becomeReader();
    Progress progress = services.progress();
    Optional<RunOffset.Numbered> last = progress.run.lastSent();
    // A takeover does not wait for Kafka's offset, because the previous reader has checked it.
    if (last.isEmpty() && (!progress.isTakingOver || findings.needsConversion())) {
      Position stored = services.storedOffset().get();
      last = RunOffset.numberOf(stored);
      if (findings.needsConversion()
          || (services.usesTransactions() && stored.transactionId() != 0)) {
        store.pendingRows().convert(stored.isFrom(config) ? stored : Position.NONE);
      }
    }
    resume(last.orElse(new RunOffset.Numbered(new UUID(0, 0), 0)));
    progress.isTakingOver = false;
    store.onShutdown(stream::close);
    LOG.info("Reading the outboxes of slot [{}] of {}", config.slot(), config.address());
  }

  /**
   * Settles what Kafka has committed. A number that the database does not know shows a restore,
   * after which events can repeat.
   */
  private void resume(RunOffset.Numbered committed) throws SQLException {
    if (store.runs().resume(committed) || committed.number() == 0) {
      return;
    }
    String reason =
        "the database lacks the record of the stored offset, so a restore or promotion has undone commits";
    store.slot().reportGap(reason);
    if (config.requiresExactlyOnce()) {
      throw new ConnectException(
          "Cannot resume exactly once: %s. [Hint: no event is lost; run outboxctl recover, or stop the connector, delete its offsets and resume it, which sends the pending rows again]"
              .formatted(reason));
    }
  }

  /**
   * Returns the next records, and requests a heartbeat if one is due. Only this method requests
   * heartbeats, so none are written while Connect does not poll the task.
   */
  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    store.throwIfShutDown();
    checks.throwIfFailed();
    Optional<Heartbeats.Sent> delivered = heartbeats.takeDelivered();
    if (delivered.isPresent()) {
      delivered(delivered.get());
    }
    if (heartbeats.isDue()) {
      long acknowledgedMicros = heartbeats.begin();
      Optional<RunOffset.Numbered> recorded =
          acknowledged.filter(any -> services.usesTransactions());
      checks.request(() -> heartbeat(acknowledgedMicros, recorded));
    }
    Round round = newRound.getAndSet(null);
    Findings current = findings;
    if (current.streamFault() != null) {
      stream.pause();
    }
    reader.serve(current.outboxes());
    if (round != null) {
      reader.offer(round);
    }
    return dispatcher.next(current);
  }

  private void delivered(Heartbeats.Sent sent) throws InterruptedException {
    Moment start = sent.round().start();
    acknowledged = sent.number();
    stream.delivered(sent.round(), Position.after(start.lsn(), start.micros(), config));
  }

  @Override
  public void sent(List<SourceRecord> polled, Receipt receipt) throws SQLException {
    if (polled.isEmpty()) {
      return;
    }
    dispatcher.sent(polled, receipt);
    if (ChangeEvents.isHeartbeat(polled.get(polled.size() - 1))) {
      heartbeats.sent(
          new Heartbeats.Sent(reader.round(), receipt, services.progress().run.lastSent()));
    }
    reader.readAhead(readThread);
  }

  private void heartbeat(long acknowledgedMicros, Optional<RunOffset.Numbered> recorded)
      throws SQLException {
    boolean isSkipped = !store.runUnlessLocked(() -> beginRound(acknowledgedMicros));
    if (isSkipped && !isHeartbeatSkipped) {
      LOG.warn(
          "Slot [{}] gets no heartbeats, and may retain WAL, because a table of the outbox schema is locked. [Hint: if this lasts, find the lock's holder in pg_locks]",
          config.slot());
    } else if (!isSkipped && isHeartbeatSkipped) {
      LOG.info("Slot [{}] gets heartbeats again", config.slot());
    }
    isHeartbeatSkipped = isSkipped;
    if (recorded.isPresent()) {
      dispatcher.forget(recorded.get());
    }
  }

  /** The check follows the round's start, so that it covers every table that the slot passes. */
  private void beginRound(long acknowledgedMicros) throws SQLException {
    store.writeHeartbeat(findings, acknowledgedMicros);
    long nanos = services.ticker().nanos();
    Moment start = store.slot().now();
    Findings checked = store.register();
    if (checked.outboxes().isEmpty()) {
      throw new RetriableException("No outbox is registered with the slot any more");
    }
    findings = checked;
    services.progress().report(checked);
    Problem fault = checked.streamFault();
    store.slot().reportObstacle(fault == null ? stream.obstacle() : fault.cause());
    newRound.set(new Round(start, nanos, checked));
  }

  @Override
  public Observation.Parking parkingOf(SourceRecord record) {
    return dispatcher.parkingOf(record);
  }

  /** Parks a record that has caused the task to fail. Call it only before {@link #close}. */
  @Override
  public void park(SourceRecord record, Culprit culprit) {
    dispatcher.park(record, culprit);
  }

  @Override
  public void abort() {
    try (stream;
        store) {
      stopThreads();
    }
  }

  @Override
  public void close() {
    try (stream;
        store) {
      stopThreads();
      dispatcher.finish();
    } catch (SQLException e) {
      LOG.warn("Cannot settle published rows. They will be sent again: {}", e.toString());
    }
    try {
      // A stream that is being opened would otherwise take the slot after the task has stopped.
      var unused =
          slotThread.awaitTermination(services.ticker().blockFor(3_000), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stopThreads() {
    checks.close();
    slotThread.shutdown();
    readThread.shutdown();
    dispatcher.stop();
  }
}
