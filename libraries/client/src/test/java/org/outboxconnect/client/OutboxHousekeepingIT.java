package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("ci")
class OutboxHousekeepingIT {

  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("housekeeping");

  @Test
  void should_delete_only_what_the_relay_has_delivered() throws Exception {
    OutboxHousekeeping housekeeping =
        OutboxHousekeeping.of(database.dataSource()).retention(Duration.ZERO);
    database.execute("SELECT outbox_append('order', 'delivered', 'OrderPlaced', '{}')");
    database.execute("SELECT outbox_write('order', 'waiting', 'OrderPlaced', '{}')");
    database.relayed();
    assertThat(housekeeping.cleanUp()).isZero();

    database.execute("UPDATE outbox SET published_at = now() WHERE aggregate_id = 'delivered'");

    assertThat(housekeeping.retention(Duration.ofHours(1)).cleanUp()).isZero();
    assertThat(housekeeping.cleanUp()).isOne();
    assertThat(database.query("SELECT aggregate_id FROM outbox")).containsExactly("waiting");
  }

  @Test
  void should_create_and_drop_the_partitions_of_an_outbox_in_another_schema() throws Exception {
    String partitions = "SELECT count(*) FROM outbox_partitions('\"My shop\".\"Events\"')";
    database.execute("CREATE SCHEMA \"My shop\"");
    database.execute("SELECT outbox_create_partitioned('My shop', 'Events', 0)");
    database.execute("SELECT outbox_set_relay('polling', outbox => '\"My shop\".\"Events\"')");
    database.execute(
        "SELECT outbox_create_partitions('\"My shop\".\"Events\"', 0, current_date - 30)");
    assertThat(database.value(partitions)).isEqualTo("2");

    OutboxHousekeeping.of(database.dataSource()).table("My shop.Events").cleanUp();

    assertThat(database.value(partitions + " WHERE ends < now()")).isEqualTo("0");
    assertThat(database.value(partitions)).isEqualTo("8");
  }
}
