package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The situations in which PostgreSQL, or the way to it, fails. */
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

  /** Every later statement on the table queues behind the lock that VACUUM FULL waits for. */
  static final class LockedTable implements Situation {

    private static final String VACUUM_WAITS =
        """
        true FROM pg_locks WHERE relation = 'outbox_heartbeat'::regclass
          AND mode = 'AccessExclusiveLock' AND NOT granted
        """;

    @Override
    public String title() {
      return "`VACUUM FULL outbox_heartbeat` waits 45 s behind a long reader";
    }

    @Override
    public void strike(Trial trial) throws Exception {
      Database database = trial.database();
      FutureTask<Boolean> vacuum = new FutureTask<>(() -> vacuum(database));
      try (Connection reader = database.superuser();
          Statement statement = reader.createStatement()) {
        reader.setAutoCommit(false);
        statement.execute("SELECT FROM outbox_heartbeat");
        new Thread(vacuum, "vacuum").start();
        database.await(VACUUM_WAITS);
        assertThat(Wait.until(Duration.ofSeconds(45), vacuum::isDone)).isFalse();
      }
      var _ = vacuum.get();
    }

    private static boolean vacuum(Database database) throws SQLException {
      try (Connection connection = database.superuser();
          Statement statement = connection.createStatement()) {
        return statement.execute("VACUUM FULL outbox_heartbeat");
      }
    }
  }

  /**
   * The fault lasts until PostgreSQL has ended the old walsenders, which keep the slots until then.
   */
  static final class SilentGateway implements Situation {

    private final List<TcpProxy> gateways = new ArrayList<>();

    @Override
    public String title() {
      return "A gateway silently drops the connector's database connections, and passes new ones";
    }

    @Override
    public void prepare(Trial trial) {
      PostgresServer server = trial.servers().postgres();
      for (Side side : trial.sides()) {
        TcpProxy gateway = trial.own(TcpProxy.to(server.host(), server.port()));
        gateways.add(gateway);
        side.configure("database.port", Integer.toString(gateway.port()));
      }
    }

    @Override
    public void strike(Trial trial) throws SQLException {
      Database database = trial.database();
      List<String> senders = database.texts("SELECT active_pid FROM pg_replication_slots");
      for (TcpProxy gateway : gateways) {
        assertThat(gateway.dropSilently()).isPositive();
      }
      Instant dropped = Instant.now();
      trial.callOperators();
      trial.letFaultLast(Duration.ofSeconds(5));
      for (Side side : trial.sides()) {
        assertThat(trial.deliveredSince(side, dropped)).isEmpty();
      }
      database.await(
          "count(*) = 0 FROM pg_stat_replication WHERE pid IN (%s)"
              .formatted(String.join(", ", senders)));
    }

    /** The task stays RUNNING, so the operator goes by the inactive slot. */
    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Side side = trial.debezium();
      String inactive =
          "NOT active FROM pg_replication_slots WHERE slot_name = '%s'".formatted(side.slot());
      return new Runbook(() -> trial.database().holds(inactive), Runbook.restartTask(side));
    }
  }
}
