package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.schema.SchemaScripts;

/** The commands that doctor recommends lead to a healthy outbox. */
@Tag("extended")
class AdviceIT {

  private static final int RELEASED = 11;

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_bring_back_a_slot_that_was_dropped_for_good() throws Exception {
    shop.installSchema();
    shop.run("SELECT outbox_set_relay('cdc')");
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    ctl.run("drop-slot", "--yes").exits(0);
    assertThat(problemCode(ctl).asText()).isEqualTo("slot_dropped");

    assertThat(fix(ctl, "outbox-problem")).contains("`outboxctl recover`");
    ctl.run("recover", "--yes").exits(0);

    assertThat(problemCode(ctl).isNull()).isTrue();
  }

  @Test
  void should_lead_from_a_released_schema_to_the_current_one() throws Exception {
    install(RELEASED, "outbox");
    write(1);
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    assertOnlyInstallWorks(ctl);
    ctl.run("install", "--yes").exits(0);
    assertThat(problemCode(ctl).isNull()).isTrue();

    for (SchemaScripts.Script script : SchemaScripts.INBOX.scripts().subList(0, 6)) {
      shop.run(script.text());
    }
    assertThat(ctl.run("doctor", "--ignore", "slot-inactive").exits(1).out())
        .contains("the inbox is outdated", "install --inbox-only");
    assertThat(ctl.run("dead-letters", "list").exits(1).err())
        .contains("is older than V10", "outboxctl install --inbox-only");
    ctl.run("install", "--inbox-only", "--yes").exits(0);
    assertThat(ctl.run("doctor", "--ignore", "slot-inactive").exits(0).text())
        .doesNotContain("is outdated");
  }

  private static void assertOnlyInstallWorks(Ctl ctl) {
    for (String command :
        List.of(
            "status", "doctor", "recover --yes", "spill --yes", "parked list", "uninstall --yes")) {
      assertThat(ctl.run(command.split(" ")).exits(1).text())
          .as(command)
          .contains("The outbox in schema public is older than V37", "outboxctl install");
    }
  }

  @Test
  void should_repair_an_invalid_index_and_a_writer_that_does_not_inherit() throws Exception {
    shop.installSchema();
    shop.run(
        "CREATE ROLE %s NOINHERIT IN ROLE outbox_writer".formatted(shop.name()),
        "UPDATE pg_index SET indisvalid = false WHERE indexrelid = 'outbox_discarded_pkey'::regclass");
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();

    String advice = ctl.run("doctor", "--ignore", "slot-inactive").exits(0).err();
    for (String command : Operator.commands(advice)) {
      if (command.contains("INHERIT") || command.contains("INDEX")) {
        shop.run(command);
      }
    }

    assertThat(advice).contains("outbox_discarded_pkey is invalid", "without inheriting");
    assertThat(ctl.run("doctor").err()).doesNotContain("is invalid", "without inheriting");
  }

  @Test
  void should_name_the_constraints_that_a_pending_row_can_violate() throws Exception {
    shop.installSchema();
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    shop.run("CREATE UNIQUE INDEX harmless ON outbox (aggregate_id, id)");
    assertThat(ctl.run("doctor").err()).doesNotContain("can fail a write");

    shop.run(
        "CREATE UNIQUE INDEX once ON outbox (aggregate_id) INCLUDE (id)",
        "CREATE TABLE notes (event uuid CONSTRAINT noted REFERENCES outbox)");

    assertThat(ctl.run("doctor", "--ignore", "slot-inactive").exits(0).err())
        .contains("can fail a write", "foreign key noted of notes, unique index once.");
  }

  @ParameterizedTest(name = "a function of the user's is in the way: {0}")
  @ValueSource(booleans = {false, true})
  void should_find_write_functions_that_were_not_regenerated(boolean isNameTaken) throws Exception {
    shop.installSchema();
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    assertThat(ctl.run("doctor").text()).doesNotContain("not regenerated");
    shop.run("UPDATE outbox_registry SET relay = 'polling'");
    if (isNameTaken) {
      shop.run("CREATE FUNCTION outbox_append(int) RETURNS int LANGUAGE sql AS 'SELECT 1'");
    }

    String advice = ctl.run("doctor").err();

    assertThat(advice).contains("The write functions of public.outbox were not regenerated");
    assertThat(advice.contains("A function of another origin")).isEqualTo(isNameTaken);
    assertThat(ctl.run("doctor").err()).as("doctor changes nothing").contains("not regenerated");
    shop.run("DROP FUNCTION IF EXISTS outbox_append(int)");
    for (String command : Operator.commands(advice)) {
      if (command.contains("outbox_regenerate")) {
        shop.run(command);
      }
    }
    assertThat(ctl.run("doctor").text()).doesNotContain("not regenerated");
  }

  @Test
  void should_replace_a_publication_with_capitals_and_keep_the_events_in_its_slot()
      throws Exception {
    install(RELEASED, "OrderEvents");
    write(1);
    assertThat(shop.texts("SELECT id FROM outbox")).isEmpty();
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    assertThat(ctl.run("install", "--yes").text())
        .contains("`outboxctl recover --connect URL --publication outbox_events`");
    write(2);
    assertThat(ctl.run("recover", "--yes").exits(2).err()).contains("--publication");
    ctl.run("recover", "--yes", "--publication=Orders").exits(2);

    ctl.run("recover", "--yes", "--publication=outbox_events").exits(0);

    write(3);
    shop.start(
        shop.connector("outbox-cdc.json")
            .with("slot.name", "billing")
            .with("publication.name", "outbox_events"));
    assertThat(shop.records(shop.topic(), 3))
        .extracting(ConsumerRecord::value)
        .containsExactly("1", "2", "3");
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'billing'");
    ctl.run("doctor").exits(0);
  }

  @Test
  void should_say_to_rename_it_back_when_the_schema_was_renamed() throws Exception {
    shop.installSchema();
    shop.run("ALTER SCHEMA public RENAME TO \"Sales\"");
    Ctl ctl = shop.ctl().withoutConnect().withoutKafka();
    String repair = "ALTER SCHEMA \"Sales\" RENAME TO public";

    for (String command : List.of("doctor", "status", "recover", "install --schema=Sales")) {
      assertThat(ctl.run(command.split(" ", -1)).exits(1).text()).as(command).contains(repair);
    }
    shop.run(repair);

    write(1);
    ctl.run("doctor", "--ignore", "slot-inactive").exits(0);
  }

  /** By hand, because the files in admin/ refuse some of what earlier versions accepted. */
  private void install(int version, String publication) throws SQLException {
    List<SchemaScripts.Script> migrations = SchemaScripts.OUTBOX.scripts().subList(0, version);
    shop.run(migrations.stream().map(SchemaScripts.Script::text).toArray(String[]::new));
    shop.run(
        "SELECT outbox_create('public', 'outbox', 'billing', '%s')".formatted(publication),
        SchemaScripts.ADMIN.scripts().get(0).text(),
        "CREATE PUBLICATION \"%s\" FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')"
            .formatted(publication),
        "SELECT pg_create_logical_replication_slot('billing', 'pgoutput')");
    shop.createRelayUser();
  }

  private void write(int number) throws SQLException {
    shop.run("SELECT outbox_write('%s', 'a', 'Placed', '%d')".formatted(shop.name(), number));
  }

  private static JsonNode problemCode(Ctl ctl) {
    return ctl.run("status", "-o", "json").json().at("/outboxes/0/problem_code");
  }

  private static String fix(Ctl ctl, String rule) {
    JsonNode findings = ctl.run("doctor", "-o", "json").exits(1).json().get("findings");
    return findings
        .valueStream()
        .filter(found -> found.get("rule").asText().equals(rule))
        .map(found -> found.get("fix").asText())
        .findFirst()
        .orElseThrow(() -> new AssertionError(findings.toString()));
  }
}
