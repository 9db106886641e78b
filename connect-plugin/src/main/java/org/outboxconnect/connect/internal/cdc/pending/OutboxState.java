package org.outboxconnect.connect.internal.cdc.pending;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the reader knows about one outbox: its open positions, and when its next pass is due. */
final class OutboxState {

  private static final Logger LOG = LoggerFactory.getLogger(OutboxState.class);

  private static final long FIRST_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long LOCKED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  enum Need {
    NOTHING,
    /** A row may have appeared. */
    PASS,
    /** Rows have been seen whose content has to come from the table. */
    CONTENT,
    /** The table was locked, so the next attempt waits, whatever arrives. */
    UNLOCKING,
    /** The sequence does not give later rows later positions, so nothing may be sent. */
    REPAIR
  }

  Outbox outbox;
  Positions positions = new Positions();
  Need need = Need.CONTENT;
  long dueNanos;

  /** Whether the passes have reached the newest row since the last restart or lock. */
  boolean hasCaughtUp;

  /** A pass has to reach this position to complete the current round. Null if one has. */
  @Nullable Long owedUntil;

  /**
   * The rows up to this position were visible when the WAL was flushed up to {@link #flushedLsn}.
   */
  long flushedUntil = Long.MIN_VALUE;

  long flushedLsn;

  /** The check of the closed positions continues after this one. Null between two checks. */
  @Nullable Long recheckAfter;

  private PendingStore.@Nullable Sequence sequence;
  private long backoffNanos = FIRST_BACKOFF_NANOS;

  /** Rows have been seen beyond this last drawn position, which later rows will also get. */
  private long reopenAfter = Long.MAX_VALUE;

  OutboxState(Outbox outbox, long now) {
    this.outbox = outbox;
    this.dueNanos = now;
  }

  boolean isDue(long now) {
    return nanosUntilDue(now) <= 0;
  }

  long nanosUntilDue(long now) {
    return need == Need.NOTHING || need == Need.REPAIR ? Long.MAX_VALUE : dueNanos - now;
  }

  /** Asks for a pass, because a row may have appeared. */
  void wake(long now) {
    if (need == Need.NOTHING || need == Need.PASS) {
      need = Need.PASS;
      dueNanos = now;
    }
  }

  void locked(long now) {
    need = Need.UNLOCKING;
    dueNanos = now + LOCKED_NANOS;
    hasCaughtUp = false;
  }

  /** Notes the sequence, and returns whether the rows that were read before it may be sent. */
  boolean accepts(PendingStore.Sequence current, long now) {
    PendingStore.Sequence earlier = sequence;
    sequence = current;
    if (!current.isOrdered()) {
      if (need != Need.REPAIR) {
        LOG.warn(
            "The events of [{}] wait, because its sequence does not hand out its values in order. [Hint: outboxctl status shows the remedy]",
            outbox.plainName());
      }
      need = Need.REPAIR;
      hasCaughtUp = false;
      return false;
    } else if (earlier == null
        || (need != Need.REPAIR
            && current.basis() == earlier.basis()
            && current.lastDrawn() >= earlier.lastDrawn())) {
      return true;
    }
    LOG.info("The sequence of [{}] has changed; reading from the start", outbox.plainName());
    positions = new Positions();
    flushedUntil = Long.MIN_VALUE;
    hasCaughtUp = false;
    need = Need.CONTENT;
    dueNanos = now;
    return false;
  }

  /** Closes the positions that a page has settled, and plans the next pass. */
  void finish(Positions.Scan scan, PendingStore.Page page, long now) {
    long lastDrawn = page.sequence().lastDrawn();
    long[] seen = page.seen();
    positions.finish(scan, seen, page.until());
    if (seen.length > 0 && seen[seen.length - 1] > lastDrawn) {
      reopenAfter = Math.min(reopenAfter, lastDrawn);
    }
    if (page.isComplete() && reopenAfter < Long.MAX_VALUE) {
      positions.reopen(reopenAfter, Long.MAX_VALUE);
      reopenAfter = Long.MAX_VALUE;
    }
    // A merge makes passes see rows again. Without new rows, they might never get any further.
    if (page.isComplete() || !page.rows().isEmpty()) {
      positions.limitGaps();
    }
    hasCaughtUp |= page.isComplete();
    if (owedUntil != null && page.until() >= owedUntil) {
      hasCaughtUp = true;
      owedUntil = null;
    }
    backoffNanos = page.rows().isEmpty() ? backoffNanos : FIRST_BACKOFF_NANOS;
    need = page.isComplete() ? Need.NOTHING : Need.CONTENT;
    dueNanos = now;
  }

  /** Plans another pass for a change whose commit is not visible yet. */
  void awaitCommit(long now) {
    if (need == Need.NOTHING) {
      need = Need.PASS;
      dueNanos = now + backoffNanos;
      backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF_NANOS);
    }
  }
}
