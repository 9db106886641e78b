package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.cdc.ConnectorTasks;
import org.outboxconnect.it.failure.TimedFlow;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectRestException;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Takes the reader's worker from a running connector, one of two, and brings it back. */
final class Takeovers implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofMinutes(8);

  /** How long Connect gets to give a task to a worker that has returned. */
  private static final Duration REBALANCE = Duration.ofSeconds(2);

  enum Fault {
    KILL,
    FREEZE
  }

  /** What the lost worker is in its group. */
  enum Role {
    FOLLOWER,
    LEADER
  }

  private final CdcPipeline pipeline;
  private final ConnectCluster connect;
  private final ConnectorFile connector;
  private final ConnectorTasks tasks;
  private final TimedFlow flow;

  Takeovers(CdcPipeline pipeline, ConnectorFile connector, TimedFlow flow) {
    this.pipeline = pipeline;
    this.connect = pipeline.stack().connect();
    this.connector = connector;
    this.tasks = new ConnectorTasks(connect, connector.name(), pipeline::watch);
    this.flow = flow;
  }

  /** Returns the longest wait of any event, from the fault until the worker has returned. */
  Duration longestWait(Fault fault, Role role) throws SQLException {
    flow.awaitArrival(GENEROUS);
    placeReader(role);
    awaitSlot("active");
    flow.awaitArrival(GENEROUS);
    flow.awaitArrival(GENEROUS); // The first call ends a backlog, and this one finds none.
    ConnectWorker lost = tasks.readersWorker();
    assertThat(lost).isSameAs(workerIn(role));

    Duration whileAway;
    if (fault == Fault.KILL) {
      lost.kill();
      whileAway = awaitTakeover();
      lost.start();
    } else {
      lost.freeze();
      try {
        whileAway = awaitTakeover();
      } finally {
        lost.thaw();
      }
      lost.awaitReady();
    }
    return Collections.max(List.of(whileAway, flow.awaitArrival(PATIENCE)));
  }

  private Duration awaitTakeover() {
    Duration longest = flow.awaitArrival(PATIENCE);
    awaitSlot("active");
    return longest;
  }

  private void placeReader(Role role) {
    if (!Wait.until(REBALANCE, tasks::areSpread)) {
      recreate();
    }
    if (tasks.count() > 1) {
      tasks.moveReaderTo(workerIn(role));
      return;
    }
    // Connect always prefers the same worker for a new task. A restart of the leader swaps the
    // roles.
    recreate();
    if (!tasks.readersWorker().equals(workerIn(role))) {
      ConnectWorker leader = connect.leader();
      leader.stop();
      leader.start();
      recreate();
    }
  }

  private ConnectWorker workerIn(Role role) {
    ConnectWorker leader = connect.leader();
    ConnectWorker follower = connect.worker(connect.worker(0).equals(leader) ? 1 : 0);
    return role == Role.LEADER ? leader : follower;
  }

  /** Ends the rebalance delay, which Connect waits out even if the lost worker has returned. */
  private void recreate() {
    Trial.log("Recreating the connector");
    Wait.require(
        "an offset",
        GENEROUS,
        () -> !connect.rest().offsets(connector.name()).path("offsets").isEmpty());
    delete();
    connect.rest().create(connector);
    tasks.awaitSpread();
  }

  private void delete() {
    connect.rest().delete(connector.name());
    Wait.require("the end of the connector", GENEROUS, this::isDeleted);
    awaitSlot("NOT active");
  }

  private boolean isDeleted() {
    try {
      connect.rest().status(connector.name());
      return false;
    } catch (ConnectRestException refusal) {
      return refusal.statusCode() == 404;
    }
  }

  private void awaitSlot(String condition) {
    pipeline.awaitRow(
        "SELECT 1 FROM pg_replication_slots WHERE slot_name = '%s' AND %s"
            .formatted(connector.value("slot.name"), condition));
  }

  @Override
  public void close() {
    delete();
  }
}
