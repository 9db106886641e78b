package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.Manual;
import org.outboxconnect.testing.RequiredTool;

/** A slot that is lost, dropped to free its WAL, or dropped for good. */
@Tag("extended")
@PostgresVersions
class LostSlotIT extends DatabasePerTest {

  private static final String PROBLEM = "SELECT problem_code FROM outbox_status";
  private static final String GAP = "SELECT possible_gap FROM outbox_status";
  private static final String FAULT = "SELECT outbox_cdc_slot_fault('outbox', 'outbox')";
  private static final String SPILL = "SELECT outbox_spill_obstacle('outbox')";
  private static final String GIVE_UP = "SELECT * FROM outbox_give_up_slots('outbox')";

  @BeforeEach
  void writeAnEvent() throws SQLException {
    SchemaScripts.ADMIN.apply(database.admin());
    CdcRelay.register(database.admin());
    Event.numbered(database.admin(), "outbox_write", 1);
  }

  @Test
  void should_let_the_connector_recreate_a_slot_unless_it_was_dropped_for_good()
      throws SQLException {
    assertThat(database.texts(GIVE_UP)).containsExactly("outbox");
    database.dropSlot();
    assertThat(database.texts(GIVE_UP)).isEmpty();
    CdcRelay.register(database.admin());
    Event.numbered(database.admin(), "outbox_write", 2);

    assertThat(database.texts(PROBLEM)).containsExactly("slot_dropped");
    assertThat(database.texts(FAULT)).containsExactly("null");
    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2");

    SchemaScripts.ADMIN.apply(database.admin());
    assertThat(database.texts(PROBLEM)).containsExactly("null");
    database.dropSlot();
    assertThat(database.texts(FAULT)).containsExactly("slot_missing");
  }

  @Test
  @RequiredTool("psql")
  void should_drop_the_slot_and_bring_it_back_with_the_commands_of_the_manual() throws Exception {
    Shell shell = new Shell(database.server(), database.name());

    shell.bash(Manual.only("docs/operations/slot-recovery.md", "drop-slot"));
    assertThat(database.texts("SELECT 1 FROM pg_replication_slots")).isEmpty();
    assertThat(database.texts(PROBLEM)).containsExactly("slot_dropped");

    shell.bash(Manual.only("docs/operations/slot-recovery.md", "create-slot"));
    assertThat(database.texts(PROBLEM)).containsExactly("null");
    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1");
  }

  @Test
  void should_replace_an_invalidated_slot_and_lose_no_event() throws SQLException {
    LostSlot.lose(database);
    Event.numbered(database.admin(), "outbox_write", 2);
    assertThat(database.texts(FAULT)).containsExactly("slot_invalidated");

    assertDeliveredAfterRepair();
  }

  @Test
  void should_replace_an_undecodable_slot_and_lose_no_event() throws SQLException {
    database.run("DROP PUBLICATION outbox");
    Event.numbered(database.admin(), "outbox_write", 2);
    database.run(
        SchemaScripts.ADMIN.scripts().get(1).text(), "SELECT outbox_cdc_undecodable('outbox')");
    assertThat(database.texts(FAULT)).containsExactly("slot_undecodable");

    assertDeliveredAfterRepair();
  }

  private static void assertDeliveredAfterRepair() throws SQLException {
    SchemaScripts.ADMIN.apply(database.admin());
    CdcRelay.register(database.admin());
    Event.numbered(database.admin(), "outbox_write", 3);

    assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2", "3");
    assertThat(CdcRelay.deliver(database.admin())).as("in the new slot").containsExactly("3");
    assertThat(database.texts("SELECT problem, possible_gap, pending_rows FROM outbox_status"))
        .containsExactly("null|null|0");
  }

  @Test
  void should_spill_and_report_no_gap_beside_a_role_that_deletes_its_own_rows()
      throws SQLException {
    database.run("CREATE ROLE direct LOGIN IN ROLE outbox_owner");
    try (Connection direct = database.connectAs("direct")) {
      Sql.run(
          direct,
          "SELECT outbox_append('Order', '42', 'Placed', '2'); DELETE FROM outbox WHERE payload = '2'");
      assertThat(database.texts(SPILL)).containsExactly("null");
      database.dropSlot();
      SchemaScripts.ADMIN.apply(database.admin());
      CdcRelay.register(database.admin());

      assertThat(CdcRelay.deliverFromTable(database.admin())).containsExactly("1", "2");
      assertThat(database.texts(GAP)).containsExactly("null");
    } finally {
      database.run("DROP ROLE direct");
    }
  }

  @Test
  void should_report_a_gap_after_a_promotion_until_it_is_cleared() throws SQLException {
    database.run("UPDATE outbox_slots SET relay_cluster = relay_cluster || '7'");
    CdcRelay.register(database.admin());
    assertThat(database.texts(GAP).get(0)).contains("promoted");

    database.run("SELECT outbox_clear_gap()");
    CdcRelay.register(database.admin());

    assertThat(database.texts(GAP)).containsExactly("null");
  }

  @Test
  void should_refuse_to_spill_a_slot_that_the_connector_does_not_serve() throws SQLException {
    database.run("SELECT pg_create_logical_replication_slot('second', 'pgoutput')");
    try (Connection relay = database.connectAs("outbox_relay")) {
      assertThat(Sql.texts(relay, SPILL)).containsExactly("null");
      assertThat(Sql.texts(relay, "SELECT outbox_spill_obstacle('second')")).doesNotContain("null");

      Sql.run(relay, "SELECT outbox_note_spill_check('outbox')");
      assertThat(
              Sql.texts(
                  relay, "SELECT slot_name FROM outbox_slots WHERE spill_checked_at IS NOT NULL"))
          .containsExactly("outbox");

      database.run("SELECT outbox_set_relay('unknown')");
      assertThat(Sql.texts(relay, SPILL)).doesNotContain("null");
    }
  }
}
