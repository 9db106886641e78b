package org.outboxconnect.demo;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.connect.ConnectorStatus;

/** The packaged CDC connector on two workers: one has the reader, and the other the standby. */
final class StandbyRelay implements Relay {

  private static final Duration POLL = Duration.ofMillis(250);

  private final ConnectRelay connector;
  private final ConnectCluster connect;
  private final Shop database;
  private int reader;
  private @Nullable ConnectWorker readersWorker;

  StandbyRelay(ConnectRelay connector, ConnectCluster connect, Shop database) {
    this.connector = connector;
    this.connect = connect;
    this.database = database;
  }

  /**
   * Starts the second worker after the connector, so the reader stays on the group's leader.
   * Connect reassigns a leader's work without its rebalance delay, which shortens the demo's end.
   */
  @Override
  public void create(Deadline deadline) {
    connector.create(deadline);
    connect.addWorker();
    deadline.await("a standby task on another worker", POLL, this::isSpread);
    reader = database.taskInRole("reader").orElseThrow();
    readersWorker = connect.ownerOfTask(connector.name(), reader);
  }

  private boolean isSpread() {
    ConnectorStatus status = connect.rest().status(connector.name());
    return status.running()
        && status.tasks().stream().map(ConnectorStatus.Task::workerId).distinct().count() == 2
        && database.taskInRole("reader").isPresent()
        && database.taskInRole("standby").isPresent();
  }

  @Override
  public void kill() {
    requireNonNull(readersWorker).kill();
  }

  @Override
  public void recover(Deadline deadline) {
    OptionalInt standby = OptionalInt.of(1 - reader);
    deadline.await(
        "the standby task to take over", POLL, () -> database.taskInRole("reader").equals(standby));
  }

  @Override
  public void stop(Deadline deadline) {
    connector.stop(deadline);
  }

  @Override
  public void resume() {
    connector.resume();
  }
}
