package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a session's baselines, and decides when the tables supply all events although the slot
 * could still be read. The slot stays where it is. Its stream later passes over what the tables
 * have supplied, and takes over again when it has caught up.
 *
 * <p>Under exactly-once, the slot is never bypassed, because only its offsets make a restart repeat
 * nothing. Nor is it bypassed while the order of a table is in doubt.
 */
public final class Bypass {

  private static final Logger LOG = LoggerFactory.getLogger(Bypass.class);

  /** The stream has caught up when it delivers a change within this time of its commit. */
  private static final long CURRENT_MICROS = TimeUnit.SECONDS.toMicros(2);

  /** A load near the stream's limit would otherwise make the relay switch all the time. */
  private static final long BETWEEN_RETURNS_NANOS = TimeUnit.MINUTES.toNanos(1);

  public final Lateness lateness = new Lateness();

  private final CdcStore store;
  private final CdcConfig config;
  private final Ticker ticker;
  private volatile List<Baseline> baselines;
  private volatile boolean mayBeOutdated;
  private @Nullable String reported;
  private boolean hasStreamCaughtUp;
  private long caughtUpNanos;
  private long nextAttemptNanos;
  private volatile long nextReturnNanos;

  public Bypass(List<Baseline> baselines, CdcStore store, CdcConfig config, Ticker ticker) {
    this.baselines = baselines;
    this.store = store;
    this.config = config;
    this.ticker = ticker;
    this.nextAttemptNanos = ticker.nanos();
    this.nextReturnNanos = nextAttemptNanos;
  }

  public List<Baseline> baselines() {
    return baselines;
  }

  public boolean isPossible() {
    return !baselines.isEmpty() && !config.requiresExactlyOnce();
  }

  /** Whether the tables supply all events. */
  boolean isOn() {
    return !baselines.isEmpty() && baselines.stream().allMatch(Baseline::isInfinite);
  }

  boolean isPartlyOn() {
    return baselines.stream().anyMatch(Baseline::isInfinite);
  }

  /** Whether the stream has delivered a recent change since the last obstacle. */
  public boolean hasStreamCaughtUp() {
    return hasStreamCaughtUp;
  }

  /**
   * Whether the tables supply all events, and the stream's heartbeats do not show that progress.
   */
  boolean isAheadOfStream() {
    return isOn()
        && (!hasStreamCaughtUp
            || ticker.nanos() - caughtUpNanos > 2 * config.heartbeatInterval().toNanos());
  }

  /** Reports why the stream does not deliver, and returns whether the tables now take its place. */
  public boolean begin(String obstacle) throws SQLException {
    report(obstacle);
    if (!isOn() && isPossible() && store.pendingRows().mayBypassSlot()) {
      LOG.warn(
          "Reading the events of slot [{}] from the table, because {}", config.slot(), obstacle);
      switchTo(true);
    }
    return isPossible() && isOn();
  }

  /**
   * Whether the tables should supply a backlog, after which the slot could be advanced. Any thread
   * may call it.
   */
  public boolean isWorthDraining() throws SQLException {
    return isPossible()
        && !hasJustReturned()
        && store.pendingRows().hasBacklog()
        && store.pendingRows().mayAdvanceSlot()
        && store.pendingRows().mayBypassSlot();
  }

  /**
   * Lets the tables supply all events, although the stream has no obstacle. Returns whether they
   * do.
   */
  public boolean beginDrain() throws SQLException {
    LOG.info("Reading a backlog of slot [{}] from the table", config.slot());
    switchTo(true);
    return isOn();
  }

  /**
   * Lets the tables supply all events of a new reader, unless they could overtake an event that
   * exists only in the WAL. Returns whether they do.
   */
  public boolean beginTakeover() throws SQLException {
    if (!isPossible()
        || !store.pendingRows().mayAdvanceSlot()
        || !store.pendingRows().mayBypassSlot()) {
      return false;
    }
    LOG.info("Taking over slot [{}]. The table supplies the events meanwhile", config.slot());
    switchTo(true);
    return isOn();
  }

  /** Reacts to a stream that has not delivered the commits before this LSN for too long. */
  void streamIsLate(long lsn) throws SQLException {
    if (baselines.isEmpty() || ticker.nanos() - nextAttemptNanos < 0) {
      return;
    }
    nextAttemptNanos = ticker.nanos() + config.heartbeatInterval().toNanos();
    Optional<String> standby =
        store.slot().standbyBehind(baselines.get(0).outbox().installation(), lsn);
    if (standby.isPresent()) {
      report("the standby of slot \"%s\" has not received them".formatted(standby.get()));
    } else {
      var unused = begin("it lags, for example behind a large transaction");
    }
  }

  /** Whether {@link #streamed} can change anything. */
  boolean awaitsStream() {
    return !hasStreamCaughtUp || isPartlyOn();
  }

  /**
   * Notes the commit time of a streamed change, and returns to the slot if it is recent.
   *
   * @param mayEnd false while a transaction is open whose rows the slot may lack
   */
  void streamed(long commitMicros, boolean mayEnd) throws SQLException {
    if (store.slot().currentMicros() - commitMicros > CURRENT_MICROS) {
      return;
    }
    if (!hasStreamCaughtUp) {
      store.slot().reportObstacle(null);
      reported = null;
    }
    hasStreamCaughtUp = true;
    caughtUpNanos = ticker.nanos();
    if (isPartlyOn() && mayEnd && !hasJustReturned()) {
      switchTo(false);
      nextReturnNanos = caughtUpNanos + BETWEEN_RETURNS_NANOS;
      LOG.info("Slot [{}] supplies the events again", config.slot());
    }
  }

  private boolean hasJustReturned() {
    return ticker.nanos() - nextReturnNanos < 0;
  }

  private void report(String obstacle) throws SQLException {
    hasStreamCaughtUp = false;
    if (!obstacle.equals(reported)) {
      store.slot().reportObstacle(obstacle);
      reported = obstacle;
    }
  }

  private void switchTo(boolean isOn) throws SQLException {
    // If a lock interrupts the two calls, the session's baselines differ from the stored ones.
    mayBeOutdated = true;
    store.pendingRows().bypassSlot(isOn);
    List<Baseline> stored = store.pendingRows().baselines(true);
    if (!stored.stream()
        .map(Baseline::outbox)
        .toList()
        .equals(baselines.stream().map(Baseline::outbox).toList())) {
      throw new RetriableException("The outboxes of the slot have changed");
    }
    baselines = stored;
    mayBeOutdated = false;
  }

  /** Takes the result of a periodic check. Any thread may call it. */
  public void noteStored(List<Baseline> stored) {
    if (!stored.equals(baselines)) {
      mayBeOutdated = true;
    }
  }

  /**
   * Throws if somebody else has replaced the baselines. A periodic check cannot tell, because it
   * can have run during a switch.
   */
  void verify() throws SQLException {
    if (mayBeOutdated && !store.pendingRows().baselines(true).equals(baselines)) {
      throw new RetriableException("The slot or its outboxes have changed");
    }
    mayBeOutdated = false;
  }

  boolean mayBeOutdated() {
    return mayBeOutdated;
  }
}
