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
  void should_warn_about_a_slot_that_cannot_be_spilled_and_fail_when_it_is_lost()
      throws SQLException {
    limitWal("4GB");
    assertThat(spill().exits(0).text()).contains("was not spilled");

    shop.run("SELECT pg_drop_replication_slot('outbox')");

    spill().exits(1);
    limitWal("-1");
    spill().exits(1);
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
