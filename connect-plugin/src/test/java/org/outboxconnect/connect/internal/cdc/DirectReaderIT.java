package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.Failures;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.reader.DirectStream;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.Wait;

/** Repeats the tests of the task with the direct reader, and adds what only that can get wrong. */
@Tag("extended")
class DirectReaderIT {

  @BeforeAll
  static void chooseReader() {
    CdcDatabase.reader = "direct";
  }

  @AfterAll
  static void restoreReader() {
    CdcDatabase.reader = "debezium";
  }

  @Nested
  class CapturedEvents extends CapturedEventsIT {}

  @Nested
  class TableRows extends TableRowsIT {}

  @Nested
  class PendingRows extends PendingRowsIT {}

  @Nested
  class Resume extends ResumeIT {}

  /** The soak tier has the failures that the checks find without the reader. */
  @Nested
  @SuppressWarnings("JUnitMethodInvoked") // An override only moves a test to another tier.
  class TaskFailures extends TaskFailuresIT {
    @Test
    @Tag("soak")
    @Override
    void should_restart_only_a_stalled_task_when_the_watch_has_an_outdated_password()
        throws Exception {
      super.should_restart_only_a_stalled_task_when_the_watch_has_an_outdated_password();
    }

    @Test
    @Tag("soak")
    @Override
    void should_replace_an_invalidated_slot() throws Exception {
      super.should_replace_an_invalidated_slot();
    }

    @Test
    @Tag("soak")
    @Override
    void should_fail_without_replication_under_exactly_once_until_it_is_granted() throws Exception {
      super.should_fail_without_replication_under_exactly_once_until_it_is_granted();
    }
  }

  @Test
  void should_refuse_to_put_a_column_into_records_that_debezium_would_convert() throws Exception {
    try (CdcDatabase database = new CdcDatabase(14)) {
      database.run("ALTER TABLE outbox ADD amount numeric");
      database.write("outbox_write", 1, 1);
      try (DrivenCdcTask task =
          new DrivenCdcTask(
              database.settings(
                  "transforms.outbox.table.fields.additional.placement", "amount:header"))) {
        assertThatThrownBy(() -> task.await(1))
            .hasMessageContainingAll("[amount]", "remove the column from this key");
      }
    }
  }

  @Test
  void should_stay_connected_while_nobody_polls() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        DrivenCdcTask task =
            new DrivenCdcTask(database.settings("driver.options", "-c wal_sender_timeout=1s"))) {
      task.await(0);
      String later = database.texts("SELECT now() + '2s'").get(0);
      Wait.require(
          "a later status",
          DrivenCdcTask.TIMEOUT,
          () ->
              database.has(
                  "SELECT 1 FROM pg_stat_replication WHERE now() > '%s'".formatted(later)));
      database.write("outbox_write", 1, 1);

      assertThat(task.await(1)).containsExactly(1);
      assertThat(task.count("sessions-opened-total")).isOne();
    }
  }

  @Test
  void should_give_up_a_connection_that_goes_silent_within_a_message() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        TcpProxy proxy = TcpProxy.to(database.server().host(), database.server().port())) {
      database.run(
          "SELECT outbox_write('order', 'a', 'Placed', to_jsonb(repeat('x', 899000))) FROM generate_series(1, 60)");
      CdcConfig config =
          new CdcConfig(
              database.settings(
                  "database.port", "" + proxy.port(), "status.update.interval.ms", "100"));
      try (CdcStore store = new PostgresCdcStore(new CdcConfig(database.settings()), null);
          ChangeStream stream =
              DirectStream.start(config, store.catalog(), new Position.Origin("", "", 0))) {
        Wait.require(
            "full buffers",
            DrivenCdcTask.TIMEOUT,
            () ->
                database.has(
                    "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'WalSenderWriteData'"));
        proxy.stall();

        assertThatThrownBy(
                () -> {
                  for (long polls = 0; polls < 1_000; polls++) {
                    stream.poll();
                  }
                })
            .matches(Failures::isTransient);
      }
    }
  }
}
