package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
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
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableCheck;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableDatabase;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableDatabase.WalEnd;
import org.outboxconnect.connect.internal.cdc.slot.Continuity;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams the slot of a one-table setup from one PostgreSQL server. It starts at the slot's own
 * position, and confirms only offsets that it has created itself. An offset from another server or
 * another WAL history can therefore never make it pass an event.
 *
 * <p>The session writes nothing to the database. At each heartbeat interval, it notes the end of
 * the WAL. If the stream gets there without an event, a heartbeat record carries that progress into
 * the offsets, so that an idle slot advances.
 */
final class OneTableSession extends StreamingSession {

  private static final Logger LOG = LoggerFactory.getLogger(OneTableSession.class);

  private final OneTableDatabase database;
  private final ChangeEvents events;
  private final IdentityHashMap<Schema, Boolean> isOutboxBySchema = new IdentityHashMap<>();
  private final Object checking = new Object();

  private volatile @Nullable ChangeStream stream;
  private volatile boolean hasStreamed;
  private volatile GapNotes notes = GapNotes.NONE;

  /** What the stream must pass before the next heartbeat; null while no heartbeat is due. */
  private volatile @Nullable WalEnd awaited;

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
    super(services);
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
    continuity = new Continuity(delivered, startLsn, database.walEnd().lsn(), notes);
    ChangeStream opened = database.stream(origin(startLsn));
    stream = opened;
    noteStream(opened, startLsn);
    database.onShutdown(() -> hasStreamed, this::closeStream);
  }

  @Override
  void throwIfShutDown() throws SQLException {
    database.throwIfShutDown();
  }

  @Override
  List<SourceRecord> next() throws SQLException, InterruptedException {
    if (services.ticker().nanos() - nextHeartbeatNanos >= 0) {
      nextHeartbeatNanos = services.ticker().nanos() + config.heartbeatInterval().toNanos();
      checks.request(this::scheduleHeartbeat);
    }
    List<SourceRecord> changes = nextChanges();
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
    if (records.isEmpty() && end != null && requireNonNull(stream).completeLsn() >= end.lsn()) {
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

  private boolean isEvent(SourceRecord change) {
    return ChangeInspector.field(change.value(), "after") instanceof Struct columns
        && isOutbox(columns.schema(), change);
  }

  private boolean isOutbox(Schema row, SourceRecord change) {
    Boolean known = isOutboxBySchema.get(row);
    if (known == null) {
      known = OneTableCheck.isOutbox(row.fields().stream().map(Field::name).toList());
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
      ChangeStream current = stream;
      if (current != null) {
        current.verify(new Moment(0, 0, found.publishedTables()));
      }
    }
  }

  @Override
  void confirm(Position stored, ChangeStream open) throws SQLException, InterruptedException {
    check();
    open.confirm(stored);
  }

  @Override
  public void abort(Exception failure) {
    try (database) {
      stop();
    }
  }

  @Override
  public void close() {
    try (database) {
      confirmLast();
      stop();
    }
  }
}
