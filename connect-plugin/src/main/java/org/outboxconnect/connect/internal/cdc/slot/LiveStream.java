package org.outboxconnect.connect.internal.cdc.slot;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.Results;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the slot's stream open while it is of use. No event depends on it, so whatever goes wrong
 * has the same answer: the stream is closed, the slot is advanced, and the stream is opened again.
 * All of that happens on another thread.
 *
 * <p>The slot moves only to the start of a {@link Round} that Kafka has acknowledged. Its position
 * therefore still shows how far delivery has come.
 */
public final class LiveStream implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LiveStream.class);

  private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Debezium first reads the catalog. The time that it gets doubles with each failure. */
  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long FIRST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int MAX_DOUBLINGS = 6;

  private sealed interface State {}

  private record Closed() implements State {}

  /** The other thread advances or repairs the slot, and may then open it. */
  private record Preparing(FutureTask<Optional<LiveChanges>> result, long lsn) implements State {}

  /**
   * @param isLive whether it has caught up since it was opened
   */
  private record Open(LiveChanges changes, boolean isLive) implements State {}

  /** The stream is late unless it delivers a change from this LSN on by this time. */
  private record Deadline(long lsn, long nanos) {}

  private static final State CLOSED = new Closed();

  private final CdcStore store;
  private final CdcConfig config;
  private final Executor thread;
  private final Ticker ticker;

  private State state = CLOSED;
  private @Nullable Deadline deadline;
  private int failures;
  private long nextAttemptNanos;
  private volatile @Nullable String obstacle;

  /** The stream that has yet to be closed. It and {@link #hasEnded} are guarded by {@code this}. */
  private @Nullable LiveChanges opened;

  private boolean hasEnded;

  /**
   * @param thread runs one task at a time, and may skip one that a newer one has replaced
   */
  public LiveStream(CdcStore store, CdcConfig config, Executor thread, Ticker ticker) {
    this.store = store;
    this.config = config;
    this.thread = thread;
    this.ticker = ticker;
    this.nextAttemptNanos = ticker.nanos();
  }

  public boolean isLive() {
    return state instanceof Open open && open.isLive;
  }

  /** Why the stream has failed repeatedly, or null. Any thread may call it. */
  public @Nullable String obstacle() {
    return obstacle;
  }

  /** Returns the changes that have arrived, and waits for at most the given time if none has. */
  public List<SourceRecord> poll(long maxMillis) throws InterruptedException {
    finishPreparing();
    try {
      if (state instanceof Open open) {
        return read(open, maxMillis);
      }
    } catch (SQLException | RuntimeException e) {
      fail(describe(e), e);
    }
    ticker.sleep(maxMillis);
    return List.of();
  }

  private void finishPreparing() throws InterruptedException {
    if (state instanceof Preparing preparing && preparing.result.isDone()) {
      state = CLOSED;
      try {
        Results.of(preparing.result).ifPresent(changes -> start(changes, preparing.lsn));
      } catch (SQLException | RuntimeException e) {
        fail(describe(e), e);
      }
    }
  }

  private void start(LiveChanges changes, long lsn) {
    state = new Open(changes, false);
    deadline = deadline(lsn, START_NANOS << Math.min(failures, MAX_DOUBLINGS));
  }

  /** The next heartbeat is written after this LSN, and within an interval. */
  private Deadline deadline(long lsn, long patience) {
    return new Deadline(lsn, ticker.nanos() + config.heartbeatInterval().toNanos() + patience);
  }

  private List<SourceRecord> read(Open open, long maxMillis)
      throws SQLException, InterruptedException {
    List<SourceRecord> changes = open.changes.poll(maxMillis);
    Deadline awaited = deadline;
    if (awaited == null) {
      return changes;
    } else if (changes.stream().anyMatch(change -> Position.of(change).lsn() >= awaited.lsn)) {
      state = new Open(open.changes, true);
      deadline = null;
      failures = open.isLive ? 0 : failures;
      obstacle = null;
    } else if (ticker.nanos() - awaited.nanos >= 0) {
      fail("it lags, for example behind a large transaction", null);
    }
    return changes;
  }

  /** Quotes only our own messages, because every monitoring role can read the result. */
  private static String describe(Exception failure) {
    SQLException sql = Failures.sqlCause(failure).orElse(null);
    if (sql != null && sql.getClass() == SQLException.class) {
      return "reading it fails: " + sql.getMessage();
    }
    return "reading it fails with %s, as the worker's log explains"
        .formatted(
            sql == null ? failure.getClass().getSimpleName() : "SQLSTATE " + sql.getSQLState());
  }

  private void fail(String reason, @Nullable Exception cause) {
    if (!reason.equals(obstacle)) {
      LOG.warn(
          "Reading the events of slot [%s] from the table, because %s"
              .formatted(config.slot(), reason),
          cause);
    }
    obstacle = failures > 0 ? reason : null;
    nextAttemptNanos = ticker.nanos() + (FIRST_REST_NANOS << Math.min(failures++, MAX_DOUBLINGS));
    pause();
  }

  /** Closes the stream while the table supplies a backlog, which would have to be decoded too. */
  public void rest() {
    nextAttemptNanos = ticker.nanos() + FIRST_REST_NANOS;
    pause();
  }

  /** Closes the stream until the next round is delivered. */
  public void pause() {
    if (state instanceof Open) {
      state = CLOSED;
      thread.execute(this::closeOpened);
    }
  }

  /**
   * Lets the slot follow a round that Kafka has acknowledged, and opens the stream if it would be
   * of use. That is so if the round is recent, and the stream can therefore catch up at once.
   */
  public void delivered(Round round, Position position) throws InterruptedException {
    finishPreparing(); // During a backlog, the reader does not poll.
    boolean isRecent = ticker.nanos() - round.nanos() < MAX_LAG_NANOS;
    long lsn = round.start().lsn();
    if (state instanceof Open open && round.findings().streamFault() == null) {
      deadline = deadline == null && isRecent ? deadline(lsn, MAX_LAG_NANOS) : deadline;
      thread.execute(() -> confirm(open.changes, position));
    } else if (!(state instanceof Preparing)) {
      boolean opens = isRecent && ticker.nanos() - nextAttemptNanos >= 0;
      Preparing preparing = new Preparing(new FutureTask<>(() -> prepare(round, opens)), lsn);
      state = preparing;
      thread.execute(preparing.result);
    }
  }

  private void confirm(LiveChanges changes, Position position) {
    try {
      changes.confirm(position);
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot confirm slot [{}], whose stream has probably ended", config.slot(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<LiveChanges> prepare(Round round, boolean opens) throws SQLException {
    closeOpened();
    if (round.findings().mayAdvanceSlot()) {
      store.slot().advance(round.start().lsn());
    }
    if (!opens) {
      return Optional.empty();
    } else if (round.findings().streamFault() != null) {
      store.slot().repair();
      return Optional.empty();
    }
    LiveChanges changes = store.stream();
    synchronized (this) {
      opened = changes;
      if (hasEnded) {
        closeOpened();
      }
    }
    return Optional.of(changes);
  }

  private synchronized void closeOpened() {
    if (opened != null) {
      opened.close();
      opened = null;
    }
  }

  /** Closes the stream for good, also one that is being opened. Any thread may call it. */
  @Override
  public synchronized void close() {
    hasEnded = true;
    closeOpened();
  }
}
