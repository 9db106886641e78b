package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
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
    CdcPipeline pipeline = scenario.pipeline();
    Operator operator = scenario.operator();
    PostgresServer server = pipeline.stack().postgres();
    TcpProxy proxy = pipeline.stack().databaseProxy();
    Instant begin = operator.begin();
    Replacement replacement =
        switch (source) {
          case COPY_WITH_SLOT, COPY_WITHOUT_SLOT -> copy(server);
          case STANDBY, STANDBY_WITHOUT_SLOT -> standby(pipeline);
        };
    scenario.awaitCommits(EVENTS);
    long ahead = walEnd(pipeline) + LAG_BYTES;
    padWal(pipeline, ahead);
    operator.awaitConfirmation();
    Wait.require("Connect to store that offset", GENEROUS, () -> storedOffset(pipeline) >= ahead);
    long starts = new WorkerLog(pipeline).count(WorkerLog.TASK_STARTED);

    server.kill();
    if (reconnect != Reconnect.WAL_BEHIND) {
      proxy.cut();
    }
    long offset = storedOffset(pipeline);
    replacement.start();
    assertThat(walEnd(pipeline)).as("the new server's WAL").isLessThan(offset);
    try (EventWriter writer = scenario.newWriter(OutboxMode.TRANSIENT, "outbox")) {
      for (int event = 0; event < EVENTS; event++) {
        writer.run(Shape.single(event % Plan.AGGREGATES));
      }
    }
    assertThat(walEnd(pipeline)).as("the WAL after the events").isLessThan(offset);
    Set<UUID> undone = undone(scenario, begin);
    assertThat(undone).isNotEmpty();

    ConnectorFile connector = ConnectorFile.of(CONNECTOR, pipeline.rest().config(CONNECTOR));
    if (reconnect != Reconnect.WAL_BEHIND) {
      padWal(pipeline, storedOffset(pipeline) + 1);
    }
    if (reconnect != Reconnect.NEW_ADDRESS) {
      proxy.restore();
    }
    if (reconnect == Reconnect.NEW_ADDRESS) {
      pipeline.rest().put(connector.with("database.port", Integer.toString(server.port())));
    }
    String outcome = operator.awaitRecovery(undone);
    assertThat(operator.status("possible_gap")).as("outbox_status.possible_gap").isNotEmpty();
    if (reconnect == Reconnect.NEW_ADDRESS) {
      proxy.restore();
      pipeline.reconfigure(connector);
    } else if (source.hasSlot) {
      assertThat(new WorkerLog(pipeline).count(WorkerLog.TASK_STARTED))
          .as("starts")
          .isEqualTo(starts);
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
  private Replacement standby(CdcPipeline pipeline) throws SQLException {
    PostgresServer server = pipeline.stack().postgres();
    PostgresServer standby = server.startStandby();
    Wait.require(
        "the standby to have the slot",
        GENEROUS,
        () -> {
          pipeline.run("SELECT pg_log_standby_snapshot()"); // lets the slot's restart_lsn advance
          return !pipeline.texts(standby, SYNCED).isEmpty();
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
            .events(each ->
                each.end().isAfter(begin)
                    && each.end().isBefore(known)
                    && !marks.contains(each.mark())));
    return undone;
  }

  /** Other traffic of the database. */
  private static void padWal(CdcPipeline pipeline, long lsn) throws SQLException {
    long rows = Math.max(0, lsn - walEnd(pipeline)) / 1_000 + 1;
    pipeline.run(
        "CREATE TABLE padding AS SELECT repeat('x', 1000) FROM generate_series(1, %d)"
            .formatted(rows),
        "DROP TABLE padding");
    assertThat(walEnd(pipeline)).isGreaterThanOrEqualTo(lsn);
  }

  private static long walEnd(CdcPipeline pipeline) throws SQLException {
    return Long.parseLong(pipeline.texts("SELECT pg_current_wal_insert_lsn() - '0/0'").get(0));
  }

  private static long storedOffset(CdcPipeline pipeline) {
    return pipeline.rest().offsets(CONNECTOR).at("/offsets/0/offset/lsn_commit").asLong();
  }
}
