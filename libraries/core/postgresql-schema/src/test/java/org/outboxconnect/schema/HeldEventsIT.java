package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The events that OutboxCdcSource holds; the test makes the relay's calls with the relay's role.
 */
@Tag("ci")
class HeldEventsIT {

  private static final String HELD =
      "SELECT right(event_id::text, 1), state FROM outbox_held ORDER BY row_position";

  private TestDatabase database;
  private Connection relay;

  @AfterEach
  void drop() throws SQLException {
    relay.close();
    database.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox_append", "outbox_write"})
  void should_neither_settle_nor_offer_a_held_row_until_it_is_delivered(String function)
      throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    database.run(append(1).replace("outbox_append", function), append(2));
    hold("outbox", 1, "parked");

    assertThat(CdcRelay.deliver(database.admin())).containsExactly("1", "2");
    database.dropSlot();

    assertThat(CdcRelay.deliverFromTable(database.admin())).isEmpty();
    assertThat(database.texts("SELECT outbox_cleanup('0')")).containsExactly("1");
    assertThat(database.texts("SELECT payload, published_at FROM outbox"))
        .containsExactly("1|null");

    outcome(1, "delivered");

    assertThat(database.texts(HELD)).isEmpty();
    assertThat(database.texts("SELECT published_at IS NOT NULL FROM outbox"))
        .isEqualTo(function.equals("outbox_append") ? List.of("t") : List.of());
  }

  @Test
  void should_keep_the_partition_of_a_held_row_until_it_is_delivered() throws Exception {
    TestDatabase created = TestDatabase.withOutbox(19);
    DailyOutbox daily = DailyOutbox.create(created);
    daily.makeDay("2025-01-01");
    created.run("SET outbox.table_name = daily");
    SchemaScripts.ADMIN.apply(created.admin());
    start(created);
    for (int number = 1; number <= 2; number++) {
      database.run(
          DailyOutbox.insertAt("2025-01-01", false)
              .replace("outbox_uuidv7()", "'" + id(number) + "'"));
    }
    hold("daily", 1, "parked");

    CdcRelay.settle(relay, "outbox", "public.daily", DecodedInserts.next(database.admin()));
    daily.drop("{}");

    assertThat(database.texts("SELECT published_at IS NULL FROM daily ORDER BY id"))
        .containsExactly("t", "f");
    outcome("daily", 1, "delivered", "NULL");
    daily.drop("{}");
    assertThat(daily.partitions()).isEmpty();
  }

  @Test
  void should_keep_the_state_of_a_row_that_is_listed_again() throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    database.run(append(1), append(2));
    hold("outbox", 1, "parked");
    hold("outbox", 2, "queued");

    hold("outbox", 1, "queued");

    assertThat(database.texts(HELD)).containsExactly("1|parked", "2|queued");
  }

  @Test
  void should_let_the_housekeeper_release_and_discard_without_a_parked_table() throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    database.run("DROP TABLE outbox_parked");

    requireReleaseAndDiscard();
  }

  @Test
  void should_not_offer_a_discarded_event_again() throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    database.run(append(1));
    hold("outbox", 1, "parked");

    database.run("SELECT outbox_discard('{%s}')".formatted(id(1)));

    assertThat(database.texts(HELD)).isEmpty();
    assertThat(CdcRelay.deliverFromTable(database.admin())).isEmpty();
  }

  private void requireReleaseAndDiscard() throws SQLException {
    database.run(append(1), append(2), append(3));
    hold("outbox", 1, "parked");
    hold("outbox", 2, "parked");
    hold("outbox", 3, "queued");
    try (Connection housekeeper = database.connectAs("outbox_housekeeper")) {
      assertThatThrownBy(
              () -> Sql.run(housekeeper, "SELECT outbox_discard('{%s}')".formatted(id(3))))
          .hasMessageContaining("is not parked");
      assertThat(
              Sql.texts(
                  housekeeper, "SELECT outbox_discard('{%s}'), outbox_release()".formatted(id(2))))
          .containsExactly("1|1");
      assertThatThrownBy(() -> Sql.run(housekeeper, "SELECT aggregate_hash FROM outbox_held"))
          .hasMessageContaining("permission denied");
    }
    assertThat(database.texts(HELD)).containsExactly("1|queued", "3|queued");
    assertThat(database.texts("SELECT payload FROM outbox WHERE published_at IS NULL"))
        .containsExactlyInAnyOrder("1", "3");
  }

  @Test
  void should_report_ages_parked_events_and_problems() throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    Sql.run(relay, "SET outbox.parks = true", "SELECT outbox_beat()");
    database.run(append(1), append(2), append(3));
    hold("outbox", 1, "parked");
    assertThat(status()).isEqualTo("t|f|1|null");

    hold("outbox", 2, "topic_missing");
    assertThat(status()).isEqualTo("t|t|1|topic_missing");
    outcome(2, "topic_denied");
    assertThat(status()).isEqualTo("t|t|1|topic_denied");

    outcome(2, "queued");
    hold("outbox", 3, "queued");
    outcome("outbox", 3, "queued", "topic_unavailable");
    assertThat(status()).as("behind an older event").isEqualTo("t|t|1|topic_unavailable");

    Sql.run(relay, "RESET outbox.parks", "SELECT outbox_beat()");
    assertThat(status()).isEqualTo("t|t|1|held_stranded");
  }

  @Test
  void should_refuse_to_change_the_shards_while_an_event_is_held() throws Exception {
    start(TestDatabase.withOutboxAndSlot(19));
    database.run(append(1));
    hold("outbox", 1, "parked");

    assertThatThrownBy(() -> database.run(Shards.create(2))).hasMessageContaining("held");

    database.run("SELECT outbox_discard('{%s}')".formatted(id(1)), Shards.create(2));
  }

  private void start(TestDatabase created) throws SQLException {
    database = created;
    relay = database.connectAs("outbox_relay");
    CdcRelay.register(relay);
  }

  /** Holds an event as if the relay had read it two hours ago. */
  private void hold(String table, int number, String state) throws SQLException {
    Sql.run(relay, CdcRelay.hold(table, "id = '%s'".formatted(id(number)), "position", state));
    database.run(
        "UPDATE outbox_held SET committed_at = now() - interval '2 hours' WHERE event_id = '%s'"
            .formatted(id(number)));
  }

  private void outcome(int number, String outcome) throws SQLException {
    outcome("outbox", number, outcome, "NULL");
  }

  private void outcome(String table, int number, String outcome, String reason)
      throws SQLException {
    Sql.run(
        relay,
        "SELECT outbox_cdc_held_results('outbox', '%s', '{%d}', '{%s}', '{%s}', '{Order.events}', '{%s}')"
            .formatted(table, number, id(number), outcome, reason));
  }

  private String status() throws SQLException {
    return database
        .texts(
            "SELECT max_event_age > '1 hour', relay_delay > '1 hour', parked_events, problem_code FROM outbox_status")
        .get(0);
  }

  private static String append(int number) {
    return "SELECT outbox_append('Order', '42', 'Placed', '%d', id => '%s')"
        .formatted(number, id(number));
  }

  private static String id(int number) {
    return "00000000-0000-0000-0000-00000000000" + number;
  }
}
