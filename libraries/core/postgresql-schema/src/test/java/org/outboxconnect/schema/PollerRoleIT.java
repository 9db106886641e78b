package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The polling relay can do its work and write no event; others see of parked events what they need.
 */
@Tag("extended")
@ParameterizedClass(name = "PostgreSQL {0}")
@PostgresVersions
class PollerRoleIT {

  private static TestDatabase database;

  PollerRoleIT(int major) {} // JUnit wants to hand the version over, which create uses

  @BeforeParameterizedClassInvocation
  static void create(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    database.run(
        "DROP ROLE IF EXISTS poller, oncall, bystander, watcher",
        "CREATE ROLE poller LOGIN IN ROLE outbox_poller",
        "CREATE ROLE oncall LOGIN IN ROLE outbox_housekeeper",
        "CREATE ROLE watcher LOGIN IN ROLE outbox_monitor",
        "CREATE ROLE bystander LOGIN IN ROLE outbox_writer, outbox_inserter, outbox_relay");
  }

  @AfterParameterizedClassInvocation
  static void drop() throws SQLException {
    database.close();
  }

  @BeforeEach
  void append() throws SQLException {
    database.removeRows("TRUNCATE outbox, outbox_parked");
    Event.call(database.admin(), "outbox_append", anEvent());
  }

  @Test
  void should_let_each_do_its_part_when_an_event_is_parked() throws Exception {
    try (Connection poller = database.connectAs("poller");
        Connection watcher = database.connectAs("watcher");
        Connection oncall = database.connectAs("oncall")) {
      Sql.run(
          poller,
          "SELECT * FROM outbox WHERE published_at IS NULL ORDER BY position FOR NO KEY UPDATE",
          "SELECT last_value FROM outbox_position_seq",
          "INSERT INTO outbox_parked SELECT id, aggregate_type, aggregate_id, 'x', 1, now(), now(),"
              + " 'retrying' FROM outbox",
          "UPDATE outbox_parked SET state = 'parked', attempts = attempts + 1, last_at = now()");

      assertThat(
              Sql.texts(
                  watcher, "SELECT aggregate_type, reason, attempts, state FROM outbox_parked"))
          .containsExactly("Order|x|2|parked");
      assertThat(Sql.texts(oncall, "SELECT outbox_release()")).containsExactly("1");
      Sql.run(poller, "UPDATE outbox_parked SET state = 'parked' WHERE state = 'released'");
      assertThat(
              Sql.texts(oncall, "SELECT outbox_discard(ARRAY(SELECT event_id FROM outbox_parked))"))
          .containsExactly("1");

      Sql.run(
          poller,
          "UPDATE outbox SET published_at = clock_timestamp()",
          "DELETE FROM outbox_parked");
    }
  }

  /** Each statement is one that the owner may run. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "poller    | INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'Order', '42', 'OrderPlaced', '{}')",
        "poller    | SELECT outbox_append('Order', '42', 'OrderPlaced', '{}')",
        "poller    | UPDATE outbox SET payload = '{}'",
        "poller    | DELETE FROM outbox",
        "poller    | SELECT nextval('outbox_position_seq')",
        "poller    | SELECT outbox_discard('{}')",
        "poller    | SELECT outbox_notify(true)",
        "oncall    | SELECT aggregate_id FROM outbox_parked",
        "oncall    | SELECT outbox_notify(true)",
        "oncall    | SELECT outbox_create_polling()",
        "watcher   | SELECT aggregate_id FROM outbox_parked",
        "watcher   | SELECT event_id FROM outbox_parked",
        "watcher   | SELECT outbox_release()",
        "bystander | SELECT state FROM outbox_parked",
        "bystander | SELECT outbox_release()",
        "bystander | SELECT outbox_discard('{}')",
      })
  void should_let_nobody_do_what_is_not_theirs(String login, String statement) throws Exception {
    try (Connection connection = database.connectAs(login);
        Connection owner = database.connectAs("outbox_owner")) {
      assertThatThrownBy(() -> Sql.run(connection, statement))
          .hasMessageContaining("permission denied");
      owner.setAutoCommit(false);
      Sql.run(owner, "SET LOCAL outbox.marking = on", statement);
      owner.rollback();
    }
  }

  @Test
  void should_need_no_right_to_replicate() throws SQLException {
    assertThat(
            database.texts(
                "SELECT rolreplication, rolcanlogin FROM pg_roles WHERE rolname = 'outbox_poller'"))
        .isEqualTo(List.of("f|f"));
  }
}
