package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.server.Sql;

/** A name that install passes to another system works, or is refused before any change. */
@Tag("extended")
class NamesIT {

  private static final String TOO_LONG = "a".repeat(64);

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_refuse_a_name_before_the_first_step() throws Exception {
    for (String option :
        List.of(
            "--publication=OrderEvents",
            "--publication=order events",
            "--publication=a,b",
            "--publication=it's",
            "--publication=" + TOO_LONG,
            "--url=" + createDatabase("shop+1"),
            "--url=" + createDatabase(TOO_LONG),
            "--slot=Orders",
            "--slot=" + TOO_LONG,
            "--schema=" + TOO_LONG,
            "--outbox=" + TOO_LONG,
            "--name=" + TOO_LONG,
            "--name=pg_orders",
            "--db-user=" + TOO_LONG,
            "--db-user=relay ",
            "--db-user=public",
            "--writer=" + TOO_LONG,
            "--connector=..",
            "--connector=shop/orders",
            "--connector=a\tb",
            "--connector=" + TOO_LONG.repeat(4))) {
      assertThat(shop.ctl().run("install", "--yes", option).code()).as(option).isEqualTo(2);
      assertThat(shop.texts(InstallIT.LEFTOVERS)).as(option).isEmpty();
    }
  }

  @Test
  void should_adopt_from_a_publication_with_capitals_only_into_a_slot_of_its_own()
      throws Exception {
    shop.run(
        "CREATE TABLE events (id uuid PRIMARY KEY, aggregate_type text, aggregate_id text, event_type text, payload jsonb)",
        "CREATE PUBLICATION \"OrderEvents\" FOR TABLE events",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')",
        "INSERT INTO events VALUES (gen_random_uuid(), 'order', '1', 'Placed', '{}')");
    Ctl ctl = shop.ctl().withoutConnect();
    String[] adopt = {"install", "--yes", "--adopt=events", "--adopt-arg=slot_name=debezium"};

    assertThat(ctl.run(adopt).exits(2).err()).contains("OrderEvents", "without --adopt");
    assertThat(shop.texts("SELECT proname FROM pg_proc WHERE proname ~ '^outbox'")).isEmpty();

    ctl.run("install", "--yes").exits(0);
    ctl.run(adopt).exits(0);
    assertThat(
            shop.texts(
                "SELECT count(*) FROM outbox_read_slot('outbox', 'outbox', NULL, current_user, ARRAY['outbox'::regclass::oid])"))
        .containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cdc", "polling"})
  void should_deliver_when_names_have_capitals_spaces_and_dots(String relay) throws Exception {
    Ctl ctl =
        shop.ctl()
            .with("OUTBOXCTL_URL", createDatabase("Shop Db.1 " + relay))
            .with("OUTBOXCTL_SCHEMA", "My Schema.1")
            .with("OUTBOXCTL_CONNECTOR", "Shop Orders.v1+eu;? " + TOO_LONG + relay);

    ctl.run(
            "install",
            "--yes",
            "--timeout=60s",
            "--relay=" + relay,
            "--outbox=\"Order Events.1\"",
            "--db-user=Relay User." + relay,
            relay.equals("cdc") ? "--publication=größe.order-events" : "--test-event",
            relay.equals("cdc") ? "--set=heartbeat.interval.ms=300" : "--set=tasks.max=1",
            "--name=odd_names")
        .exits(0);

    ctl.run("doctor").exits(0);
    ctl.run("recover", "--yes").exits(0);
    ctl.run("uninstall", "--yes").exits(0);
    assertThat(shop.rest().get("/connectors")).isEmpty();
  }

  /** Returns its URL. */
  private String createDatabase(String name) throws SQLException {
    shop.run("CREATE DATABASE " + Sql.identifier(name));
    return shop.url(shop.postgres().user(), shop.postgres().password())
        .replace(shop.name(), URLEncoder.encode(name, UTF_8).replace("+", "%20"));
  }
}
