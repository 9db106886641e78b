package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcRoad.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcRoad.GENEROUS;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcRoad;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/**
 * The database is replaced with an older state of itself, so the connector's stored offset belongs
 * to another WAL history. Then 25 events are written besides the usual load, and all must arrive.
 */
record Rewind(Source source, Reconnect reconnect) implements Fault {

  private static final int EVENTS = 25;
  private static final long LAG_BYTES = 4 << 20;
  private static final String SYNCED =
      "SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary";

  enum Source {
    COPY_WITH_SLOT("Restore with the slot", true),
    COPY_WITHOUT_SLOT("Restore without the slot", false),
    STANDBY("Lagging promotion", true),
    /** What point-in-time recovery leaves: a base backup, replayed WAL, and a new timeline. */
    STANDBY_WITHOUT_SLOT("Lagging promotion without the slot", false);

    private final String title;
    private final boolean hasSlot;

    Source(String title, boolean hasSlot) {
      this.title = title;
      this.hasSlot = hasSlot;
    }
  }

  /** How the connector meets the new server. At the same address, the task keeps running. */
  enum Reconnect {
    WAL_BEHIND("same address, WAL behind the offset"),
    WAL_AHEAD("same address, WAL past the offset"),
    NEW_ADDRESS("new address, WAL past the offset");

    private final String title;

    Reconnect(String title) {
      this.title = title;
    }
  }

  static List<Fault> all() {
    List<Fault> all = new ArrayList<>();
    for (Source source : Source.values()) {
      for (Reconnect reconnect : Reconnect.values()) {
        all.add(new Rewind(source, reconnect));
      }
    }
    return all;
  }

  @Override
  public String title() {
    return source.title + ", " + reconnect.title;
  }

  @Override
  public String strike(Scenario scenario) throws Exception {
    CdcRoad road = scenario.road();
    Operator operator = scenario.operator();
    PostgresServer server = road.stack().postgres();
    TcpProxy proxy = road.stack().databaseProxy();
    Instant begin = operator.begin();
    Replacement replacement =
        switch (source) {
          case COPY_WITH_SLOT, COPY_WITHOUT_SLOT -> copy(server);
          case STANDBY, STANDBY_WITHOUT_SLOT -> standby(road);
        };
    scenario.awaitCommits(EVENTS);
    padWal(road, walEnd(road) + LAG_BYTES);
    operator.awaitConfirmation();
    long starts = new WorkerLog(road).count(WorkerLog.TASK_STARTED);

    server.kill();
    if (reconnect != Reconnect.WAL_BEHIND) {
      proxy.cut();
    }
    long offset = storedOffset(road);
    replacement.start();
    assertThat(walEnd(road)).as("the new server's WAL").isLessThan(offset);
    try (EventWriter writer = scenario.newWriter(OutboxMode.TRANSIENT, "outbox")) {
      for (int event = 0; event < EVENTS; event++) {
        writer.run(Shape.single(event % Plan.AGGREGATES));
      }
    }
    assertThat(walEnd(road)).as("the WAL after the events").isLessThan(offset);
    Set<UUID> undone = undone(scenario, begin);
    assertThat(undone).isNotEmpty();

    ConnectorFile connector = ConnectorFile.of(CONNECTOR, road.rest().config(CONNECTOR));
    if (reconnect != Reconnect.WAL_BEHIND) {
      padWal(road, storedOffset(road) + 1);
    }
    if (reconnect != Reconnect.NEW_ADDRESS) {
      proxy.restore();
    }
    if (!source.hasSlot) {
      operator.awaitProblem("does not exist");
      operator.repairSlot();
    }
    if (reconnect == Reconnect.NEW_ADDRESS) { // validation needs the slot
      road.rest().put(connector.with("database.port", Integer.toString(server.port())));
    }
    String outcome = operator.recover(undone, Excuse.Reason.COMMIT_UNDONE);
    assertThat(operator.status("possible_gap")).as("outbox_status.possible_gap").isNotEmpty();
    if (reconnect == Reconnect.NEW_ADDRESS) {
      proxy.restore();
      road.reconfigure(connector);
    } else if (source.hasSlot) {
      assertThat(new WorkerLog(road).count(WorkerLog.TASK_STARTED)).as("starts").isEqualTo(starts);
    }
    return "%d new events arrived; %s".formatted(EVENTS, outcome);
  }

  private interface Replacement {
    void start() throws SQLException;
  }

  /** The copy has the system identifier and the timeline of the original. */
  private Replacement copy(PostgresServer server) {
    server.kill();
    Path copy = server.copyFiles(source.hasSlot);
    server.start();
    return () -> {
      server.restoreFiles(copy);
      server.start();
    };
  }

  /** An asynchronous standby, which receives nothing from now on. */
  private Replacement standby(CdcRoad road) throws SQLException {
    PostgresServer server = road.stack().postgres();
    PostgresServer standby = server.startStandby();
    Wait.require(
        "the standby to have the slot",
        GENEROUS,
        () -> {
          road.run("SELECT pg_log_standby_snapshot()"); // lets the slot's restart_lsn advance
          return !road.texts(standby, SYNCED).isEmpty();
        });
    standby.kill();
    return () -> {
      server.restoreFiles(standby.copyFiles(source.hasSlot));
      server.start();
      server.promote();
    };
  }

  /** Commits since the action began whose marks the new server lacks. */
  private static Set<UUID> undone(Scenario scenario, Instant begin) throws Exception {
    scenario.load().awaitOpenTransactions();
    Instant known = Instant.now();
    Set<UUID> marks = scenario.operator().ids("SELECT mark FROM transactions");
    Set<UUID> undone = new HashSet<>(scenario.ledger().reopenFailedCommits(begin));
    undone.addAll(
        scenario
            .ledger()
            .events(
                each ->
                    each.end().isAfter(begin)
                        && each.end().isBefore(known)
                        && !marks.contains(each.mark())));
    return undone;
  }

  /** Other traffic of the database. */
  private static void padWal(CdcRoad road, long lsn) throws SQLException {
    long rows = Math.max(0, lsn - walEnd(road)) / 1_000 + 1;
    road.run(
        "CREATE TABLE padding AS SELECT repeat('x', 1000) FROM generate_series(1, %d)"
            .formatted(rows),
        "DROP TABLE padding");
    assertThat(walEnd(road)).isGreaterThanOrEqualTo(lsn);
  }

  private static long walEnd(CdcRoad road) throws SQLException {
    return Long.parseLong(road.texts("SELECT pg_current_wal_insert_lsn() - '0/0'").get(0));
  }

  private static long storedOffset(CdcRoad road) {
    return road.rest().offsets(CONNECTOR).at("/offsets/0/offset/lsn_commit").asLong();
  }
}
