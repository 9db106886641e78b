package org.outboxconnect.connect.internal.cdc.pending;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Decides when one session settles the rows that Kafka has acknowledged, and settles them in
 * batches. Only the task's thread calls {@link #isDue} and {@link #isBehind}; any thread may call
 * the other methods. Settling a row twice does no harm.
 */
public final class Settler {

  private static final int ROWS_PER_CALL = 2_000;
  private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The number of acknowledged rows from which the relay stops reading, to bound its memory. */
  private static final int MAX_ROWS = 100_000;

  private final SettleStore store;
  private final UnsettledRows rows;
  private final Duration tidyInterval;
  private final Ticker ticker;
  private long nextSettlingNanos;
  private volatile long nextTidyNanos;
  private boolean hasEarlierRows = true;

  public Settler(SettleStore store, UnsettledRows rows, Duration tidyInterval, Ticker ticker) {
    this.store = store;
    this.rows = rows;
    this.tidyInterval = tidyInterval;
    this.ticker = ticker;
    this.nextSettlingNanos = ticker.nanos();
    this.nextTidyNanos = ticker.nanos();
  }

  /** Whether the caller should have {@link #run} called in the background now. */
  public boolean isDue() {
    long now = ticker.nanos();
    boolean isDue =
        rows.collect() >= ROWS_PER_CALL
            || (now - nextSettlingNanos >= 0 && !rows.isEmpty())
            || now - nextTidyNanos >= 0;
    if (isDue) {
      nextSettlingNanos = now + DELAY_NANOS;
    }
    return isDue;
  }

  /**
   * Whether the relay must not read more, because too many rows wait to be settled, or rows of an
   * earlier session do. A restore or failover can have given the positions of those rows to other
   * events, which the relay would then take for sent.
   */
  public boolean isBehind() throws SQLException {
    int acknowledged = rows.collect();
    if (hasEarlierRows) {
      var unused = settleAll();
      hasEarlierRows = !rows.isEmpty();
    }
    return hasEarlierRows || acknowledged >= MAX_ROWS;
  }

  /** Settles the acknowledged rows, and from time to time those that were delivered earlier. */
  public void run() throws SQLException {
    var unused = settleAll();
    if (ticker.nanos() - nextTidyNanos >= 0 && !store.tidy()) {
      nextTidyNanos = ticker.nanos() + tidyInterval.toNanos();
    }
  }

  /** Settles the acknowledged rows. Returns false if a table of the installation is locked. */
  public synchronized boolean settleAll() throws SQLException {
    List<UnsettledRows.Batch> left = rows.collectAll();
    while (!left.isEmpty()) {
      List<RowKey> call = new ArrayList<>();
      int batches = 0;
      while (batches < left.size() && call.size() < ROWS_PER_CALL) {
        call.addAll(left.get(batches++).rows);
      }
      if (!store.settle(call)) {
        return false;
      }
      rows.settled(left.subList(0, batches));
      left = left.subList(batches, left.size());
    }
    return true;
  }
}
