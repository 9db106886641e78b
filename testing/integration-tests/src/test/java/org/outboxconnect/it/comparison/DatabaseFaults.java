package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Instant;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The situations in which PostgreSQL fails. */
final class DatabaseFaults {

  private DatabaseFaults() {}

  static final class DatabaseRestart implements Situation {

    @Override
    public String title() {
      return "PostgreSQL restarts";
    }

    @Override
    public void strike(Trial trial) {
      PostgresServer server = trial.servers().postgres();
      long before = server.pid();
      server.stop();
      server.start();
      assertThat(server.pid()).isNotEqualTo(before);
    }
  }

  static final class LostSlot implements Situation {

    @Override
    public String title() {
      return "The replication slot is dropped";
    }

    @Override
    public void strike(Trial trial) throws SQLException {
      // Writers begin to store safety copies at the connector's first heartbeat.
      trial.database().await("EXISTS (SELECT FROM outbox_copies)");
      Instant copying = Instant.now();
      Wait.require("the events without a copy", GENEROUS, () -> trial.haveCaughtUp(copying));
      trial.database().dropSlots();
      assertThat(trial.database().texts("SELECT slot_name FROM pg_replication_slots")).isEmpty();
    }

    @Override
    public Runbook ourRunbook(Trial trial) {
      Side side = trial.ours();
      String recover =
          "recover --connect %s --connector %s".formatted(side.workers().restUrl(), side.name());
      return new Runbook(
          () -> trial.database().holds("problem_code = 'slot_missing' FROM outbox_status"),
          () -> side.operator().command("recover", () -> trial.database().outboxctl(recover)));
    }

    /** The stored offset lies before any new slot, so the task fails until it is deleted. */
    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Side side = trial.debezium();
      ConnectRest rest = side.rest();
      Operator operator = side.operator();
      return new Runbook(
          side::hasFailed,
          () -> {
            operator.command("stop the connector", () -> rest.stop(side.name()));
            Wait.require("the stop", GENEROUS, () -> rest.status(side.name()).tasks().isEmpty());
            operator.command("delete its offsets", () -> rest.deleteOffsets(side.name()));
            operator.command("resume it", () -> rest.resume(side.name()));
          });
    }
  }
}
