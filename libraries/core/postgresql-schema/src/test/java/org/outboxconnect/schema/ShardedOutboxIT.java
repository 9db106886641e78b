package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Two relays share an outbox: each aggregate comes out of one slot, and of no other. */
@ParameterizedClass(name = "PostgreSQL {0}")
@MethodSource("org.outboxconnect.schema.SharedPostgres#shardMajorsWithOldestInSoak")
@Tag("extended")
@Tag("repeat")
class ShardedOutboxIT {

  private final int major;
  private TestDatabase database;

  ShardedOutboxIT(int major) {
    this.major = major;
  }

  @BeforeEach
  void create() throws SQLException {
    database = Shards.database(major, 2);
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_deliver_each_aggregate_in_order_by_one_shard() throws Exception {
    List<String> aggregates = IntStream.range(0, 40).mapToObj(n -> "Bestellung ä€😀 " + n).toList();
    for (int round = 0; round < 2; round++) {
      String payload = Integer.toString(round);
      Event.write(
          database.admin(),
          aggregates.stream()
              .map(id -> anEvent().withAggregateId(id).withPayload(payload))
              .toArray(Event[]::new));
    }

    List<List<Map<String, String>>> shards = Shards.next(database, 2);

    assertThat(shards).allSatisfy(rows -> assertThat(rows).isNotEmpty());
    assertThat(ids(shards.get(0))).doesNotContainAnyElementsOf(ids(shards.get(1)));
    for (String aggregate : aggregates) {
      assertThat(shards.stream().flatMap(List::stream))
          .filteredOn(row -> row.get("aggregate_id").equals(aggregate))
          .extracting(row -> row.get("payload"))
          .containsExactly("0", "1");
    }
  }

  @Test
  void should_read_only_its_own_rows_from_the_table_when_one_slot_is_lost() throws Exception {
    database.run(
        "SELECT outbox_write('order', n::text, 'Placed', to_jsonb(n)) FROM generate_series(1, 20) AS n");
    List<List<Map<String, String>>> shards = Shards.next(database, 2);
    database.run("SELECT pg_drop_replication_slot('outbox_2_1')");

    assertThat(CdcRelay.deliverFromTable(database.admin(), "outbox_2_1", "outbox"))
        .isNotEmpty()
        .isEqualTo(shards.get(1).stream().map(row -> row.get("payload")).toList());
    assertThat(database.texts("SELECT id FROM outbox")).hasSameSizeAs(shards.get(0)).isNotEmpty();

    CdcRelay.settle(database.admin(), "outbox_2_0", "public.outbox", shards.get(0));
    assertThat(database.texts("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_change_nothing_when_the_files_are_run_twice() throws Exception {
    Event.write(database.admin(), anEvent());
    Shards.make(database, 2);

    assertThat(Shards.payloads(database, 2)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "outbox_2_1 FOR TABLE outbox",
        "outbox_2_1 FOR ALL TABLES",
        "outbox_2_1 FOR TABLES IN SCHEMA public",
        "outbox_2_1 FOR TABLE outbox WHERE (mod(hashtextextended(aggregate_id, 0) & 9223372036854775807, 2) = 0)"
      })
  void should_refuse_a_publication_that_has_other_rows(String publication) throws Exception {
    database.run(
        "DROP PUBLICATION outbox_2_1",
        "CREATE PUBLICATION " + publication + " WITH (publish = 'insert')");

    assertThatThrownBy(() -> Shards.make(database, 2))
        .hasMessageContaining("Publication \"outbox_2_1\" exists, but does not publish exactly")
        .hasMessageContaining("Hint: Each event has to belong to one shard.");
  }

  @Test
  void should_work_alike_when_the_names_are_odd_and_as_long_as_they_can_be() throws Exception {
    String slot = "s".repeat(59);
    String publication = "the-one.of%s;$1" + "p".repeat(44);
    set("outbox.table_name", "\"My Schema\".\"it's \"\"one\"\"\"");
    set("outbox.slot_name", slot);
    set("outbox.publication_name", publication);
    database.run("CREATE SCHEMA \"My Schema\"");
    Sql.texts(
        database.admin(),
        "SELECT outbox_create('My Schema', 'it''s \"one\"', ?, ?, 2)",
        slot,
        publication);
    Shards.make(database, 2);

    Event.call(
        database.admin(),
        "\"My Schema\".\"it's \"\"one\"\"_write\"",
        anEvent().withAggregateId("a"),
        anEvent().withAggregateId("b"),
        anEvent().withAggregateId("c"));

    int delivered = 0;
    for (String suffix : List.of("_2_0", "_2_1")) {
      String quoted = '"' + (publication + suffix).replace("\"", "\"\"") + '"';
      delivered += DecodedInserts.next(database.admin(), slot + suffix, quoted).size();
    }
    assertThat(delivered).isEqualTo(3);
  }

  private void set(String setting, String value) throws SQLException {
    Sql.texts(database.admin(), "SELECT set_config(?, ?, false)", setting, value);
  }

  private static Set<String> ids(List<Map<String, String>> rows) {
    return rows.stream().map(row -> row.get("aggregate_id")).collect(Collectors.toSet());
  }
}
