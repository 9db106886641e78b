package org.outboxconnect.schema;

import java.util.List;
import java.util.stream.Stream;

/**
 * One change to an input of the writer's check. In its statements, NAME stands for the name of the
 * slot and the publication.
 *
 * @param sinceMajor the oldest PostgreSQL on which it applies
 * @param effect what the writer must do afterwards
 */
record CheckInput(String name, int sinceMajor, Effect effect, List<String> statements) {

  /** What a change does to the writer's decision. */
  enum Effect {
    KEEPS_ROW,
    COPIES,
    DOES_NOT_COPY,
    /** Keeps the row up to PostgreSQL 17, and has no effect later. */
    KEEPS_ROW_BEFORE_18
  }

  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('NAME')";
  private static final String BEHIND =
      "UPDATE outbox_copying SET acknowledged_at = now() - interval '1 minute'";

  static List<CheckInput> all() {
    return Stream.of(ofSlot(), ofPublication(), ofRegistryAndFlags(), ofCopying())
        .flatMap(List::stream)
        .toList();
  }

  private static List<CheckInput> ofSlot() {
    return List.of(
        keepsRow("slot dropped", DROP_SLOT),
        keepsRow(
            "slot temporary",
            DROP_SLOT,
            "SELECT pg_create_logical_replication_slot('NAME', 'pgoutput', true)"),
        keepsRow("slot physical", DROP_SLOT, "SELECT pg_create_physical_replication_slot('NAME')"),
        keepsRow(
            "slot invalidated",
            "ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'",
            "SELECT pg_reload_conf()",
            "SELECT pg_logical_emit_message(false, 'test', 'x'), pg_switch_wal()",
            "SELECT pg_logical_emit_message(false, 'test', 'x'), pg_switch_wal()",
            "CHECKPOINT",
            "SELECT pg_logical_emit_message(false, 'test', 'x'), pg_switch_wal()",
            "CHECKPOINT"));
  }

  private static List<CheckInput> ofPublication() {
    return List.of(
        keepsRow("publication dropped", "DROP PUBLICATION NAME"),
        keepsRow("inserts not published", "ALTER PUBLICATION NAME SET (publish = 'update')"),
        keepsRow("table not published", "ALTER PUBLICATION NAME DROP TABLE outbox"),
        change(
            "rows filtered",
            15,
            Effect.KEEPS_ROW,
            "ALTER PUBLICATION NAME SET TABLE outbox WHERE (aggregate_id = 'a'), outbox_heartbeat"),
        change(
            "columns filtered",
            15,
            Effect.KEEPS_ROW,
            "ALTER PUBLICATION NAME SET TABLE outbox (id, payload), outbox_heartbeat"),
        change(
            "publication recreated",
            14,
            Effect.KEEPS_ROW_BEFORE_18,
            "DROP PUBLICATION NAME",
            "CREATE PUBLICATION NAME FOR TABLE outbox, outbox_heartbeat"),
        change(
            "publication dropped under an idle timeout",
            18,
            Effect.KEEPS_ROW,
            "ALTER SYSTEM SET idle_replication_slot_timeout = '1d'",
            "SELECT pg_reload_conf()",
            "DROP PUBLICATION NAME"));
  }

  private static List<CheckInput> ofRegistryAndFlags() {
    return List.of(
        keepsRow("relay switching", "SELECT outbox_set_relay('switching')"),
        keepsRow("in repair", "UPDATE outbox_slots SET in_repair = true"),
        keepsRow(
            "undecodable",
            "UPDATE outbox_slots SET undecodable_at = (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'NAME')"),
        keepsRow("other publication read", "UPDATE outbox_slots SET relay_publication = 'other'"),
        keepsRow(
            "probe lost",
            "UPDATE outbox_slots SET relay_lsn = pg_current_wal_insert_lsn()",
            "INSERT INTO outbox_reads SELECT slot_name, 'outbox', relay_lsn, relay_lsn, relay_lsn FROM outbox_slots"));
  }

  private static List<CheckInput> ofCopying() {
    return List.of(
        copying("relay behind", Effect.COPIES, BEHIND),
        copying(
            "copying forced",
            Effect.COPIES,
            "UPDATE outbox_copying SET forced_at = clock_timestamp()"),
        copying(
            "clock set back",
            Effect.COPIES,
            "UPDATE outbox_copying SET acknowledged_at = now() + interval '1 hour'"),
        copying("every event copied", Effect.COPIES, "SELECT outbox_set_copy_after('0s')"),
        copying(
            "copies off", Effect.DOES_NOT_COPY, BEHIND, "SELECT outbox_set_copy_after('never')"),
        copying(
            "relay does not delete copies", Effect.DOES_NOT_COPY, BEHIND + ", healthy_age = NULL"),
        copying("another cluster", Effect.DOES_NOT_COPY, BEHIND + ", system_identifier = 1"));
  }

  private static CheckInput keepsRow(String name, String... statements) {
    return change(name, 14, Effect.KEEPS_ROW, statements);
  }

  private static CheckInput copying(String name, Effect effect, String... statements) {
    return change(name, 14, effect, statements);
  }

  private static CheckInput change(String name, int major, Effect effect, String... statements) {
    return new CheckInput(name, major, effect, List.of(statements));
  }
}
