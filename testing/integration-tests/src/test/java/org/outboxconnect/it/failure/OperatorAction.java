package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.CONNECTOR;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.Wait;

/** A change to the slot, the publication, the outboxes, the writers or the relay. */
enum OperatorAction implements Fault {
  SLOT_DROPPED("Slot dropped") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      leaveBacklog(scenario);
      pipeline.run(DROP_SLOT);
      operator.awaitProblem("slot_missing");
      return reconnect(pipeline, operator);
    }
  },

  SLOT_RECREATED_BY_HAND("Slot dropped, recreated by hand") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      leaveBacklog(scenario);
      pipeline.run(
          DROP_SLOT,
          "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput'%s)"
              .formatted(pipeline.stack().postgres().major() < 17 ? "" : ", failover => true"));
      scenario.awaitCommits(MEANWHILE);
      operator.requireMarkedRowsDelivered();
      return reconnect(pipeline, operator);
    }
  },

  SLOT_INVALIDATED("Slot invalidated") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      leaveBacklog(scenario);
      pipeline.stack().postgres().set("max_slot_wal_keep_size", "1MB");
      Wait.require(
          "the slot to be invalidated",
          GENEROUS,
          () -> {
            pipeline.run("SELECT pg_switch_wal()", "CHECKPOINT");
            return pipeline.watch("SELECT wal_status FROM pg_replication_slots").contains("lost");
          });
      pipeline.stack().postgres().set("max_slot_wal_keep_size", "-1");
      operator.awaitProblem("slot_invalidated");
      return reconnect(pipeline, operator);
    }
  },

  PUBLICATION_DROPPED("Publication dropped") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      return deliverUntilRepaired(scenario, "DROP PUBLICATION outbox");
    }
  },

  /** Up to PostgreSQL 17, the slot is undecodable afterwards. */
  PUBLICATION_RECREATED("Publication dropped and recreated, with a backlog in the slot") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      leaveBacklog(scenario);
      pipeline.run("DROP PUBLICATION outbox");
      scenario.awaitCommits(MEANWHILE);
      operator.psql("", "admin/2_publication.sql");
      scenario.awaitCommits(MEANWHILE);
      return reconnect(pipeline, operator);
    }
  },

  TABLE_UNPUBLISHED("Table removed from the publication and added back") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      return deliverUntilRepaired(scenario, "ALTER PUBLICATION outbox DROP TABLE outbox");
    }
  },

  /** It is dropped afterwards, so that the other actions have only one outbox to look after. */
  OUTBOX_ADDED("Outbox added") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      String table = "outbox_" + Instant.now().toEpochMilli();
      String setting = "-c outbox.table_name=" + table;
      pipeline.run("SELECT outbox_create('sales', '%s')".formatted(table));
      operator.psql(setting, "admin/1_roles.sql");
      write(scenario, table, OutboxMode.TRANSIENT, OutboxMode.TRANSIENT);
      assertThat(operator.status("problem", table)).contains("does not publish");
      operator.psql(setting, "admin/2_publication.sql", "admin/3_slot.sql");
      write(scenario, table, OutboxMode.values());
      operator.awaitRecovery();
      assertThat(operator.status("relay", table)).isEqualTo("cdc");
      pipeline.run("DROP TABLE " + table);
      return "the events of %s arrived without a connector change".formatted(table);
    }
  },

  MODE_CHANGED("Write mode changed") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      List<OutboxMode> modes = scenario.load().changeModes();
      Instant changed = Instant.now();
      scenario.awaitCommits(MEANWHILE);
      for (OutboxMode mode : modes) {
        Wait.require(
            "a commit in mode " + mode,
            GENEROUS,
            () ->
                !scenario
                    .ledger()
                    .events(each -> each.mode() == mode && each.begin().isAfter(changed))
                    .isEmpty());
      }
      operator.awaitRecovery();
      return "the writers use " + modes;
    }
  },

  /** The steps of {@code docs/operations/switching-relays.md}. */
  RELAY_CHANGED("Relay changed to polling and back") {
    @Override
    String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception {
      pipeline.stopConnector();
      scenario.awaitCommits(MEANWHILE);
      RelayChange.PollingHost polling = new RelayChange.Connector();
      RelayChange.toPolling(pipeline, polling);
      scenario.awaitCommits(MEANWHILE);
      scenario.awaitArrival();
      assertThat(operator.status("relay, problem")).isEqualTo("polling");
      assertThat(pipeline.texts("SELECT slot_name FROM pg_replication_slots")).isEmpty();

      polling.stop(pipeline);
      scenario.awaitCommits(MEANWHILE);
      RelayChange.prepareCdc(pipeline);
      pipeline.rest().resume(CONNECTOR);
      operator.awaitRecovery();
      assertThat(operator.status("relay")).isEqualTo("cdc");
      return "the polling relay delivered without a slot, then CDC again";
    }
  };

  private static final int MEANWHILE = 50;
  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";

  private final String title;

  OperatorAction(String title) {
    this.title = title;
  }

  @Override
  public String title() {
    return title;
  }

  @Override
  public String strike(Scenario scenario) throws Exception {
    scenario.operator().begin();
    return act(scenario, scenario.pipeline(), scenario.operator());
  }

  abstract String act(Scenario scenario, CdcPipeline pipeline, Operator operator) throws Exception;

  /** Cuts the connector off, so that the slot is free and holds undelivered events. */
  private static void leaveBacklog(Scenario scenario) {
    scenario.pipeline().stack().databaseProxy().cut();
    Wait.require(
        "the slot to be free",
        GENEROUS,
        () ->
            scenario.pipeline().texts("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
    scenario.awaitCommits(MEANWHILE);
  }

  private static String reconnect(CdcPipeline pipeline, Operator operator) throws Exception {
    String pending = operator.status("pending_rows");
    assertThat(pending).as("outbox_status.pending_rows").isNotEqualTo("0");
    pipeline.stack().databaseProxy().restore();
    operator.awaitRecovery();
    return "%s waiting events arrived without a command".formatted(pending);
  }

  /** Breaks the publication, and repairs it only after further events have arrived. */
  private static String deliverUntilRepaired(Scenario scenario, String statement) throws Exception {
    Operator operator = scenario.operator();
    scenario.pipeline().run(statement);
    operator.awaitProblem("publication_");
    scenario.awaitCommits(MEANWHILE);
    scenario.awaitArrival();
    String code = operator.status("problem_code");
    operator.psql("", "admin/2_publication.sql");
    operator.awaitRecovery();
    return "events arrived during " + code;
  }

  private static void write(Scenario scenario, String table, OutboxMode... modes)
      throws SQLException {
    for (OutboxMode mode : modes) {
      try (EventWriter writer = scenario.newWriter(mode, table)) {
        for (int event = 0; event < 5; event++) {
          writer.run(Shape.single(0));
        }
      }
    }
  }
}
