package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.Wait;

/** The situations in which a worker is lost, while a second one is in the group. */
final class WorkerFaults {

  private WorkerFaults() {}

  abstract static class LostWorker implements Situation {

    final List<ConnectWorker> owners = new ArrayList<>();

    void addWorkers(Trial trial) {
      for (Side side : trial.sides()) {
        side.workers().addWorker();
      }
      trial.sides().forEach(side -> trial.tasksOf(side).awaitSpread());
      Instant joined = Instant.now();
      Wait.require("new events", GENEROUS, () -> trial.haveCaughtUp(joined));
      trial.sides().forEach(side -> owners.add(trial.tasksOf(side).readersWorker()));
    }

    void requireTakeover(Trial trial) {
      assertThat(trial.sides())
          .map(side -> trial.tasksOf(side).readersWorker())
          .doesNotContainAnyElementsOf(owners);
    }
  }

  static final class KilledWorker extends LostWorker {

    @Override
    public String title() {
      return "The task's worker is killed";
    }

    @Override
    public void strike(Trial trial) {
      addWorkers(trial);
      owners.forEach(ConnectWorker::kill);
    }

    @Override
    public void verify(Trial trial) {
      requireTakeover(trial);
    }
  }

  /**
   * An SMT fails the task just after the kill. Ours then requests a restart from a Connector object
   * that no worker runs, until Connect assigns it again.
   */
  static final class KilledConnectorWorker extends SmtFaults.WithUserSmt {

    private static final String STOPPED_CONNECTOR =
        "{\"name\": \"%s\", \"config\": %s, \"initial_state\": \"STOPPED\"}";

    private final List<String> killed = new ArrayList<>();

    @Override
    public String title() {
      return "The worker with the Connector object is killed, and an SMT on the task's worker throws for 10 s";
    }

    /**
     * Connect balances connectors and tasks separately, and prefers the same worker for both. A
     * connector without tasks occupies that worker, so the next connector goes to the other one.
     */
    @Override
    public void prepare(Trial trial) {
      for (Side side : trial.sides()) {
        String name = side.name() + "-placeholder";
        side.workers().addWorker();
        side.rest()
            .create(STOPPED_CONNECTOR.formatted(name, side.connector().named(name).configJson()));
        trial.own(() -> side.rest().delete(name));
        Wait.require(name, GENEROUS, () -> side.rest().status(name).state().equals("STOPPED"));
      }
    }

    @Override
    public void strike(Trial trial) throws Exception {
      for (Side side : trial.sides()) {
        String id = side.rest().status(side.name()).workerId();
        ConnectWorker other =
            side.workers().cluster().workers().stream()
                .filter(worker -> worker.alive() && !worker.id().equals(id))
                .findFirst()
                .orElseThrow();
        trial.tasksOf(side).moveReaderTo(other);
        killed.add(id);
      }
      Instant moved = Instant.now();
      Wait.require("new events", GENEROUS, () -> trial.haveCaughtUp(moved));
      trial.sides().stream()
          .flatMap(side -> side.workers().cluster().workers().stream())
          .filter(worker -> killed.contains(worker.id()))
          .forEach(ConnectWorker::kill);
      stopService(trial, Duration.ofSeconds(10));
    }

    @Override
    public void verify(Trial trial) {
      super.verify(trial);
      Wait.require(
          "the other workers to run the Connector objects",
          GENEROUS,
          () ->
              trial.sides().stream()
                  .noneMatch(side -> killed.contains(side.rest().status(side.name()).workerId())));
    }
  }

  /** The workers stay frozen until both sides deliver again, and then their old tasks continue. */
  static final class FrozenWorker extends LostWorker {

    @Override
    public String title() {
      return "The task's worker freezes";
    }

    @Override
    public void strike(Trial trial) {
      addWorkers(trial);
      owners.forEach(ConnectWorker::freeze);
      try {
        Instant frozen = Instant.now();
        trial.callOperators();
        Wait.require("both takeovers", Duration.ofSeconds(150), () -> trial.haveCaughtUp(frozen));
        requireTakeover(trial);
      } finally {
        owners.forEach(ConnectWorker::thaw);
      }
      owners.forEach(ConnectWorker::awaitReady);
    }
  }
}
