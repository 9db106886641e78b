package org.outboxconnect.spring.internal.publish;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.DeferredEvents;
import org.outboxconnect.client.OutboxWriter;

/**
 * Holds the events of one transaction until just before its commit. By then, the transaction has
 * locked the rows that it changes, so two transactions that change one row write their events in
 * the order in which they commit.
 */
final class DeferredSends {
  private enum Phase {
    COLLECTING,
    /** The statements on the connection are those that write the events. */
    WRITING,
    /** Further events are written at once. */
    DIRECT
  }

  private Phase phase = Phase.COLLECTING;
  private @Nullable DeferredEvents events;
  private Consumer<JdbcOutbox.Action> onConnection = _ -> {};
  private @Nullable RuntimeException failure;

  /**
   * Returns the list to which a send adds its event, or null if it must be written at once.
   *
   * @param onConnection runs an action on the transaction's connection
   */
  @Nullable DeferredEvents open(OutboxWriter writer, Consumer<JdbcOutbox.Action> onConnection) {
    if (events == null && phase == Phase.COLLECTING) {
      this.events = new DeferredEvents(writer);
      this.onConnection = onConnection;
    }
    return waiting();
  }

  /** Returns the list that a further event must join in order not to overtake it, or null. */
  @Nullable DeferredEvents waiting() {
    return phase == Phase.COLLECTING ? events : null;
  }

  boolean hasUnwritten() {
    return events != null && events.hasUnwritten();
  }

  /** Writes the events that have waited so far. Later events wait again. */
  void writeEarly() {
    DeferredEvents waiting = waiting();
    if (waiting != null) {
      run(JdbcOutbox.keepingInsertId(waiting::writeEarly), Phase.COLLECTING);
    }
  }

  /** Writes the events that have waited so far. Later events are written at once. */
  void write() {
    if (hasUnwritten()) {
      writeEarly();
    }
    writeLast();
  }

  /**
   * Works like {@link #write} after the application's last statement. After a failure, every later
   * call fails too, so the transaction cannot commit.
   */
  void writeLast() {
    DeferredEvents waiting = waiting();
    if (waiting != null) {
      run(waiting::write, Phase.DIRECT);
    } else if (failure != null) {
      throw failure;
    }
    phase = Phase.DIRECT;
  }

  private void run(JdbcOutbox.Action write, Phase next) {
    if (failure != null) {
      throw failure;
    }
    phase = Phase.WRITING;
    try {
      onConnection.accept(write);
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    } finally {
      phase = next;
    }
  }

  /** Whether the connection now runs the statements that write the events. */
  boolean isWriting() {
    return phase == Phase.WRITING;
  }

  /** Discards the waiting events of a transaction that the database has rolled back. */
  void abandon(RuntimeException reason) {
    if (hasUnwritten()) {
      discardFrom(0);
      failure = reason;
    }
  }

  int size() {
    return events == null ? 0 : events.size();
  }

  /** Discards the events that were added since {@link #size} returned this number. */
  void discardFrom(int size) {
    if (events != null) {
      events.discardFrom(size);
    }
  }

  void close() {
    phase = Phase.DIRECT;
    if (events != null) {
      events.close();
      events = null;
    }
  }
}
