package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.CdcDatabase;
import org.outboxconnect.connect.internal.cdc.DrivenCdcTask;

/** The plugin can be upgraded before the migrations have run. */
@Tag("ci")
class OldSchemaIT {

  private static final String STATE_VERSION =
      "CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer LANGUAGE sql AS $$ SELECT %d -- of Outbox Connect\n$$";

  @Test
  void should_poll_only_after_the_upgrade() throws Exception {
    try (PollingDatabase database = new PollingDatabase()) {
      database.run(STATE_VERSION.formatted(36));
      database.write("a", "1");

      try (DrivenTask task = new DrivenTask(database.settings())) {
        assertThat(task.rest(2)).isEmpty();
        database.run(STATE_VERSION.formatted(37));

        assertThat(DrivenTask.payloads(task.await(1))).containsExactly("1");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_deliver_nothing_and_name_the_command(boolean hasSlot) throws Exception {
    try (CdcDatabase database = new CdcDatabase()) {
      if (!hasSlot) {
        database.run("SELECT pg_drop_replication_slot('outbox')");
      }
      database.run(STATE_VERSION.formatted(45), "SELECT outbox_write('order', 'a', 'Placed', '1')");

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        assertThatThrownBy(() -> task.await(1)).hasMessageContaining("run outboxctl install");
        assertThat(task.events).isEmpty();
      }
    }
  }
}
