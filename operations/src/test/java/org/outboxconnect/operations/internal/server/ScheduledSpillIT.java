package org.outboxconnect.operations.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** The chart runs {@code spill --above auto} every minute, so it may fail only at a real risk. */
@Tag("extended")
class ScheduledSpillIT {

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void install() throws SQLException {
    shop.installSchema();
  }

  @AfterEach
  void removeLimit() throws SQLException {
    limitWal("-1");
  }

  @Test
  void should_only_warn_below_the_threshold_and_accept_a_slot_that_is_gone() throws SQLException {
    limitWal("4GB");
    assertThat(spill().exits(0).text()).contains("was not dropped", "OutboxCdcSource");

    shop.run("SELECT outbox_cdc_register('outbox', 'outbox')");
    assertThat(spill().exits(0).text()).contains("not above 1024 MB");
    assertThat(shop.texts("SELECT spill_checked_at FROM outbox_slots")).doesNotContainNull();
    limitWal("-1");
    assertThat(spill().exits(0).text()).contains("not above 10 GB");

    shop.run("SELECT pg_drop_replication_slot('outbox')");
    assertThat(spill().exits(0).text()).contains("no_slot");
  }

  private void limitWal(String size) throws SQLException {
    shop.run(
        "ALTER SYSTEM SET max_slot_wal_keep_size = '%s'".formatted(size),
        "SELECT pg_reload_conf()");
    shop.await("SELECT current_setting('max_slot_wal_keep_size') = '%s'".formatted(size));
  }

  private Ctl.Result spill() {
    return shop.ctl().withoutConnect().withoutKafka().run("spill", "--above", "auto", "--yes");
  }
}
