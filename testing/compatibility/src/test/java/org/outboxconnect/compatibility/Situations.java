package org.outboxconnect.compatibility;

import static org.awaitility.Awaitility.await;
import static org.outboxconnect.compatibility.Situation.cdc;
import static org.outboxconnect.compatibility.Situation.oneTable;
import static org.outboxconnect.compatibility.Situation.sqlite;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.rules.Condition;

/** The situations of {@link DiagnosisAgreementIT}. Times are backdated, so that nothing waits. */
final class Situations {

  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('outbox')";
  private static final String WRITE = "SELECT outbox_write('order', '1', 'Placed', '{}')";

  private Situations() {}

  static Stream<Situation> all() {
    return Stream.of(healthy(), events(), slots(), servers(), connectors(), polling())
        .flatMap(List::stream);
  }

  /** The situations that need no release, and no trend. */
  static Stream<Situation> quick() {
    return Stream.of(healthy(), events(), connectors(), servers().subList(0, 1), mixed())
        .flatMap(List::stream);
  }

  /** The situations with several parts. */
  private static List<Situation> mixed() {
    Situation.Step stopSecond = scene -> scene.connect.setStates("second", "STOPPED", "UNASSIGNED");
    return List.of(
        oneTable("slot missing, beside an inbox")
            .after(Scene::installInbox)
            .after(Scene::disconnectFromSlot)
            .after(DROP_SLOT)
            .is(Condition.SLOT_MISSING),
        oneTable("slot missing, beside an inbox and another program's slot")
            .after(Scene::installInbox)
            .after(Scene::disconnectFromSlot)
            .after(DROP_SLOT, "SELECT pg_create_logical_replication_slot('reports', 'pgoutput')")
            .after(Scene::hideConnect)
            .is(Condition.STATUS_UNKNOWN),
        oneTable("a second connector reads the first one's publication")
            .after(scene -> scene.addOneTable("outbox"))
            .after(scene -> scene.connectToSlot("second"))
            .is(Condition.CONNECTOR_SKIPS_OUTBOX)
            .showing("status.outboxes[public.invoices]"),
        cdc("beside a one-table setup whose connector is stopped")
            .after(scene -> scene.addOneTable("billing"))
            .after(stopSecond)
            .is(Condition.CONNECTOR_STOPPED)
            .showing("status.outboxes[public.invoices]"),
        cdc("beside a one-table setup whose connector is stopped, without Connect")
            .after(scene -> scene.addOneTable("billing"))
            .after(Scene::hideConnect)
            .is(Condition.STATUS_UNKNOWN));
  }

  private static List<Situation> healthy() {
    return List.of(
        cdc("healthy")
            .showing(
                "metric outbox_alert_deliveries_total{webhook=\"chat\"}",
                "metric outbox_alert_delivery_failures_total{webhook=\"chat\"}"),
        sqlite("healthy"),
        oneTable("healthy"));
  }

  private static List<Situation> events() {
    return List.of(
        cdc("relay behind").after(behind("10 minutes")).is(Condition.OLDEST_UNPUBLISHED_TOO_OLD),
        cdc("publish error ten seconds ago")
            .after(
                "UPDATE outbox_registry SET publish_errors = 1, publish_error = 'TimeoutException', publish_error_at = now() - interval '10 seconds'")
            .is(Condition.PUBLISH_ERRORS),
        cdc("parked event")
            .after(
                """
                INSERT INTO outbox_held SELECT * FROM jsonb_populate_record(NULL::outbox_held, jsonb_build_object(
                  'slot_name', 'outbox', 'outbox_table', 'outbox', 'event_id', gen_random_uuid(), 'row_position', 1, 'aggregate_hash', 1,
                  'committed_at', now(), 'first_at', now(), 'last_at', now(), 'topic', 'order.events', 'state', 'parked',
                  'reason', 'RecordTooLargeException', 'attempts', 1, 'is_refused', false, 'holds_topic', false)
                  || '{"place": 1, "is_first": true, "bytes": 0, "column_names": [], "column_types": [], "column_texts": []}')
                """)
            .is(Condition.EVENTS_PARKED),
        cdc("quarantined events")
            .after("UPDATE outbox_registry SET quarantined_events = 2")
            .is(Condition.EVENTS_QUARANTINED),
        cdc("dead letter")
            .after(
                """
                INSERT INTO inbox_parked (consumer, topic, partition, record_offset, reason, attempts)
                VALUES ('billing', 'order.events', 0, 0, 'failed', 3)
                """)
            .is(Condition.DEAD_LETTERS),
        cdc("possible gap")
            .after("SELECT outbox_note_gap('outbox', 'the database was restored')")
            .is(Condition.POSSIBLE_GAP));
  }

  private static List<Situation> slots() {
    return List.of(
        cdc("slot missing")
            .after(Scene::disconnectFromSlot)
            .after(DROP_SLOT)
            .is(Condition.SLOT_MISSING)
            .showing("check=WARNING"),
        cdc("slot lost")
            .after(Situations::invalidateSlot)
            .is(Condition.SLOT_LOST)
            .showing("check=WARNING"),
        cdc("slot inactive for ten minutes")
            .after(Scene::disconnectFromSlot)
            .after(behind("10 minutes"))
            .is(Condition.NO_CONSUMER),
        cdc("publication without inserts")
            .after("ALTER PUBLICATION outbox SET (publish = 'update')")
            .is(Condition.PUBLICATION_WRONG)
            .showing("check=WARNING"),
        cdc("publication without the heartbeat table")
            .after("ALTER PUBLICATION outbox DROP TABLE outbox_heartbeat")
            .is(Condition.NEEDS_REPAIR),
        oneTable("slot inactive")
            .after(Scene::disconnectFromSlot)
            .withThresholds("inactive-warning: 1s")
            .is(Condition.NO_CONSUMER),
        oneTable("slot missing")
            .after(Scene::disconnectFromSlot)
            .after(DROP_SLOT)
            .is(Condition.SLOT_MISSING)
            .showing("check=CRITICAL"));
  }

  private static List<Situation> servers() {
    return List.of(
        cdc("only synchronous standby down")
            .after(scene -> scene.set("synchronous_standby_names", "replica"))
            .is(Condition.STANDBY_BLOCKS_COMMITS)
            .showing("check=CRITICAL"),
        cdc("standby that holds the slot back")
            .after("SELECT pg_create_physical_replication_slot('replica', true)")
            .after(scene -> scene.set("synchronized_standby_slots", "replica"))
            .after(WRITE)
            .withThresholds("confirm-flat: 2s, waiting-warning: 1m")
            .is(Condition.LAGGING)
            .withRule("standby-blocks-slot"),
        cdc("long transaction near the slot's limit")
            .after(Situations::pinWal)
            .repeating(Scene::beat)
            .withThresholds("confirm-flat: 2s, waiting-warning: 1m, transaction-warning: 2s")
            .is(Condition.TRANSACTION_PINNED));
  }

  private static List<Situation> connectors() {
    return List.of(
        cdc("connector paused")
            .after(scene -> scene.connect.setStates("PAUSED", "PAUSED"))
            .is(Condition.CONNECTOR_STOPPED),
        cdc("connector unassigned")
            .after(scene -> scene.connect.setStates("UNASSIGNED", "UNASSIGNED"))
            .after(Scene::disconnectFromSlot)
            .is(Condition.CONNECTOR_STOPPED)
            .showing("check=WARNING"),
        cdc("task failed")
            .after(scene -> scene.connect.setStates("RUNNING", "FAILED"))
            .after(Scene::disconnectFromSlot)
            .is(Condition.TASK_FAILED),
        cdc("connector missing")
            .after(scene -> scene.connect.delete())
            .after(Scene::disconnectFromSlot)
            .is(Condition.CONNECTOR_MISSING),
        cdc("Connect unreachable")
            .after(scene -> scene.connect.stopAnswering())
            .is(Condition.CONNECT_UNREACHABLE)
            .withoutRule("Cannot reach Kafka Connect")
            .showing("status.exit=3", "doctor.exit=3"));
  }

  private static List<Situation> polling() {
    return List.of(
        sqlite("idle, and the relay ended ten minutes ago")
            .after("UPDATE outbox_relay SET expires_at = (unixepoch() - 600) * 1000000")
            .is(Condition.NO_RELAY)
            .showing("status.exit=1", "check=WARNING"),
        sqlite("publish error ten seconds ago")
            .after(
                "REPLACE INTO outbox_state (id, publish_errors, last_error, last_error_at) VALUES (1, 1, 'TimeoutException', (unixepoch() - 10) * 1000000)")
            .is(Condition.PUBLISH_ERRORS),
        sqlite("relay behind")
            .after(
                """
                INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at)
                VALUES ('00000000-0000-0000-0000-000000000002', 'order', '1', 'Placed', '{}', (unixepoch() - 600) * 1000000)
                """)
            .is(Condition.OLDEST_UNPUBLISHED_TOO_OLD),
        sqlite("index dropped")
            .after("DROP INDEX outbox_unpublished")
            .is(Condition.SERVER_UNREACHABLE) // every poll fails
            .withoutRule("outbox_unpublished"));
  }

  /** Makes the last heartbeat that the relay has delivered this old. */
  private static String behind(String time) {
    return """
    UPDATE outbox_registry SET relay_since = relay_since - interval '%1$s';
    UPDATE outbox_heartbeat SET beat_at = beat_at - interval '%1$s', acknowledged = acknowledged - interval '%1$s'
    """
        .formatted(time);
  }

  private static void invalidateSlot(Scene scene) throws SQLException {
    scene.disconnectFromSlot();
    scene.set("max_slot_wal_keep_size", "0");
    await("the invalidation")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> {
          scene.run("SELECT pg_current_xact_id()", "SELECT pg_switch_wal()", "CHECKPOINT");
          return scene.holds("wal_status = 'lost' FROM pg_replication_slots");
        });
  }

  /** Fills five of the six segments that the slot may retain, behind an open transaction. */
  private static void pinWal(Scene scene) throws SQLException {
    scene.set("max_slot_wal_keep_size", "96MB");
    scene.leaveOpen("SET application_name = 'nightly-import'; CREATE TABLE imported AS SELECT 1");
    for (int segment = 0; segment < 5; segment++) {
      scene.run("SELECT pg_switch_wal()");
      scene.beat();
    }
  }
}
