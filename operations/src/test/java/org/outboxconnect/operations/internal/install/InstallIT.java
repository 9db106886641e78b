package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.stack.process.Wait;

/** {@code install} and {@code uninstall} with a worker. */
class InstallIT {

  static final String LEFTOVERS =
      """
      SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace
      UNION ALL SELECT proname FROM pg_proc WHERE pronamespace = 'public'::regnamespace
      UNION ALL SELECT nspname FROM pg_namespace WHERE nspname = 'outbox_connect'
      UNION ALL SELECT pubname FROM pg_publication
      UNION ALL SELECT slot_name FROM pg_replication_slots WHERE database = current_database()
      UNION ALL SELECT rolname FROM pg_roles WHERE rolname = current_database() || '_connector'
      """;
  private static final String[] QUICK = {
    "--set=heartbeat.interval.ms=300",
    "--set=status.update.interval.ms=300",
    "--set=topic.creation.default.replication.factor=-1"
  };

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_deliver_after_one_command_and_uninstall_only_when_all_is_delivered()
      throws Exception {
    assertThat(install(shop.ctl(), "--dry-run", "--no-test-event").exits(0).out())
        .doesNotContain("test event");
    assertThat(shop.texts(LEFTOVERS)).isEmpty();

    Ctl.Result first = install(shop.ctl().withoutKafka(), QUICK).exits(0);
    assertThat(shop.texts(LEFTOVERS)).doesNotContain("outbox", "outbox_write");

    JsonNode config = shop.rest().config(shop.name());
    assertThat(config.toString()).doesNotContain("${env:", "${dir:");
    assertThat(first.out())
        .contains("AGGREGATE_TYPE.events", "__debezium-heartbeat." + shop.name(), "WRITE");
    assertThat(first.text()).doesNotContain(config.path("database.password").asText());
    assertThat(shop.records("outboxctl-test.events", 0))
        .anyMatch(event ->
            first.out().contains(new String(event.headers().lastHeader("eventId").value(), UTF_8)));
    assertThat(install(shop.ctl()).exits(0).out()).doesNotContain("test event");
    assertThat(install(shop.ctl(), "--topic-pattern=shop.${aggregate_type}").exits(0).text())
        .contains("--set 'transforms.outbox.route.topic.replacement=shop.${routedByValue}'");
    assertThat(shop.rest().config(shop.name())).isEqualTo(config);

    shop.rest().stop(shop.name());
    shop.await(
        "SELECT NOT bool_or(active) FROM pg_replication_slots WHERE database = current_database()");
    shop.run(
        "SELECT outbox_connect.outbox_write_bytes('%s', '1', 'Placed', '\\xff')"
            .formatted(shop.name()),
        "SELECT outbox_connect.outbox_append('%s', '0', 'Placed', '{}') FROM generate_series(1, 2)"
            .formatted(shop.name()));
    assertThat(shop.ctl().run("uninstall", "--yes").exits(1).err())
        .contains("3 event(s) are undelivered");

    shop.rest().resume(shop.name());
    // A task that starts also holds the slot briefly, to check its offset and to advance it.
    shop.await(
        "SELECT true FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid WHERE database = current_database()");
    shop.ctl().run("uninstall", "--yes").exits(0);
    assertThat(shop.records(shop.topic(), 3)).hasSize(3);
    assertThat(shop.texts(LEFTOVERS)).isEmpty();
    assertThat(shop.rest().get("/connectors")).isEmpty();
    assertThat(shop.ctl().run("uninstall").exits(0).out()).contains("Nothing to do");
  }

  @Test
  @Tag("extended")
  void should_keep_the_password_out_of_a_new_connector() throws Exception {
    Ctl ctl = shop.ctl().storingPassword(false).with(Login.VARIABLE, Installation.PASSWORD);

    Ctl.Result refusal = install(ctl, QUICK);

    assertThat(shop.rest().get("/connectors?expand=info").findValuesAsText("database.password"))
        .isEmpty();
    assertThat(refusal.exits(2).err()).contains("--db-password-ref", "--store-password");
    assertThat(shop.texts(LEFTOVERS)).isEmpty();

    String reference = "${dir:%s:db-password}".formatted(Installation.connect().secretsFolder());
    assertThat(install(ctl, "--db-password-ref=${file:/nonexistent:key}").exits(1).err())
        .contains("The worker has not replaced the reference in database.password")
        .contains("config provider [file]")
        .doesNotContain("…");
    assertThat(
            install(ctl, "--db-password-ref=" + reference, "--set=snapshot.mode=initial")
                .exits(1)
                .err())
        .contains("snapshot.mode");
    assertThat(
            install(ctl, "--relay=polling", "--db-password-ref=${file:/nonexistent:key}")
                .exits(1)
                .err())
        .contains("config provider [file]");
    assertThat(shop.texts(LEFTOVERS)).isEmpty();
    assertThat(install(ctl, "--db-password-ref=" + reference, QUICK[0]).exits(0).out())
        .contains("was delivered");
    JsonNode config = shop.rest().config(shop.name());
    assertThat(config.path("database.password").asText()).isEqualTo(reference);
    install(ctl).exits(0);
    assertThat(shop.rest().config(shop.name())).isEqualTo(config);
  }

  @Test
  @Tag("extended")
  void should_adopt_a_table_for_polling_with_a_password_reference() throws Exception {
    shop.run(
        "CREATE TABLE outbox (id bigserial PRIMARY KEY, \"order's\" text, event_type text, payload jsonb)",
        "INSERT INTO outbox VALUES (DEFAULT, 'o-1', 'Placed', '1')");
    String reference = "${dir:%s:db-password}".formatted(Installation.connect().secretsFolder());
    String[] arguments = {
      "--relay=polling",
      "--db-password-ref=" + reference,
      "--adopt=outbox",
      "--adopt-arg=aggregate_type=order",
      "--adopt-arg=columns={\"aggregate_id\": \"order's\"}",
      "--adopt-arg=send_unpublished=true",
      "--topic-pattern=" + shop.name() + ".${aggregate_type}"
    };
    assertThat(install(shop.ctl(), arguments).exits(2).err()).contains(Login.VARIABLE);

    install(shop.ctl().with(Login.VARIABLE, Installation.PASSWORD), arguments).exits(0);
    shop.run("INSERT INTO outbox VALUES (DEFAULT, 'o-1', 'Paid', '2')");

    assertThat(shop.records(shop.name() + ".order", 2))
        .extracting(ConsumerRecord::value)
        .containsExactly("1", "2");
    assertThat(shop.rest().config(shop.name()).path("database.password").asText())
        .isEqualTo(reference);
    shop.ctl().run("uninstall", "--yes").exits(0);
    shop.run("INSERT INTO outbox VALUES (DEFAULT, 'o-1', 'Shipped', '3')");
    assertThat(shop.texts(LEFTOVERS))
        .containsExactlyInAnyOrder("outbox", "outbox_id_seq", "outbox_pkey");
    assertThat(shop.texts("SELECT proname FROM pg_proc WHERE proname ~ '^outbox'")).isEmpty();
  }

  @Test
  @Tag("extended")
  void should_take_over_the_slot_of_a_previous_relay_with_its_events() throws Exception {
    shop.run(
        "CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload bytea)",
        "CREATE PUBLICATION dbz_publication FOR TABLE outboxevent",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')",
        "INSERT INTO outboxevent VALUES (gen_random_uuid(), '%s', '1', 'Placed', '\\x00ff'); DELETE FROM outboxevent"
            .formatted(shop.name()));

    install(shop.ctl(), "--adopt=public.outboxevent", "--adopt-arg=slot_name=debezium", QUICK[0])
        .exits(0);

    assertThat(shop.hexRecords(shop.topic(), 1))
        .extracting(ConsumerRecord::value)
        .containsOnly("00ff");
    assertThat(
            shop.texts(
                "SELECT slot_name FROM pg_replication_slots WHERE database = current_database()"))
        .containsExactly("debezium");
  }

  @Test
  @Tag("extended")
  void should_upgrade_a_released_database_and_its_connector() throws Exception {
    InstallDatabaseIT.installReleased(shop);
    shop.run(
        "CREATE ROLE %s LOGIN REPLICATION PASSWORD '%s' IN ROLE outbox_relay"
            .formatted(shop.name(), Installation.PASSWORD));
    shop.start(
        shop.releasedDebezium()
            .with("database.user", shop.name())
            .without("table.exclude.list")
            .with("table.include.list", ".*\\.outbox")
            .with(
                "heartbeat.action.query",
                "SELECT pg_logical_emit_message(true, 'outbox-heartbeat', '')"));
    shop.append(1, 1, 1);
    shop.records(shop.topic(), 1);

    assertThat(shop.ctl().run("install", "--yes", "--test-event").exits(0).out())
        .contains("was delivered");

    shop.await("SELECT relay = 'cdc' AND problem IS NULL FROM outbox_status");
    assertThat(shop.rest().get("/connectors")).hasSize(1);
    assertThat(shop.rest().config(shop.name()).path("connector.class").asText())
        .endsWith("OutboxCdcSource");
    shop.run("SELECT outbox_write_tombstone('%s', '0', 'Deleted')".formatted(shop.name()));
    Wait.require(
        "the tombstone",
        Installation.DEADLINE,
        () -> shop.records(shop.topic(), 2).stream().anyMatch(each -> each.value() == null));
    assertThat(shop.records(shop.topic(), 2)).anyMatch(each -> each.value() == null);
  }

  @Test
  @Tag("extended")
  void should_leave_the_connector_of_another_service_alone_and_create_shards() throws Exception {
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json").named("outbox_2_0"));
    JsonNode before = shop.rest().config("outbox_2_0");
    String other = shop.name() + "b";
    shop.postgres().createDatabase(other);
    Ctl ctl =
        shop.ctl()
            .with(
                "OUTBOXCTL_URL",
                shop.url(shop.postgres().user(), shop.postgres().password()) + "b");

    assertThat(ctl.run("install", "--yes").exits(1).err()).contains("Slot [outbox] exists");
    assertThat(ctl.run("install", "--yes", "--shards=2").exits(1).err())
        .contains("Connector [outbox_2_0] already has");
    assertThat(
            ctl.run("install", "--yes", "--name", other, "--db-user", Installation.RELAY_USER)
                .exits(2)
                .err())
        .contains("password is not replaced");
    ctl.run("install", "--yes", "--name", other, "--shards=2", QUICK[0], QUICK[1]).exits(0);
    assertThat(shop.rest().get("/connectors")).hasSize(3);
    ctl.run("uninstall", "--yes").exits(0);

    assertThat(shop.rest().get("/connectors")).hasSize(1);
    assertThat(shop.rest().config("outbox_2_0")).isEqualTo(before);
    shop.append(1, 1, 1);
    assertThat(shop.records(shop.topic(), 1)).hasSize(1);
  }

  @Test
  @Tag("extended")
  void should_finish_after_a_kill_and_a_rejected_connector(@TempDir Path folder) throws Exception {
    try (Connection open = shop.dataSource().getConnection();
        Statement statement = open.createStatement()) {
      statement.execute("BEGIN; SELECT txid_current()");
      Process process =
          shop.ctl().start(folder.resolve("log"), "install", "--yes", "--name", shop.name());
      try {
        shop.await(
            "SELECT confirmed_flush_lsn IS NULL FROM pg_replication_slots WHERE database = current_database()");
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
    shop.await("SELECT count(*) = 0 FROM pg_stat_activity WHERE application_name = 'outboxctl'");

    assertThat(install(shop.ctl(), "--set=snapshot.mode=initial").exits(1).err())
        .contains("The worker rejects", "snapshot.mode");
    assertThat(shop.rest().get("/connectors")).isEmpty();
    assertThat(install(shop.ctl(), QUICK).exits(0).out()).contains("was delivered");
  }

  @Test
  @Tag("extended")
  void should_apply_a_new_password_and_a_reference_to_an_existing_connector() throws Exception {
    install(shop.ctl(), "--relay=polling", "--no-test-event").exits(0);
    String role = shop.name() + "_connector";

    install(shop.ctl().with(Login.VARIABLE, "second")).exits(0);
    assertThat(shop.rest().config(shop.name()).path("database.password").asText())
        .isEqualTo("second");
    shop.postgres().connect(role, "second").close();

    String reference = "${dir:%s:db-password}".formatted(Installation.connect().secretsFolder());
    assertThat(install(shop.ctl(), "--db-password-ref", reference).exits(1).err())
        .contains("The worker rejects");
    install(shop.ctl().with(Login.VARIABLE, Installation.PASSWORD), "--db-password-ref", reference)
        .exits(0);
    assertThat(shop.rest().config(shop.name()).path("database.password").asText())
        .isEqualTo(reference);
    shop.append(1, 1, 1);
    assertThat(shop.records(shop.topic(), 1)).hasSize(1);
  }

  @Test
  @Tag("extended")
  void should_say_what_it_has_applied_when_the_connector_is_stopped() throws Exception {
    assertSaysWhatItHasApplied("STOPPED");
  }

  @Test
  @Tag("soak")
  void should_say_what_it_has_applied_when_the_connector_is_paused() throws Exception {
    assertSaysWhatItHasApplied("PAUSED");
  }

  private void assertSaysWhatItHasApplied(String state) throws Exception {
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json"));
    shop.write(1, 1);
    shop.delivered(1);
    shop.await("SELECT total_txns > 0 FROM pg_stat_replication_slots WHERE slot_name = 'outbox'");
    if (state.equals("STOPPED")) {
      shop.rest().stop(shop.name());
    } else {
      shop.rest().pause(shop.name());
    }
    Wait.require(
        state, Installation.DEADLINE, () -> shop.rest().status(shop.name()).state().equals(state));

    Ctl.Result result = shop.ctl().run("install", "--yes", "--output=json").exits(1);

    JsonNode json = result.json();
    assertThat(json.path("applied").asBoolean()).isTrue();
    List<JsonNode> plan = json.path("plan").valueStream().toList();
    assertThat(json.path("completed")).containsExactlyElementsOf(plan.subList(0, plan.size() - 1));
    assertThat(json.path("failed_step")).isEqualTo(plan.getLast());
    assertThat(result.err()).contains("%d of %d steps".formatted(plan.size() - 1, plan.size()));
    new Operator(shop).paste(Operator.commands(json.path("error").asText()).get(0));
    shop.rest().awaitRunning(shop.name());
  }

  /** This is the command that the monitor advises. */
  @ParameterizedTest
  @ValueSource(strings = {"cdc", "polling"})
  @Tag("extended")
  void should_replace_a_deleted_connector_and_deliver_what_has_waited(String relay)
      throws Exception {
    install(shop.ctl(), "--relay=" + relay, "--no-test-event").exits(0);
    shop.rest().delete(shop.name());
    shop.await(
        "SELECT count(*) = 0 FROM pg_stat_activity WHERE usename = current_database() || '_connector'");
    shop.run("SELECT outbox_write('%s', '1', 'Placed', '1')".formatted(shop.name()));
    Operator operator = new Operator(shop);

    operator
        .paste(
            "outboxctl install --outbox outbox_connect.outbox --store-password --name %s --connect %s %s --bootstrap-server %s"
                .formatted(
                    shop.name(),
                    Installation.connect().worker(0).restUrl(),
                    operator.url(),
                    Installation.broker().bootstrapServers()))
        .exits(0);

    assertThat(shop.records(shop.topic(), 1)).hasSize(1);
    assertThat(shop.rest().status(shop.name()).state()).isEqualTo("RUNNING");
  }

  private Ctl.Result install(Ctl ctl, String... arguments) {
    return ctl.run(
        Stream.concat(Stream.of("install", "--yes", "--name", shop.name()), Stream.of(arguments))
            .toArray(String[]::new));
  }
}
