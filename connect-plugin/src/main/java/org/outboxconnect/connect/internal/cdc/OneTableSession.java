package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.UUID;
import java.util.function.LongPredicate;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableCheck;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableDatabase;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableDatabase.WalEnd;
import org.outboxconnect.connect.internal.cdc.slot.Continuity;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams a slot whose events have no rows to rely on, from one PostgreSQL server. That is the slot
 * of a one-table setup, or a second slot of the full installation. It starts at the slot's own
 * position, and confirms only offsets that it has created itself. An offset from another server or
 * another WAL history can therefore never make it pass an event.
 *
 * <p>The session writes nothing to the database. At each heartbeat interval, it notes the end of
 * the WAL. If the stream gets there without an event, a heartbeat record carries that progress into
 * the offsets, so that an idle slot advances.
 */
final class OneTableSession implements SlotSession {

  private static final Logger LOG = LoggerFactory.getLogger(OneTableSession.class);

  private final String id = UUID.randomUUID().toString();
  private final TaskServices services;
  private final CdcConfig config;
  private final BackgroundJob checks;
  private final BackgroundJob confirmations;
  private final OneTableDatabase database;
  private final ChangeEvents events;
  private final IdentityHashMap<Schema, Boolean> isOutboxBySchema = new IdentityHashMap<>();
  private final Object checking = new Object();
  private final Object closing = new Object();

  private volatile @Nullable ChangeStream stream;
  private volatile boolean hasEnded;
  private volatile boolean hasStreamed;
  private volatile boolean hasSynchronousStandby;
  private volatile GapNotes notes = GapNotes.NONE;

  /** What the stream must pass before the next heartbeat; null while no heartbeat is due. */
  private volatile @Nullable WalEnd awaited;

  /** Changes whose commits a synchronous standby has not confirmed yet. */
  private List<SourceRecord> unconfirmed = List.of();

  private List<Problem> omissions = List.of();
  private Continuity continuity = new Continuity(Position.NONE, 0, 0, GapNotes.NONE);
  private long startLsn;
  private long nextHeartbeatNanos;

  /** The last delivered offset, until this session has passed on a record of its own. */
  private Position delivered = Position.NONE;

  /**
   * @param database a new connection to the database, which the session closes
   */
  OneTableSession(TaskServices services, OneTableDatabase database) {
    this.services = services;
    this.config = services.config();
    this.checks = new BackgroundJob(services.thread("heartbeat"));
    this.confirmations = new BackgroundJob(services.thread("confirm"));
    this.database = database;
    this.events = new ChangeEvents(config);
    this.nextHeartbeatNanos = services.ticker().nanos();
  }

  @Override
  public void start() throws SQLException {
    check();
    // Read the slot first. Until it is idle, an earlier task can still store and confirm an offset.
    startLsn = database.idlePosition();
    Position sent = services.progress().sent;
    delivered = sent.isEmpty() ? services.storedOffset().get() : sent;
    if (!config.isOneTable() && !delivered.isFrom(config)) {
      delivered = Position.NONE;
    }
    continuity = new Continuity(delivered, startLsn, database.walEnd().lsn(), notes);
    stream = database.stream(origin(startLsn));
    LOG.info(
        "Streaming slot [{}] of {} from LSN {}",
        config.slot(),
        config.address(),
        PgOutput.lsnText(startLsn));
    database.onShutdown(() -> hasStreamed, this::closeStream);
  }

  private Position.Origin origin(long confirmableLsn) {
    return new Position.Origin(Position.source(config), id, confirmableLsn);
  }

  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    database.throwIfShutDown();
    checks.throwIfFailed();
    confirmations.throwIfFailed();
    try {
      return next();
    } catch (RuntimeException e) {
      database.throwIfShutDown(); // A shutdown closes the stream, which may be the cause.
      throw e;
    }
  }

  private List<SourceRecord> next() throws SQLException, InterruptedException {
    if (services.ticker().nanos() - nextHeartbeatNanos >= 0) {
      nextHeartbeatNanos = services.ticker().nanos() + config.heartbeatInterval().toNanos();
      checks.request(this::scheduleHeartbeat);
    }
    List<SourceRecord> changes = committedChanges();
    continuity.apply(notes);
    List<SourceRecord> records = new ArrayList<>(changes.size());
    for (SourceRecord change : changes) {
      Position position = Position.of(change);
      if (!isEvent(change)) {
        continuity.recognize(position);
        continue;
      }
      continuity.observe(position).ifPresent(this::report);
      if (!position.isCoveredBy(delivered)) {
        pass(events.event(change, ChangeInspector.tableOf((Struct) change.value())), records);
      }
    }
    WalEnd end = awaited;
    if (records.isEmpty()
        && unconfirmed.isEmpty()
        && end != null
        && requireNonNull(stream).completeLsn() >= end.lsn()) {
      pass(heartbeat(end), records);
      awaited = null;
    }
    return records;
  }

  private void pass(SourceRecord record, List<SourceRecord> records) throws SQLException {
    requireUnchangedSlot();
    continuity.keepIn(Position.of(record));
    records.add(record);
    // Once any record is sent again, those after it must follow, or a key would end with an
    // outdated record.
    delivered = Position.NONE;
  }

  private SourceRecord heartbeat(WalEnd passed) {
    continuity.decide(passed.micros()).ifPresent(this::report);
    Position.Origin reached = origin(requireNonNull(stream).completeLsn());
    return events.heartbeat(
        Position.idle(reached, passed.completeMicros(), continuity.lastEvent()));
  }

  /**
   * Returns the next changes whose transactions a snapshot shows. The slot delivers a transaction
   * while its commit still waits for a synchronous standby, so a failover could undo it.
   */
  private List<SourceRecord> committedChanges() throws SQLException, InterruptedException {
    List<SourceRecord> changes = unconfirmed.isEmpty() ? nextChanges() : unconfirmed;
    int committed = changes.size();
    if (hasSynchronousStandby && !changes.isEmpty()) {
      LongPredicate isVisible = database.endedTransactions();
      committed =
          (int)
              changes.stream()
                  .mapToLong(change -> Position.of(change).transactionId())
                  .takeWhile(isVisible)
                  .count();
      services.ticker().sleep(committed == 0 ? 2 : 0);
    }
    unconfirmed = List.copyOf(changes.subList(committed, changes.size()));
    return changes.subList(0, committed);
  }

  private List<SourceRecord> nextChanges() throws SQLException, InterruptedException {
    try {
      return requireNonNull(stream).poll();
    } catch (RuntimeException e) {
      if (Failures.isUndecodable(e)) {
        throw unreadable(
            "it has changes from a time when publication [%s] did not exist"
                .formatted(config.publication()));
      } else if (Failures.lacksWal(e)) {
        throw unreadable(
            "a file of its WAL is missing. Writers do not notice that, and keep deleting their rows");
      }
      throw e;
    }
  }

  /** Debezium connects some time after the check, and would create a slot that is missing then. */
  private void requireUnchangedSlot() throws SQLException {
    if (!hasStreamed) {
      if (!database.isSlotAt(startLsn)) {
        throw new RetriableException("The slot has changed while the task was connecting");
      }
      hasStreamed = true;
    }
  }

  /** Has no cause, so that the task fails at once. Each retry would repeat the same events. */
  private ConnectException unreadable(String reason) {
    return new ConnectException(
        "Slot [%s] cannot be read, because %s. [Hint: %s]"
            .formatted(config.slot(), reason, OneTableCheck.repair(config)));
  }

  private boolean isEvent(SourceRecord change) throws SQLException {
    return ChangeInspector.field(change.value(), "after") instanceof Struct columns
        && isOutbox(columns.schema(), change);
  }

  private boolean isOutbox(Schema row, SourceRecord change) throws SQLException {
    Boolean known = isOutboxBySchema.get(row);
    if (known == null) {
      known =
          database.isOutbox(
              ChangeInspector.tableOf((Struct) change.value()),
              row.fields().stream().map(Field::name).toList());
      isOutboxBySchema.put(row, known);
      if (!known) {
        LOG.warn(
            "The rows of table [{}] are not published, because it is not an outbox. [Hint: remove it from publication [{}]]",
            ChangeInspector.tableOf((Struct) change.value()),
            config.publication());
      }
    }
    return known;
  }

  private void report(PossibleGap gap) {
    services.progress().gapCount.increment();
    LOG.warn(
        "Slot [{}] does not continue at the last delivered event, so events that were committed {} may be missing. [Hint: see docs/guides/one-table.md#a-possible-gap]",
        config.slot(),
        gap.period());
  }

  private void scheduleHeartbeat() throws SQLException {
    check();
    // A stream that lags would never reach an end that kept moving.
    if (awaited == null) {
      awaited = database.walEnd();
    }
  }

  /** Throws if streaming cannot continue, or if the reader may have omitted a published table. */
  private void check() throws SQLException {
    synchronized (checking) {
      OneTableCheck found = database.check();
      if (found.blocker().isPresent()) {
        throw new Problem.Blocked(found.blocker().get());
      }
      found.omissions().stream()
          .filter(problem -> !omissions.contains(problem))
          .forEach(problem -> LOG.warn("New events may not be relayed. {}", problem.text()));
      omissions = found.omissions();
      notes = found.notes();
      hasSynchronousStandby = found.hasSynchronousStandby();
      ChangeStream current = stream;
      if (current != null) {
        current.verify(found.publishedTables());
      }
    }
  }

  @Override
  public void commit() {
    confirmations.request(this::confirmStored);
  }

  /**
   * Confirms the stored offset only if this session has created it. An earlier session may have
   * been connected to another server, so its offset may not be a position in this server's WAL.
   */
  private synchronized void confirmStored() throws SQLException, InterruptedException {
    ChangeStream open = stream;
    Position stored = open == null || hasEnded ? Position.NONE : services.storedOffset().get();
    if (open != null && !hasEnded && stored.isFromSession(id)) {
      check();
      open.confirm(stored);
    }
  }

  @Override
  public void abort() {
    try (database) {
      checks.close();
      confirmations.close();
      closeStream();
    }
  }

  @Override
  public void close() {
    try {
      confirmStored();
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot confirm the last offset, so the next session may repeat some events", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      abort();
    }
  }

  /**
   * Closes the stream, or waits until the thread that is already closing it has finished. The next
   * session therefore never reads the slot while this stream is still open.
   */
  private void closeStream() {
    synchronized (closing) {
      ChangeStream open = hasEnded ? null : stream;
      hasEnded = true;
      if (open != null) {
        open.close();
      }
    }
  }
}
