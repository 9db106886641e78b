package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.outboxconnect.stack.process.Wait;

/** Writes events with one client and records which ones were committed. */
final class Writers implements AutoCloseable {

  /** The mode of an event whose transaction deletes its row, as users of Debezium do. */
  static final String DELETED = "DELETED";

  private final Database database;
  private final Collection<Event> committed = new ConcurrentLinkedQueue<>();
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(Outbox.values().length);
  private final List<Load> loads = new ArrayList<>();
  private volatile Client client;
  private volatile boolean isAtFullRate;
  private volatile boolean hasLeftWalMessage;

  Writers(Client client, Database database) {
    this.client = client;
    this.database = database;
  }

  /** The events of {@link #writeToAll} and of the load, in commit order per aggregate. */
  List<Event> committed() {
    return List.copyOf(committed);
  }

  /** Commits an event that the caller keeps track of. */
  Event write(Event event) throws SQLException {
    try (Connection connection = connect()) {
      commit(connection, event);
    }
    return event;
  }

  /** Commits events with an explicit topic to each outbox that has one, and returns their IDs. */
  List<UUID> produce() throws SQLException {
    List<UUID> ids = new ArrayList<>();
    try (Connection connection = connect()) {
      for (Outbox outbox : Outbox.WITH_EXPLICIT_TOPIC) {
        ids.addAll(
            client.produce(
                connection, outbox.qualifiedName(), outbox.modes.get(0), outbox.explicitTopic()));
      }
      connection.commit();
    }
    return ids;
  }

  /** Commits an event for every outbox, mode and aggregate. */
  void writeToAll() throws SQLException {
    try (Connection connection = connect()) {
      for (Outbox outbox : Outbox.values()) {
        for (Event event : outbox.events()) {
          commit(connection, event);
          committed.add(event);
        }
      }
    }
  }

  /** Commits two events of one aggregate in the opposite order of their inserts. */
  void writeOvertaken(Event first, Event last) throws SQLException {
    try (Connection slow = connect()) {
      client.write(slow, last);
      committed.add(write(first));
      slow.commit();
      committed.add(last);
    }
  }

  /** Starts one writer per outbox. */
  void startLoad() throws SQLException {
    for (Outbox outbox : Outbox.values()) {
      startLoad(outbox::events);
    }
  }

  /**
   * Starts a writer that takes turns among these events. It keeps its session, and so its cached
   * plans, until closed. To save CPU, it writes at a fifth of its rate outside {@link #atFullRate}.
   */
  void startLoad(Supplier<List<Event>> newEvents) throws SQLException {
    Connection connection = connect();
    AtomicInteger count = new AtomicInteger();
    AtomicInteger ticks = new AtomicInteger();
    Runnable writeNext =
        () -> {
          if (!isAtFullRate && ticks.incrementAndGet() % 5 != 0) {
            return;
          }
          List<Event> events = newEvents.get();
          Event event = events.get(count.get() % events.size());
          try {
            commit(connection, event);
          } catch (SQLException e) {
            throw new IllegalStateException("Cannot write " + event, e);
          }
          committed.add(event);
          count.incrementAndGet();
        };
    loads.add(
        new Load(
            newEvents.get(),
            connection,
            count,
            threads.scheduleWithFixedDelay(writeNext, 0, 50, TimeUnit.MILLISECONDS)));
  }

  /** Writes with the current client from now on, as after a deployment of the service. */
  void deployCurrentClient() {
    client = Client.current();
  }

  /** Takes the upgrade step for WAL_MESSAGE: those events are written as TRANSIENT from now on. */
  void leaveWalMessage() throws Exception {
    hasLeftWalMessage = true;
    awaitRound();
  }

  boolean hasLoad() {
    return !loads.isEmpty();
  }

  void atFullRate(Step step) throws Exception {
    isAtFullRate = true;
    try {
      step.run();
    } finally {
      isAtFullRate = false;
    }
  }

  /** Waits until every writer has written in all of its modes again; throws what a writer threw. */
  void awaitProgress() throws Exception {
    atFullRate(this::awaitRound);
  }

  private void awaitRound() throws Exception {
    List<Integer> targets =
        loads.stream().map(load -> load.count.get() + load.round.size()).toList();
    for (int i = 0; i < loads.size(); i++) {
      Load load = loads.get(i);
      int target = targets.get(i);
      Wait.require(
          "writes to " + load.round.getFirst().table(),
          UpgradeIT.TIMEOUT,
          () -> load.count.get() >= target || load.task.isDone());
      if (load.task.isDone()) {
        load.task.get();
      }
    }
  }

  /** Stops the load after the transactions in flight. */
  void stopLoad() throws InterruptedException {
    threads.shutdown();
    assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).as("writers stopped").isTrue();
  }

  @Override
  public void close() throws SQLException {
    threads.shutdownNow();
    for (Load load : loads) {
      load.connection.close();
    }
  }

  private Connection connect() throws SQLException {
    Connection connection = database.dataSource().getConnection();
    connection.setAutoCommit(false);
    return connection;
  }

  private void commit(Connection connection, Event event) throws SQLException {
    boolean isReplaced = hasLeftWalMessage && event.mode().equals("WAL_MESSAGE");
    if (event.mode().equals(DELETED)) {
      client.write(connection, event.withMode("RETAINED"));
      try (Statement statement = connection.createStatement()) {
        statement.execute("DELETE FROM %s WHERE id = '%s'".formatted(event.table(), event.id()));
      }
    } else {
      client.write(connection, isReplaced ? event.withMode("TRANSIENT") : event);
    }
    connection.commit();
  }

  interface Step {
    void run() throws Exception;
  }

  private record Load(
      List<Event> round, Connection connection, AtomicInteger count, Future<?> task) {}
}
