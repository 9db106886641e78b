package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;

/**
 * Upgrades with {@code outboxctl install}, and ends its database session once at every step. A step
 * is a transaction that changes a definition, which every migration, every transaction of the
 * conversion and most admin files do.
 */
final class KilledUpgrade {

  private static final int MAX_RUNS = 60;

  /** The sequence takes the step's hash out of the transaction that is about to fail. */
  private static final String KILLER =
      """
      CREATE SCHEMA killer;
      CREATE TABLE killer.survived (step bigint PRIMARY KEY);
      CREATE SEQUENCE killer.last_step MINVALUE -2147483648;
      CREATE FUNCTION killer.kill() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
      DECLARE
        own bigint := hashtext(concat(current_query(), tg_tag, current_setting('outbox.table_name', true),
                                      to_regclass('pg_temp.upgrade_events') IS NULL));
      BEGIN
        IF current_setting('killer.has_passed', true) = 'yes' OR current_query() LIKE '%FUNCTION pg_temp.%' THEN
          RETURN;
        ELSIF NOT EXISTS (SELECT FROM killer.survived WHERE step = own) THEN
          PERFORM setval('killer.last_step', own), pg_terminate_backend(pg_backend_pid()), pg_sleep(60);
        END IF;
        PERFORM set_config('killer.has_passed', 'yes', true);
      END $$;
      CREATE EVENT TRIGGER killer ON ddl_command_start EXECUTE FUNCTION killer.kill();
      """;

  private final Installation databases;
  private final Database admin;

  KilledUpgrade(Installation databases) {
    this.databases = databases;
    this.admin = databases.producerAdmin;
  }

  /** Returns how often the upgrade was killed. */
  int run() throws Exception {
    List<String> slots = admin.column("SELECT slot_name FROM pg_replication_slots");
    copy(slots, "", "_copy");
    admin.execute(KILLER);
    for (int kills = 0; kills < MAX_RUNS; kills++) {
      Outboxctl.Result result = databases.install();
      if (result.exitCode() == 0) {
        assertThat(slots).as("slots that were never dropped before V37").isEmpty();
        admin.execute("DROP EVENT TRIGGER killer");
        databases.assertUpgraded();
        return kills;
      }
      assertThat(
              admin.column(
                  "INSERT INTO killer.survived SELECT last_value FROM killer.last_step WHERE is_called ON CONFLICT DO NOTHING RETURNING step"))
          .as("a new kill as the cause of %s", result)
          .hasSize(1);
      // No trigger runs between the conversion's commit and the drop of the slots. Bringing the
      // slots back once creates the state that a kill would leave there.
      if (admin.column("SELECT slot_name FROM pg_replication_slots").stream()
          .noneMatch(slots::contains)) {
        copy(slots, "_copy", "");
        for (String slot : slots) {
          admin.execute("SELECT pg_drop_replication_slot('%s_copy')".formatted(slot));
        }
        slots = List.of();
      }
    }
    throw new AssertionError("The upgrade has not finished in " + MAX_RUNS + " runs");
  }

  private void copy(List<String> slots, String fromSuffix, String toSuffix) throws SQLException {
    for (String slot : slots) {
      admin.execute(
          "SELECT pg_copy_logical_replication_slot('%s', '%s')"
              .formatted(slot + fromSuffix, slot + toSuffix));
    }
  }
}
