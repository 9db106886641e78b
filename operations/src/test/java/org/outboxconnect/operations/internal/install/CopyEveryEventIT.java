package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;

/** Installations on a server that can invalidate a slot. */
@Tag("extended")
class CopyEveryEventIT {

  private static final String CHOICE = "outbox_set_copy_after('0s'";
  private static final String ADVICE = "with --copy-after 0s";
  private static final String SLOT =
      " FROM pg_replication_slots WHERE database = current_database()";

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void limitWal() throws SQLException {
    shop.postgres().set("max_slot_wal_keep_size", "64MB");
  }

  @AfterEach
  void removeLimits() throws SQLException {
    shop.postgres().set("max_slot_wal_keep_size", "-1");
    shop.postgres().set("idle_replication_slot_timeout", "0");
  }

  @Test
  void should_choose_0s_only_when_the_slot_can_be_lost_and_nothing_speaks_against_it()
      throws Exception {
    assertThat(install("--dry-run").text())
        .contains("max_slot_wal_keep_size is 64MB", "doubles an event's WAL");
    assertThat(install("--print-sql").out()).contains(CHOICE, "max_slot_wal_keep_size is 64MB");
    for (String option : List.of("--copy-after=default", "--relay=polling", "--preset=debezium")) {
      assertThat(install("--print-sql " + option).text()).doesNotContain(CHOICE, ADVICE);
    }

    shop.postgres().set("max_slot_wal_keep_size", "-1");
    assertThat(install("--print-sql").text()).doesNotContain(CHOICE, ADVICE);

    shop.postgres().set("idle_replication_slot_timeout", "1d");
    assertThat(install("--print-sql").out())
        .contains(CHOICE, "idle_replication_slot_timeout is 1d");

    shop.run("SELECT pg_create_logical_replication_slot('analytics', 'pgoutput')");
    assertThat(install("--print-sql").text())
        .contains(ADVICE, "[analytics]")
        .doesNotContain(CHOICE);
  }

  @Test
  void should_choose_nothing_when_the_outbox_is_partitioned_configured_or_in_use()
      throws Exception {
    try (Connection connection = shop.dataSource().getConnection()) {
      SchemaScripts.OUTBOX.apply(connection);
    }
    assertThat(install("--print-sql").out()).contains(CHOICE);

    shop.run(
        "SELECT outbox_create_partitioned('public', 'daily')",
        "SELECT outbox_set_copy_after('2min')");
    assertThat(install("--print-sql --outbox=daily").text()).doesNotContain(CHOICE, ADVICE);
    assertThat(install("--print-sql").text()).doesNotContain(CHOICE, ADVICE);

    install("--yes --copy-after=default");
    assertThat(install("--print-sql").text()).doesNotContain(CHOICE, ADVICE);
  }

  @Test
  void should_advise_0s_and_keep_the_exit_code_when_not_every_event_is_copied() throws Exception {
    installWithConnector();
    assertThat(database().run("doctor").exits(0).text()).doesNotContain(ADVICE);

    install("--yes --copy-after=default");

    assertThat(database().run("doctor").exits(0).err()).contains(ADVICE);
    assertThat(database().run("doctor", "--ignore=copy-after").exits(0).text())
        .doesNotContain(ADVICE);
    Ctl.Result production = shop.ctl().run("doctor", "--production", "--output=json");
    assertThat(production.text()).contains(ADVICE);
    assertThat(production.json().findValuesAsText("rule")).doesNotContain("copy-after");
  }

  @Test
  void should_lose_nothing_when_a_long_transaction_invalidates_the_slot_of_a_healthy_relay()
      throws Exception {
    installWithConnector();
    try (Connection job = shop.dataSource().getConnection();
        Statement statement = job.createStatement()) {
      job.setAutoCommit(false);
      statement.execute(write(1, 1_000));
      awaitAcknowledgement();
      exceedLimit();
      statement.execute(write(1_001, 1_200));
      job.commit();
    }

    assertRecovers(1_200);
  }

  @Test
  void should_lose_nothing_when_events_invalidate_the_slot_of_a_stopped_connector()
      throws Exception {
    installWithConnector();
    shop.rest().stop(shop.name());
    shop.await("SELECT NOT active" + SLOT);
    shop.run(write(1, 50));
    for (int written = 50; written < 30_050; written += 1_000) {
      shop.run(write(written + 1, written + 1_000));
    }
    exceedLimit();

    assertRecovers(30_050);
  }

  private void installWithConnector() throws SQLException {
    shop.ctl()
        .run(
            "install",
            "--yes",
            "--no-test-event",
            "--name=" + shop.name(),
            "--set=heartbeat.interval.ms=500")
        .exits(0);
    awaitAcknowledgement();
  }

  private void awaitAcknowledgement() throws SQLException {
    shop.await(
        "SELECT acknowledged_at > greatest('%s', enabled_at) FROM outbox_copying"
            .formatted(shop.texts("SELECT now()").get(0)));
  }

  /** Events of 1 kB, whose keys are their numbers. */
  private String write(int from, int to) {
    return "SELECT outbox_write('%s', n::text, 'OrderPlaced', to_jsonb(repeat('x', 1000))) FROM generate_series(%d, %d) AS n"
        .formatted(shop.name(), from, to);
  }

  private void exceedLimit() {
    Wait.require(
        "the slot to be invalidated",
        Installation.DEADLINE,
        () -> {
          shop.run("SELECT pg_switch_wal()", "CHECKPOINT");
          return shop.texts("SELECT wal_status" + SLOT).contains("lost");
        });
  }

  private void assertRecovers(int events) throws SQLException {
    shop.ctl().run("recover", "--yes").exits(0);
    shop.rest().resume(shop.name());

    Wait.require(
        "every event",
        Installation.DEADLINE,
        () ->
            shop.records(shop.topic(), events).stream().map(ConsumerRecord::key).distinct().count()
                == events);
    assertThat(shop.texts("SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
  }

  private Ctl.Result install(String options) {
    return database().run(("install " + options).split(" ", -1)).exits(0);
  }

  private Ctl database() {
    return Ctl.PLAIN.with(
        "OUTBOXCTL_URL", shop.url(shop.postgres().user(), shop.postgres().password()));
  }
}
