package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** The ways in which the slots of a pipeline stop supplying the events that wait in them. */
enum SlotFault {
  DROP {
    @Override
    void cause(CdcPipeline pipeline) throws SQLException {
      forEachSlot(pipeline, "pg_drop_replication_slot(slot_name)");
    }
  },
  ADVANCE {
    @Override
    void cause(CdcPipeline pipeline) throws SQLException {
      forEachSlot(pipeline, "pg_replication_slot_advance(slot_name, pg_current_wal_flush_lsn())");
    }
  },
  INVALIDATE {
    @Override
    void cause(CdcPipeline pipeline) throws SQLException {
      pipeline.stack().postgres().set("max_slot_wal_keep_size", "0");
      Wait.require(
          "an invalidated slot",
          GENEROUS,
          () -> {
            pipeline.run("SELECT pg_switch_wal()", "CHECKPOINT");
            return !pipeline.texts(SLOTS + " AND wal_status = 'lost'").isEmpty();
          });
      pipeline.stack().postgres().set("max_slot_wal_keep_size", "-1");
    }
  },
  /** A standby without the slots takes over at the same address, while events wait in them. */
  FAIL_OVER {
    @Override
    void cause(CdcPipeline pipeline) throws SQLException {
      PostgresServer standby = pipeline.stack().postgres().startStandby();
      List<String> connectors = pipeline.texts(SLOTS);
      connectors.forEach(pipeline::stopTasks);
      awaitFurtherEvents(pipeline);
      failOver(pipeline, standby);
      connectors.forEach(pipeline.rest()::resume);
    }
  };

  static final String SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical'";

  /** Returns when the fault has happened. */
  abstract void cause(CdcPipeline pipeline) throws SQLException;

  /** Lets a standby take over at the primary's address, with all commits and without the slots. */
  static void failOver(CdcPipeline pipeline, PostgresServer standby) throws SQLException {
    PostgresServer primary = pipeline.stack().postgres();
    primary.stop();
    standby.stop();
    Path files = standby.copyFiles(false);
    primary.restoreFiles(files);
    primary.start();
    primary.promote();
    assertThat(pipeline.texts(SLOTS)).isEmpty();
  }

  /**
   * Disconnects each slot's reader, and applies a function to the slot while an event waits in it.
   */
  private static void forEachSlot(CdcPipeline pipeline, String call) throws SQLException {
    for (String slot : pipeline.texts(SLOTS)) {
      String from = " FROM pg_replication_slots WHERE slot_name = '%s'".formatted(slot);
      Wait.require(
          call,
          GENEROUS,
          () -> {
            pipeline.run("SELECT pg_terminate_backend(active_pid, 5000)" + from);
            awaitFurtherEvents(pipeline);
            return !pipeline.texts("SELECT " + call + from + " AND NOT active").isEmpty();
          });
    }
  }

  /** Waits until the writers have inserted further events, whether or not those are delivered. */
  static void awaitFurtherEvents(CdcPipeline pipeline) throws SQLException {
    String last = CountingWriters.LAST_POSITION;
    pipeline.awaitRow(
        "SELECT 1 WHERE %s > %s + 10".formatted(last, pipeline.texts("SELECT " + last).get(0)));
  }
}
