package org.outboxconnect.it.cdc;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;

/**
 * Finds the reader and the standby among the tasks of a database's only connector. A connector's
 * only task counts as its reader.
 */
public final class ConnectorTasks {

  /** Returns the first column of each row. */
  public interface Query {
    List<String> texts(String sql) throws SQLException;
  }

  private final ConnectCluster connect;
  private final String connector;
  private final Query database;

  public ConnectorTasks(ConnectCluster connect, String connector, Query database) {
    this.connect = connect;
    this.connector = connector;
    this.database = database;
  }

  /** The tasks of the pipeline's packaged connector. */
  public ConnectorTasks(CdcPipeline pipeline) {
    this(pipeline.stack().connect(), CdcPipeline.CONNECTOR, pipeline::watch);
  }

  /** Selects the lock's connection of the {@code reader} or the {@code standby}. */
  static String connectionOf(String role) {
    return "FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'outbox-%s %%'"
        .formatted(role);
  }

  public int count() {
    return status().tasks().size();
  }

  /** Waits until one task reads, and returns its number. */
  public int reader() {
    AtomicInteger reader = new AtomicInteger();
    Wait.require(
        "one task to read",
        GENEROUS,
        () -> {
          List<Integer> readers = count() == 1 ? List.of(0) : numbersOf("reader");
          readers.forEach(reader::set);
          return readers.size() == 1;
        });
    return reader.get();
  }

  public ConnectWorker readersWorker() {
    return connect.ownerOfTask(connector, reader());
  }

  /** Whether every task runs on a worker of its own, and a second task stands by. */
  public boolean areSpread() throws SQLException {
    ConnectorStatus status = status();
    int tasks = status.tasks().size();
    return status.running()
        && tasks == Math.min(2, connect.rest().config(connector).path("tasks.max").asInt(1))
        && status.tasks().stream().map(ConnectorStatus.Task::workerId).distinct().count() == tasks
        && (tasks == 1 || (numbersOf("reader").size() == 1 && numbersOf("standby").size() == 1));
  }

  public void awaitSpread() {
    Wait.require("each task to run on a worker of its own", GENEROUS, this::areSpread);
  }

  /** Restarts the reader until the task on this worker reads. One of the tasks must be there. */
  public void moveReaderTo(ConnectWorker worker) {
    Wait.require(
        "the task on %s to read".formatted(worker),
        GENEROUS,
        () -> {
          if (!areSpread()) {
            return false;
          }
          if (readersWorker().equals(worker)) {
            return true;
          }
          restartReader();
          return false;
        });
  }

  /** Returns when the reader's connection has ended. */
  private void restartReader() throws SQLException {
    String connection = "SELECT pid " + connectionOf("reader");
    List<String> before = database.texts(connection);
    connect.rest().restartTask(connector, reader());
    Wait.require("the reader to end", GENEROUS, () -> !database.texts(connection).equals(before));
  }

  private List<Integer> numbersOf(String role) throws SQLException {
    return database
        .texts("SELECT split_part(application_name, ' ', 2) " + connectionOf(role))
        .stream()
        .map(Integer::valueOf)
        .toList();
  }

  private ConnectorStatus status() {
    return connect.rest().status(connector);
  }
}
