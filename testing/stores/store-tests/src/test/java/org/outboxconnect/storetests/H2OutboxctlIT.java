package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.sql.SqlProduct;

@Tag("extended")
class H2OutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  H2OutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.H2));
  }

  @Test
  void should_judge_an_outbox_that_is_named_with_its_schema() {
    assertThat(run(1, "status --outbox public.outbox").text()).contains("(no-relay)");
  }

  @Test
  void should_advise_an_upgrade_when_the_schema_is_outdated() throws Exception {
    store.run("UPDATE outbox_schema_version SET version = 2 WHERE table_name = 'outbox'");
    assertThat(run(1, "doctor").text()).contains("is outdated", "install --outbox outbox");
    run(0, "install --outbox outbox --yes");
    assertThat(run(1, "doctor").text()).doesNotContain("is outdated");
  }
}
