package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;

@Tag("extended")
class PostgresOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  PostgresOutboxctlIT() throws SQLException {
    super(JdbcStore.postgres());
  }

  @Override
  void install() throws SQLException {
    run(0, "install --inbox --relay polling --schema public --shared-roles --yes");
    store.run("SELECT outbox_allow_binary()");
    for (String role : List.of("housekeeper", "monitor")) {
      store.run(
          "CREATE ROLE %s LOGIN PASSWORD 'secret' IN ROLE outbox_%s".formatted(login(role), role));
    }
  }

  private String login(String role) {
    return store.url().replaceFirst(".*/", "") + role;
  }

  private String urlOf(String role) {
    return store.url().replaceFirst("//.*@", "//%s:secret@".formatted(login(role)));
  }

  @Override
  String onCallUrl() {
    return urlOf("housekeeper");
  }

  @Override
  boolean queuesReplays() {
    return true;
  }

  @Override
  String parkedRule() {
    return "parked-events";
  }

  @Test
  void should_read_the_status_with_the_privileges_of_the_monitor() throws SQLException {
    store.write(List.of(received.event("a")));
    try (StoreAdmin monitor =
        StoreAdmin.of(StoreUrl.parse(urlOf("monitor"), null, null), TestStore.PATIENCE)) {
      RelayStatus status = monitor.outbox(monitor.outboxes().get(0)).status();
      assertThat(status.relay()).isEqualTo("polling");
      assertThat(status.maxEventAge()).isPositive();
    }
    assertThat(run(1, "status", urlOf("monitor")).text()).contains("missing privilege: pg_monitor");
  }
}
