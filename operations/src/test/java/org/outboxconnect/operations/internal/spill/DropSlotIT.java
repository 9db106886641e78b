package org.outboxconnect.operations.internal.spill;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

@Tag("extended")
class DropSlotIT {

  private static final String SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE database = current_database()";

  @RegisterExtension final Installation shop = new Installation();

  @BeforeEach
  void install() throws SQLException {
    shop.installSchema();
  }

  @ParameterizedTest
  @ValueSource(strings = {"install", "recover"})
  void should_let_a_running_connector_deliver_without_a_slot_until_it_is_brought_back(
      String command) throws Exception {
    shop.start(shop.connector("outbox-cdc.json"));
    shop.write(1, 2);
    shop.delivered(2);
    assertThat(ctl().run("drop-slot", "--dry-run").exits(0).out()).contains("dropped for good");
    ctl().answering("n").run("drop-slot").exits(1);
    assertThat(shop.texts(SLOTS)).containsExactly("outbox");

    ctl().answering("y").run("drop-slot").exits(0);

    shop.write(3, 4);
    shop.delivered(4);
    // The connector would create a missing slot once Kafka has acknowledged a heartbeat.
    shop.await(
        "SELECT acknowledged > '%s'::timestamptz + '2s' FROM outbox_heartbeat"
            .formatted(shop.texts("SELECT now()").get(0)));
    assertThat(shop.texts(SLOTS)).isEmpty();
    assertThat(ctl().run("drop-slot").exits(0).out()).contains("Nothing to do");

    shop.ctl().run(command, "--yes").exits(0);

    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    shop.write(5, 6);
    assertThat(shop.delivered(6)).containsExactly("1", "2", "3", "4", "5", "6");
    shop.await(
        "SELECT pending_rows = 0 AND problem IS NULL AND possible_gap IS NULL FROM outbox_status");
  }

  @ParameterizedTest
  @ValueSource(strings = {"spill", "drop-slot"})
  void should_lose_no_event_of_a_superuser_that_deletes_its_own_rows(String command)
      throws Exception {
    shop.run("SELECT outbox_cdc_register('outbox', 'outbox')");
    List<String> payloads = IntStream.rangeClosed(1, 20).mapToObj(String::valueOf).toList();
    for (String payload : payloads) {
      shop.run(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), '%s', 'a', 'Placed', '%2$s'); DELETE FROM outbox WHERE payload = '%2$s'"
              .formatted(shop.name(), payload));
    }

    ctl().run(command, "--yes").exits(0);
    assertThat(shop.texts(SLOTS)).isEmpty();

    shop.start(shop.connector("outbox-cdc.json"));
    assertThat(shop.delivered(20)).isEqualTo(payloads);
    shop.await("SELECT count(*) = 0 FROM outbox");
    assertThat(shop.texts("SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
  }

  @Test
  void should_drop_a_slot_that_remains_after_a_switch_to_polling() throws Exception {
    shop.run(
        "SELECT outbox_cdc_register('outbox', 'outbox')",
        "SELECT outbox_create_polling('outbox'), outbox_set_relay('polling')");

    ctl().run("drop-slot", "--yes").exits(0);

    assertThat(shop.texts(SLOTS)).isEmpty();
    assertThat(shop.texts("SELECT problem FROM outbox_status")).containsOnlyNulls();
  }

  @Test
  void should_name_the_remedy_when_the_reader_keeps_the_slot() throws Exception {
    shop.start(shop.releasedDebezium());
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");

    assertThat(ctl().run("drop-slot", "--yes", "--timeout=1s").exits(1).err())
        .contains("still being read", "stop its connector");

    shop.stopConnector();
    ctl().run("drop-slot", "--yes").exits(0);
    assertThat(shop.texts(SLOTS)).isEmpty();
  }

  private Ctl ctl() {
    return shop.ctl().withoutConnect();
  }
}
