package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.operations.internal.server.Snapshot;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
class DoctorIT {

  private static final String NO_FINDINGS = "Not checked. " + Snapshot.TRENDS + "No findings.";

  @RegisterExtension final Installation shop = new Installation();
  private final Operator operator = new Operator(shop);

  @Test
  void should_be_silent_on_a_good_cdc_setup_and_name_a_broken_publication() throws Exception {
    // With one worker, a standby task would add advice.
    install("--set=heartbeat.interval.ms=500", "--set=tasks.max=1");
    shop.append(1, 3, 1);
    shop.records(shop.topic(), 3);
    consume(shop.topic());
    Ctl.Result unscheduled = shop.ctl().run("doctor").exits(0);
    assertThat(unscheduled.out())
        .isEqualToIgnoringNewLines(
            NO_FINDINGS + "Warnings on standard error: 1. They do not change the exit code.");
    assertThat(unscheduled.err())
        .contains(
            "No spill has checked slot", "nothing bounds its WAL", "spill --above auto --yes");
    // The chart's CronJob, on a server with PostgreSQL's defaults.
    assertThat(shop.ctl().run("spill", "--above", "auto", "--yes").exits(0).text())
        .contains("not above 10 GB");
    assertThat(shop.ctl().run("doctor").exits(0).text()).isEqualToIgnoringNewLines(NO_FINDINGS);
    shop.run("UPDATE outbox_slots SET spill_checked_at = now() - interval '61 minutes'");
    assertThat(shop.ctl().run("doctor").exits(0).err()).contains("No spill has checked slot");
    assertThat(shop.ctl().run("doctor", "--ignore", "spill-schedule").exits(0).err()).isEmpty();

    shop.run(
        "ALTER PUBLICATION %s DROP TABLE outbox"
            .formatted(shop.texts("SELECT pubname FROM pg_publication").get(0)));

    assertThat(shop.ctl().run("doctor").exits(1).out())
        .contains("WARNING outbox-problem (public.outbox)", "Impact: ", "outboxctl recover")
        .contains("connector-invalid", "The task delivers from the table")
        .doesNotContain("connector-failed", "slot-inactive", "The task fails")
        .doesNotContain(shop.rest().config(shop.name()).get("database.password").asText());
    shop.append(4, 4, 1);
    assertThat(shop.records(shop.topic(), 4)).as("delivered from the table").hasSize(4);

    operator.follow("outbox-problem");
    assertThat(operator.finding("connector-failed|connector-invalid|slot-inactive")).isEmpty();
  }

  @Test
  void should_be_silent_once_the_connector_has_replaced_a_lost_slot() throws Exception {
    install("--set=heartbeat.interval.ms=500");
    shop.rest().stop(shop.name());
    String slot = " FROM pg_replication_slots WHERE database = current_database()";
    shop.await("SELECT NOT active" + slot);
    shop.run("SELECT pg_drop_replication_slot(slot_name)" + slot);
    shop.run("SELECT outbox_write('%s', '1', 'Placed', '1')".formatted(shop.name()));
    JsonNode status = shop.ctl().run("status", "-o", "json").exits(1).json().at("/outboxes/0");
    assertThat(status.get("problem_code").asText()).isEqualTo("slot_missing");
    assertThat(status.get("pending").asInt()).isEqualTo(1);
    assertThat(status.get("table_bytes").asLong()).isPositive();

    shop.rest().resume(shop.name());

    assertThat(shop.records(shop.topic(), 1)).hasSize(1);
    shop.await("SELECT active" + slot);
    shop.await("SELECT problem IS NULL AND pending_rows = 0 FROM outbox_status");
    shop.ctl().run("status").exits(0);
    shop.ctl().run("doctor").exits(0);
  }

  @Test
  void should_be_silent_on_a_good_polling_setup_and_name_each_bad_topic() throws Exception {
    install("--relay=polling");
    shop.append(1, 3, 1);
    shop.records(shop.topic(), 3);
    assertThat(shop.ctl().run("doctor").exits(0).text()).isEqualToIgnoringNewLines("No findings.");
    String name = shop.name();

    shop.rest().stop(name);
    Wait.require(
        "no task",
        Installation.DEADLINE,
        () -> shop.rest().get("/connectors/" + name + "/status").get("tasks").isEmpty());
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", Installation.broker().bootstrapServers()))) {
      admin
          .createTopics(
              List.of(
                  topic("small", 6, Map.of("max.message.bytes", "20000")),
                  topic("compact", 6, Map.of("cleanup.policy", "compact")),
                  topic("unclean", 6, Map.of("unclean.leader.election.enable", "true")),
                  topic("single", 1, Map.of()),
                  topic("forever", 6, Map.of("retention.ms", "-1"))))
          .all()
          .get();
      admin.deleteTopics(List.of(shop.topic())).all().get();
      Wait.require(
          "the deletion",
          Installation.DEADLINE,
          () -> !admin.listTopics().names().get().contains(shop.topic()));
    }
    shop.run(
        "SELECT outbox_append('%s' || type, '1', 'Placed', '{}') FROM unnest('{small,compact,unclean,single}'::text[]) AS type"
            .formatted(name));
    consume(name + "forever.events");

    assertThat(findings(shop.ctl()))
        .containsExactlyInAnyOrder(
            "no-relay public.outbox",
            "connector-not-running connector " + name,
            "topic-missing topic " + shop.topic(),
            "topic-limit topic " + name + "small.events",
            "topic-below-batch topic " + name + "small.events",
            "topic-compacted topic " + name + "compact.events",
            "topic-unclean-election topic " + name + "unclean.events",
            "topic-partitions topic " + name + "single.events",
            "inbox-retention consumer shipping");
    assertThat(findings(shop.ctl(), "--trust-offsets", "--ignore", "topic-limit")).hasSize(7);

    for (String rule :
        List.of(
            "topic-below-batch",
            "topic-limit",
            "topic-compacted",
            "topic-unclean-election",
            "topic-missing",
            "connector-not-running")) {
      operator.follow(rule);
    }
  }

  @Test
  void should_check_the_other_servers_when_one_is_unreachable_or_privileges_are_missing()
      throws Exception {
    shop.installSchema();
    shop.run("CREATE ROLE %s LOGIN PASSWORD 'x' IN ROLE outbox_monitor".formatted(shop.name()));
    Ctl monitor = shop.ctl().with("OUTBOXCTL_URL", shop.url(shop.name(), "x")).withoutKafka();

    JsonNode result = monitor.run("doctor", "-o", "json").exits(1).json();
    assertThat(result.findValuesAsText("rule"))
        .containsExactly("slot-inactive", "no-connector", "status-unknown");
    assertThat(result.get("unchecked").toString()).contains("outbox_owner", "--bootstrap-server");
    assertThat(result.get("warnings").toString())
        .contains("would not drop slot", "OutboxCdcSource");

    Ctl wrongPassword = monitor.with("OUTBOXCTL_URL", shop.url(shop.name(), "wrong"));
    assertThat(wrongPassword.run("doctor").exits(3).out())
        .contains("Not checked. The database: Cannot reach", "no-connector");
    Ctl.PLAIN.run("doctor").exits(2);
  }

  @Test
  void should_end_with_the_reason_when_it_cannot_check_the_database() {
    Ctl ctl = Ctl.PLAIN.with("OUTBOXCTL_URL", shop.url(shop.postgres().user(), "wrong"));

    String text = ctl.run("doctor").exits(3).out();

    assertThat(text).doesNotContain("No findings");
    assertThat(text.lines()).last().asString().contains("The database", "password");
    assertThat(ctl.run("doctor", "-o", "json").json().path("error").asText()).contains("password");
  }

  @Test
  void should_name_a_setting_that_makes_the_connector_a_synchronous_standby() throws Exception {
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json"));
    shop.await("SELECT flush_lsn IS NOT NULL FROM pg_stat_replication");
    assertThat(shop.texts("SELECT application_name FROM pg_stat_replication"))
        .containsExactly("Debezium Streaming");
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    try {
      setSynchronousStandbys("FIRST 1 (standby1, *)");
      shop.await("SELECT sync_state = 'sync' FROM pg_stat_replication");
      assertThat(ctl.run("doctor").exits(1).out())
          .contains("ERROR synchronous-standby", "failover.md");

      setSynchronousStandbys("standby1");
      shop.await("SELECT sync_state = 'async' FROM pg_stat_replication");
      assertThat(ctl.run("doctor").exits(1).out())
          .contains("ERROR standby-blocks-commits", "Commits wait");

      shop.rest().stop(shop.name());
      shop.await("SELECT count(*) = 0 FROM pg_stat_replication");
      setSynchronousStandbys("ANY 1 (\"DEBEZIUM STREAMING\")");
      assertThat(ctl.run("doctor").exits(1).out()).contains("WARNING synchronous-standby");
      assertThat(ctl.run("install", "--dry-run").exits(0).err())
          .contains("synchronous_standby_names", "failover.md");
    } finally {
      setSynchronousStandbys("");
    }
  }

  private void setSynchronousStandbys(String value) throws SQLException {
    shop.run(
        "ALTER SYSTEM SET synchronous_standby_names = '%s'".formatted(value),
        "SELECT pg_reload_conf()");
    shop.await("SELECT current_setting('synchronous_standby_names') = '%s'".formatted(value));
  }

  @Test
  void should_name_the_server_settings_that_prevent_or_endanger_cdc() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server =
            PostgresServer.builder()
                .major(18)
                .setting("wal_level", "replica")
                .setting("idle_replication_slot_timeout", "1d")
                .start(folder);
        Connection connection = server.connect();
        Statement statement = connection.createStatement()) {
      SchemaScripts.OUTBOX.apply(connection);
      statement.execute(SchemaScripts.ADMIN.scripts().get(0).text());
      statement.execute(SchemaScripts.ADMIN.scripts().get(1).text());
      String url =
          "postgres://%s:%s@%s:%d/%s"
              .formatted(
                  server.user(),
                  server.password(),
                  server.host(),
                  server.port(),
                  connection.getCatalog());

      assertThat(findings(Ctl.PLAIN, "--url", url))
          .anyMatch(found -> found.startsWith("wal-level"))
          .anyMatch(found -> found.startsWith("slot-idle-timeout"));

      String report = Ctl.PLAIN.run("doctor", "--url", url).out();
      statement.execute(Operator.commands(report.substring(report.indexOf("wal-level"))).get(0));
      server.stop();
      server.start();
      Ctl.PLAIN.run("install", "--yes", "--url", url).exits(0);
      assertThat(findings(Ctl.PLAIN, "--url", url))
          .allMatch(found -> found.matches("slot-(inactive|idle-timeout).*"));
    }
  }

  @Test
  void should_accept_the_grants_after_following_its_fix_in_an_odd_schema() throws Exception {
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka().with("OUTBOXCTL_SCHEMA", "Odd 's");
    ctl.run("install", "--yes", "--inbox").exits(0);
    String functions = " ON ALL FUNCTIONS IN SCHEMA \"Odd 's\" ";
    shop.run(
        "REVOKE ALL"
            + functions
            + "FROM "
            + shop.texts("SELECT \"Odd 's\".outbox_role('writer')").get(0),
        "GRANT ALL" + functions + "TO PUBLIC",
        "REVOKE ALL ON \"Odd 's\".outbox FROM "
            + shop.texts("SELECT \"Odd 's\".outbox_role('relay')").get(0));
    assertThat(findings(ctl))
        .contains("grants-missing \"Odd 's\".outbox", "grants-unrelated \"Odd 's\".outbox");

    assertThat(ctl.with("OUTBOXCTL_SCHEMA", "").run("doctor").out())
        .contains("`outboxctl install --schema 'Odd '\\''s'`");
    ctl.run("install", "--yes").exits(0);
    ctl.run("doctor", "--ignore", "slot-inactive").exits(0);
  }

  private void install(String... options) {
    Stream<String> command =
        Stream.of("install", "--yes", "--schema=public", "--inbox", "--name", shop.name());
    shop.ctl().run(Stream.concat(command, Stream.of(options)).toArray(String[]::new)).exits(0);
  }

  private NewTopic topic(String type, int partitions, Map<String, String> settings) {
    return new NewTopic(shop.name() + type + ".events", partitions, (short) 1).configs(settings);
  }

  private void consume(String topic) throws SQLException {
    shop.run(
        "INSERT INTO inbox_progress (consumer, topic, partition, finished_to, started_to, run) VALUES ('shipping', '%s', 0, 0, 0, gen_random_uuid())"
            .formatted(topic));
  }

  private static List<String> findings(Ctl ctl, String... options) {
    String[] arguments =
        Stream.concat(Stream.of("doctor", "-o", "json"), Stream.of(options)).toArray(String[]::new);
    return ctl.run(arguments)
        .exits(1)
        .json()
        .get("findings")
        .valueStream()
        .map(found -> found.get("rule").asText() + " " + found.get("subject").asText())
        .toList();
  }
}
