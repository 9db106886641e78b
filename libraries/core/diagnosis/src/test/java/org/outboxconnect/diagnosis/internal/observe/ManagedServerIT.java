package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Imitates the restrictions and the generated credentials of managed services. */
@Tag("ci")
class ManagedServerIT {

  private static final LagSource NO_LAG = (confirmed, head, now) -> Optional.empty();

  @AutoClose
  private static final PostgresServer SERVER =
      PostgresServer.builder().setting("wal_level", "replica").start(WorkFolder.create());

  @Test
  void should_sample_a_server_without_the_wal_functions() throws Exception {
    Sql.run(
        SERVER,
        Sql.MONITOR,
        Sql.OUTBOX,
        "GRANT SELECT ON outbox TO monitor",
        "INSERT INTO outbox DEFAULT VALUES",
        "REVOKE EXECUTE ON FUNCTION pg_ls_waldir FROM pg_monitor",
        "ALTER FUNCTION pg_walfile_name RENAME TO original_walfile_name",
        "ALTER FUNCTION pg_current_wal_lsn RENAME TO original_current_wal_lsn",
        "CREATE FUNCTION pg_catalog.pg_current_wal_lsn() RETURNS pg_lsn LANGUAGE plpgsql"
            + " AS $$BEGIN RAISE SQLSTATE '55000'; END$$");
    assertThatThrownBy(() -> Sql.ask(SERVER, "SELECT pg_current_wal_lsn()"))
        .hasFieldOrPropertyWithValue("SQLState", "55000");
    ServerAccess access = new ServerAccess(SERVER.jdbcUrl(), "monitor", () -> "monitor");
    OutboxWatch outbox = new OutboxWatch("public", "outbox", OutboxMode.POLLING, null, "outbox");

    try (ServerPoller poller =
        new ServerPoller(access, List.of(outbox), InstantSource.system(), Duration.ZERO)) {
      ServerSample before = poller.poll(NO_LAG).value().orElseThrow();
      Sql.run(SERVER, "CHECKPOINT");
      ServerSample after = poller.poll(NO_LAG).value().orElseThrow();

      assertThat(after.position().head()).isGreaterThan(before.position().head());
      assertThat(after.around().walDirectory().whyUnknown()).contains(Reason.MISSING_PRIVILEGE);
      assertThat(after.outboxes()).hasSize(1);
      assertThat(after.toString()).doesNotContain(Reason.FAILED.name());
    }
  }

  @Test
  void should_log_in_with_the_credentials_as_given() throws Exception {
    String odd = " a'b\"c&d=%20+\\n ä€ ";
    Sql.run(
        SERVER,
        "CREATE ROLE \" odd & role \" LOGIN PASSWORD $p$%s$p$".formatted(odd),
        "CREATE ROLE plain LOGIN PASSWORD $p$%s$p$".formatted(odd));

    assertThat(roleOf(" odd & role ", odd)).isEqualTo(" odd & role ");
    assertThat(roleOf("plain\n", odd)).isEqualTo("plain");
  }

  private static String roleOf(String user, String password) throws Exception {
    try (Session session = Login.to(new ServerAccess(SERVER.jdbcUrl(), user, () -> password))) {
      return Sql.ask(session.connection(), "SELECT current_user");
    }
  }
}
