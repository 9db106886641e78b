package org.outboxconnect.spring.internal.publish;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.DeferredEvents;
import org.outboxconnect.client.OutboxWriter;

/**
 * Holds the Kafka sends of one Hibernate transaction until Hibernate has flushed at the commit.
 * That flush locks the rows that the transaction has changed, so two transactions that change one
 * entity write their events in the order in which they commit.
 */
final class DeferredSends {
  private @Nullable DeferredEvents events;
  private Consumer<DeferredEvents> write = _ -> {};
  private boolean isPastFlush;
  private @Nullable RuntimeException failure;

  /**
   * Returns the list to which a send adds its event, or null if the flush is over.
   *
   * @param write writes the list on the transaction's connection
   */
  @Nullable DeferredEvents open(OutboxWriter writer, Consumer<DeferredEvents> write) {
    if (events == null && !isPastFlush) {
      this.events = new DeferredEvents(writer);
      this.write = write;
    }
    return waiting();
  }

  /** Returns the events that wait, or null if there are none. */
  @Nullable DeferredEvents waiting() {
    return isPastFlush ? null : events;
  }

  /**
   * Writes the events that have waited. Later sends are written at once. After a failure, every
   * later call fails too, so the transaction cannot commit.
   */
  void write() {
    DeferredEvents waiting = waiting();
    isPastFlush = true;
    if (failure != null) {
      throw failure;
    } else if (waiting != null) {
      try {
        write.accept(waiting);
      } catch (RuntimeException e) {
        failure = e;
        throw e;
      }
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
    if (events != null) {
      events.close();
    }
  }
}
