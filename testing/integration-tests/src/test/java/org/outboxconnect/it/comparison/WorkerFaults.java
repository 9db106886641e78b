package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.process.Wait;

/** The situations in which the worker with the task is lost, while a second one is in the group. */
final class WorkerFaults {

  private WorkerFaults() {}

  private abstract static class LostWorker implements Situation {

    final List<ConnectWorker> owners = new ArrayList<>();

    void addWorkers(Trial trial) {
      for (Side side : trial.sides()) {
        side.workers().addWorker();
      }
      Instant joined = Instant.now();
      Wait.require("new events", GENEROUS, () -> trial.haveCaughtUp(joined));
      trial.sides().forEach(side -> owners.add(owner(side)));
    }

    static ConnectWorker owner(Side side) {
      return side.workers().cluster().ownerOfTask(side.name());
    }

    void requireTakeover(Trial trial) {
      assertThat(trial.sides()).map(LostWorker::owner).doesNotContainAnyElementsOf(owners);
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
