package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The situations in which a slot is gone, or a publication omits the events. */
final class SlotFaults {

  private static final String SLOTS = "SELECT slot_name FROM pg_replication_slots";

  private SlotFaults() {}

  /** A situation after which both slots are missing. Our side gets no command. */
  interface MissingSlots extends Situation {

    /** The stored offset does not fit a new slot, so the task fails until it is deleted. */
    @Override
    default Runbook debeziumRunbook(Trial trial) {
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

  static final class LostSlot implements MissingSlots {

    @Override
    public String title() {
      return "The replication slot is dropped";
    }

    @Override
    public void strike(Trial trial) throws SQLException {
      trial.database().dropSlots();
      assertThat(trial.database().texts(SLOTS)).isEmpty();
    }
  }

  /** The standby has every commit, so the failover undoes none. It takes the primary's address. */
  static final class Failover implements MissingSlots {

    @Override
    public String title() {
      return "PostgreSQL fails over to a standby without a synchronized slot";
    }

    @Override
    public void strike(Trial trial) throws Exception {
      PostgresServer server = trial.servers().postgres();
      Database database = trial.database();
      try (PostgresServer standby = server.startStandby()) {
        trial
            .service()
            .pauseDuring(() -> {
              String end = database.texts("SELECT pg_current_wal_flush_lsn()").get(0);
              Wait.require("the standby", GENEROUS, () -> hasReplayed(standby, end));
              server.kill();
            });
        standby.stop();
        server.restoreFiles(standby.copyFiles(false));
      }
      server.start();
      assertThat(database.holds("pg_is_in_recovery()")).isTrue();
      assertThat(database.texts(SLOTS)).isEmpty();
      server.promote();
    }

    private static boolean hasReplayed(PostgresServer standby, String lsn) throws SQLException {
      try (Connection connection = standby.connect();
          Statement statement = connection.createStatement();
          ResultSet row =
              statement.executeQuery("SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(lsn))) {
        return row.next() && row.getBoolean(1);
      }
    }
  }

  /**
   * Both sides have delivered the commits that the restore undoes, so only the events after the
   * restore are at stake. The stored offsets then lie beyond the end of the WAL.
   */
  static final class Restore implements MissingSlots {

    private Path backup;

    @Override
    public String title() {
      return "PostgreSQL is restored from a backup, which has no slots";
    }

    @Override
    public void prepare(Trial trial) {
      PostgresServer server = trial.servers().postgres();
      server.stop();
      backup = server.copyFiles(false);
      server.start();
    }

    @Override
    public void strike(Trial trial) throws Exception {
      PostgresServer server = trial.servers().postgres();
      Service service = trial.service();
      trial.database().execute("CREATE TABLE after_the_backup ()");
      trial.letFaultLast(Duration.ofSeconds(5));
      service.pauseDuring(() -> {
        Wait.require("all events", GENEROUS, () -> trial.haveDelivered(service.commits()));
        server.kill();
      });
      server.restoreFiles(backup);
      server.start();
      assertThat(trial.database().holds("to_regclass('after_the_backup') IS NULL")).isTrue();
    }
  }

  /** Neither connector may change its publication, so each operator has to repair it. */
  static final class ChangedPublication implements Situation {

    private static final String OMITS =
        "NOT EXISTS (SELECT FROM pg_publication_tables WHERE tablename = '%s')";

    @Override
    public String title() {
      return "The outbox table is removed from its publication";
    }

    @Override
    public void strike(Trial trial) throws SQLException {
      Database database = trial.database();
      database.execute(
          "ALTER PUBLICATION outbox DROP TABLE outbox; ALTER PUBLICATION debezium DROP TABLE outboxevent");
      assertThat(database.holds(OMITS.formatted("outbox"))).isTrue();
      assertThat(database.holds(OMITS.formatted("outboxevent"))).isTrue();
    }

    @Override
    public Runbook ourRunbook(Trial trial) {
      Side side = trial.ours();
      String recover =
          "recover --connect %s --connector %s".formatted(side.workers().restUrl(), side.name());
      return new Runbook(
          () -> trial.database().holds("problem_code LIKE 'publication%' FROM outbox_status"),
          () -> side.operator().command("recover", () -> trial.database().outboxctl(recover)));
    }

    /**
     * The task stays RUNNING and reports nothing. This operator is lucky, and checks the catalog.
     */
    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Database database = trial.database();
      Action repair = () -> database.execute("ALTER PUBLICATION debezium ADD TABLE outboxevent");
      return new Runbook(
          () -> database.holds(OMITS.formatted("outboxevent")),
          () -> trial.debezium().operator().command("add the table", repair));
    }
  }
}
