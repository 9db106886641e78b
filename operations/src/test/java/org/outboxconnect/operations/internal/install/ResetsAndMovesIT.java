package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.operations.internal.UserDatabase.command;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.operations.internal.UserDatabase;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.Manual;
import org.outboxconnect.testing.RequiredTool;

/** What users do to the database of a running connector, and the connectors beside it. */
@Tag("extended")
class ResetsAndMovesIT {

  private static final String QUICK =
      " --set=heartbeat.interval.ms=300 --set=status.update.interval.ms=300";

  @RegisterExtension final Installation shop = new Installation();

  @ParameterizedTest
  @ValueSource(strings = {"public", "outbox_connect"})
  void should_repair_a_schema_reset_with_one_printed_command(String schema) throws Exception {
    install(shop.ctl(), "--schema " + schema);
    write(schema, 1);
    shop.records(shop.topic(), 1);

    reset(schema);
    SchemaMigrator.migrate(shop.dataSource(), SchemaScripts.OUTBOX, schema); // as the starter does
    write(schema, 2);
    Operator operator = new Operator(shop);
    String hint =
        operator
            .paste(
                "outboxctl recover %s --connect %s"
                    .formatted(operator.url(), Installation.connect().worker(0).restUrl()))
            .exits(1)
            .err();
    assertThat(shop.ctl().run("install", "--yes", "--name", shop.name()).exits(1).err())
        .as("it never takes the slot unasked")
        .contains("--slot " + shop.name());

    operator.paste(command(hint, "outboxctl install")).exits(0);
    write(schema, 3);

    assertThat(shop.records(shop.topic(), 3).stream().map(ConsumerRecord::value).distinct())
        .containsExactly("1", "2", "3");
    shop.await("SELECT problem IS NULL FROM %s.outbox_status".formatted(schema));
  }

  /** It can deadlock with one of the connector's frequent checks. */
  private void reset(String schema) {
    Wait.require(
        "the reset",
        Installation.DEADLINE,
        () -> {
          try {
            shop.run("DROP SCHEMA %1$s CASCADE; CREATE SCHEMA %1$s".formatted(schema));
            return true;
          } catch (SQLException failure) {
            assertThat(failure.getSQLState()).isEqualTo("40P01");
            return false;
          }
        });
  }

  @Test
  void should_never_take_the_slot_of_another_service() throws Exception {
    shop.run(
        "CREATE TABLE invoices (id int PRIMARY KEY)",
        "CREATE PUBLICATION theirs FOR TABLE invoices WITH (publish = 'insert', publish_via_partition_root = true)",
        "SELECT pg_create_logical_replication_slot('theirs', 'pgoutput')");
    String[] take = {
      "install", "--yes", "--slot=theirs", "--publication=theirs", "--schema=outbox_connect"
    };
    assertThat(shop.ctl().withoutConnect().run(take).exits(1).err()).contains("does not belong");

    shop.run(
        "CREATE PUBLICATION emptied WITH (publish = 'insert', publish_via_partition_root = true)");
    assertThat(
            shop.ctl()
                .withoutConnect()
                .run("install", "--yes", "--slot=theirs", "--publication=emptied")
                .exits(1)
                .err())
        .contains("does not belong");

    shop.run("DROP PUBLICATION theirs", "SELECT pg_drop_replication_slot('theirs')");
    shop.installSchema("theirs");
    shop.run("ALTER PUBLICATION theirs DROP TABLE outbox, outbox_heartbeat");
    assertThat(shop.ctl().withoutConnect().run(take).exits(1).err()).contains("does not belong");
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_connect", "public", "public.outbox_entry"})
  void should_print_one_pattern_that_keeps_our_tables_from_another_debezium(String place)
      throws Exception {
    String schema = place.split("\\.", -1)[0];
    String theirs = place.contains(".") ? "outbox_entry" : "orders";
    shop.run(
        "CREATE TABLE %s (id int PRIMARY KEY)".formatted(theirs),
        "INSERT INTO %s VALUES (1)".formatted(theirs),
        "CREATE PUBLICATION other FOR ALL TABLES");
    shop.ctl()
        .withoutConnect()
        .run("install", "--yes", "--shared-roles", "--inbox", "--schema", schema)
        .exits(0);
    shop.run(
        "SELECT %s.outbox_append('order', '1', 'Placed', '{}')".formatted(schema),
        "SELECT %s.inbox_first_time('c', gen_random_uuid())".formatted(schema));
    ConnectorFile other = plainDebezium();
    shop.start(other.with("snapshot.mode", "no_data"));
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'other'");

    Matcher pattern =
        Pattern.compile("add (\\S+) to its table.exclude.list")
            .matcher(shop.ctl().run("doctor").exits(1).out());
    assertThat(pattern.find()).isTrue();
    shop.rest().delete(other.name());
    String prefix = shop.name() + "_filtered";
    shop.start(
        other
            .named(prefix)
            .with("topic.prefix", prefix)
            .with("slot.name", prefix)
            .with("snapshot.mode", "initial")
            .with("table.exclude.list", pattern.group(1)));
    shop.records(prefix + ".public." + theirs, 1);
    shop.run("INSERT INTO %s VALUES (2)".formatted(theirs));
    shop.records(prefix + ".public." + theirs, 2);

    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", Installation.broker().bootstrapServers()))) {
      assertThat(admin.listTopics().names().get())
          .filteredOn(topic -> topic.startsWith(prefix))
          .hasSize(1);
    }
  }

  private ConnectorFile plainDebezium() {
    ConnectorFile file = shop.releasedDebezium().named(shop.name() + "_other");
    for (String key : file.keys()) {
      if (key.matches("(transforms|predicates|table|message|heartbeat).*")) {
        file = file.without(key);
      }
    }
    return file.with("slot.name", "other")
        .with("publication.name", "other")
        .with("topic.prefix", shop.name() + "_other")
        .with("database.user", shop.postgres().user())
        .with("database.password", shop.postgres().password());
  }

  /** It runs the commands of the manual. Blue's WAL is ahead, as that of a used server is. */
  @Test
  @RequiredTool("pg_dump")
  void should_report_no_gap_after_a_move_by_logical_replication() throws Exception {
    List<String> steps = Manual.marked("docs/operations/upgrading.md", "move");
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer first = UserDatabase.startServer(folder);
        PostgresServer second = UserDatabase.startServer(folder)) {
      UserDatabase blue = UserDatabase.create(first, shop.name()).withOrders();
      UserDatabase green = new UserDatabase(second, shop.name());
      String addresses = "export BLUE=%s GREEN=%s\n".formatted(blue.url(), green.url());
      for (int segment = 0; segment < 8; segment++) {
        blue.run("INSERT INTO orders DEFAULT VALUES", "SELECT pg_switch_wal()");
      }
      install(shop.ctl().with("OUTBOXCTL_URL", blue.url()), "--schema outbox_connect");
      String write =
          "SELECT outbox_connect.outbox_write('" + shop.name() + "', '1', 'Placed', '%d')";
      blue.run(write.formatted(1));
      shop.records(shop.topic(), 1);
      Wait.require(
          "an offset",
          Installation.DEADLINE,
          () ->
              !shop.rest()
                  .get("/connectors/%s/offsets".formatted(shop.name()))
                  .path("offsets")
                  .isEmpty());
      second.createDatabase(shop.name());
      blue.shell(
          "pg_dumpall --roles-only | grep -v 'ROLE %s[; ]' | psql -v ON_ERROR_STOP=1 %s"
              .formatted(first.user(), green.url()));

      blue.shell(addresses + steps.get(0));
      green.await("SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel");
      shop.rest().stop(shop.name());
      blue.await(
          "SELECT NOT active FROM pg_replication_slots WHERE slot_name = current_database()");
      blue.run(write.formatted(2));
      assertThat(steps.get(1)).isEqualTo("outboxctl drop-slot --url \"$BLUE\"\n");
      blue.ctl().answering("y").run("drop-slot").exits(0);
      blue.run(write.formatted(3));
      blue.shell(addresses + steps.get(2));
      green.run(write.formatted(4));
      blue.shell(addresses + steps.get(3));
      green.run(write.formatted(5)); // in the new slot, while older events wait in the table
      Ctl onGreen = shop.ctl().with("OUTBOXCTL_URL", green.url());
      blue.shell(
          "curl -fsS -X PATCH -H 'Content-Type: application/json' -d '{\"database.port\": \"%d\"}' %s/connectors/%s/config"
              .formatted(second.port(), Installation.connect().worker(0).restUrl(), shop.name()));
      assertThat(onGreen.run("recover", "--yes").exits(0).text())
          .doesNotContain("may have been lost");
      green.run(write.formatted(6));

      Wait.require(
          "all events",
          Installation.DEADLINE,
          () ->
              shop.records(shop.topic(), 6).stream()
                  .anyMatch(record -> record.value().equals("6")));
      assertThat(shop.records(shop.topic(), 6).stream().map(ConsumerRecord::value).distinct())
          .containsExactly("1", "2", "3", "4", "5", "6");
      assertThat(
              green.texts("SELECT concat(possible_gap, problem) FROM outbox_connect.outbox_status"))
          .containsExactly("");
      shop.rest().delete(shop.name());
    }
  }

  private void install(Ctl ctl, String options) {
    ctl.run(("install --yes --name " + shop.name() + QUICK + " " + options).split(" ")).exits(0);
  }

  private void write(String schema, int number) throws SQLException {
    shop.run(
        "SELECT %s.outbox_write('%s', '1', 'Placed', '%d')".formatted(schema, shop.name(), number));
  }
}
