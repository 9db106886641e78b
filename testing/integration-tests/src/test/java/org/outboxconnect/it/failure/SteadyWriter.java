package org.outboxconnect.it.failure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;

/** Writes transactions of a few events at a steady rate. On a thread of its own. */
public final class SteadyWriter implements AutoCloseable {

  private static final int AGGREGATES = 20;
  private static final int EVENTS = 10; // of a transaction

  private final Connection service;
  private final String aggregateType;
  private final long pauseNanos;
  private final Outbox outbox;
  private final List<Commit> committed = new ArrayList<>();
  private final Thread thread = new Thread(this::run, "steady-writer");
  private final long start = System.nanoTime();
  private volatile boolean closing;
  private volatile boolean paused;
  private volatile Exception failure;

  /** Adds events to the open transaction. */
  public interface Outbox {
    void append(Connection service, List<OutboxEvent> events) throws SQLException;
  }

  /** An event, and the time at which its commit returned. */
  record Commit(Written event, Instant at) {}

  private SteadyWriter(Connection service, Outbox outbox, String aggregateType, int perSecond) {
    this.outbox = outbox;
    this.service = service;
    this.aggregateType = aggregateType;
    this.pauseNanos = EVENTS * Duration.ofSeconds(1).toNanos() / perSecond;
  }

  /**
   * Starts writing.
   *
   * @param service closed by this writer
   */
  static SteadyWriter start(Connection service, String aggregateType, int perSecond) {
    return start(service, OutboxWriter.builder().build()::appendAll, aggregateType, perSecond);
  }

  /** The same for any outbox. */
  static SteadyWriter start(
      Connection service, Outbox outbox, String aggregateType, int perSecond) {
    SteadyWriter writer = new SteadyWriter(service, outbox, aggregateType, perSecond);
    writer.thread.start();
    return writer;
  }

  private void run() {
    try (service) {
      for (long moment = start; !closing; moment += pauseNanos) {
        LockSupport.parkNanos(moment - System.nanoTime());
        if (!paused) {
          writeOnce();
        }
      }
    } catch (SQLException | RuntimeException e) {
      failure = e; // or the test would take what was written before for all of it
    }
  }

  private void writeOnce() throws SQLException {
    List<OutboxEvent> events = new ArrayList<>();
    for (int i = 0; i < EVENTS; i++) {
      int number = committed.size() + i;
      events.add(
          OutboxEvent.of(
              aggregateType,
              Integer.toString(number % AGGREGATES),
              "Counted",
              "{\"n\": %d}".formatted(number)));
    }
    outbox.append(service, events);
    service.commit();
    Instant now = Instant.now();
    synchronized (this) {
      for (OutboxEvent event : events) {
        Aggregate aggregate = new Aggregate(aggregateType, event.aggregateId());
        committed.add(new Commit(new Written(event.id(), aggregate), now));
      }
    }
  }

  /** Writes nothing while the action runs, and does not catch up afterwards. */
  void pauseDuring(Runnable action) {
    paused = true;
    try {
      action.run();
    } finally {
      paused = false;
    }
  }

  /** Stops writing, and gives the ids in the order of their commit. */
  List<UUID> stop() throws Exception {
    close();
    if (thread.isAlive()) {
      throw new IllegalStateException("The writer hangs in a call of the database");
    }
    if (failure != null) {
      throw failure;
    }
    return committed();
  }

  synchronized List<UUID> committed() {
    return committed.stream().map(commit -> commit.event().id()).toList();
  }

  /** The commits in their order, without this many earlier ones. */
  synchronized List<Commit> commitsAfter(int earlier) {
    return List.copyOf(committed.subList(earlier, committed.size()));
  }

  /** Events per second since the start. */
  double rate() {
    return committed().size() * 1e9 / (System.nanoTime() - start);
  }

  @Override
  public void close() {
    closing = true;
    Threads.awaitEnd(thread);
  }
}
