package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What operators do with events that the polling relay could not publish. */
@Tag("ci")
@ParameterizedClass(name = "PostgreSQL {0}")
@PostgresVersions
class ParkedEventsIT {

  private static final String STATES =
      "SELECT aggregate_id, state, attempts FROM outbox_parked ORDER BY aggregate_id";
  private static final String UNPUBLISHED =
      "SELECT aggregate_id FROM outbox WHERE published_at IS NULL ORDER BY position";

  private static TestDatabase database;

  ParkedEventsIT(int major) {} // JUnit wants to hand the version over, which create uses

  @BeforeParameterizedClassInvocation
  static void create(int major) throws SQLException {
    database = TestDatabase.withOutbox(major);
    database.run("CREATE VIEW view_of_one AS SELECT * FROM outbox");
    database.run("SELECT outbox_create('public', 'second')");
  }

  @AfterParameterizedClassInvocation
  static void drop() throws SQLException {
    database.close();
  }

  /** Aggregate 1 is being tried, 2 and 3 are parked, 4 has no trouble. */
  @BeforeEach
  void park() throws SQLException {
    database.run("TRUNCATE outbox, outbox_parked");
    for (String aggregate : new String[] {"1", "2", "3", "4"}) {
      anEvent().withAggregateId(aggregate).insert(database.admin());
    }
    database.run(
        "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, attempts, state)"
            + " SELECT id, aggregate_type, aggregate_id, 'RecordTooLargeException', 5,"
            + " CASE aggregate_id WHEN '1' THEN 'retrying' ELSE 'parked' END"
            + " FROM outbox WHERE aggregate_id <> '4'");
  }

  @Test
  void should_release_all_events_when_none_is_named() throws SQLException {
    assertThat(database.texts("SELECT outbox_release()")).containsExactly("3");
    assertThat(database.texts(STATES))
        .containsExactly("1|released|0", "2|released|0", "3|released|0");
    assertThat(database.texts("SELECT outbox_release()")).containsExactly("0");
  }

  @Test
  void should_release_only_the_events_that_are_named() throws SQLException {
    assertThat(database.texts("SELECT outbox_release(%s)".formatted(idsOf("'2', '4'"))))
        .containsExactly("1");
    assertThat(database.texts(STATES))
        .containsExactly("1|retrying|5", "2|released|0", "3|parked|5");
  }

  @Test
  void should_mark_events_as_published_and_forget_them_when_they_are_discarded()
      throws SQLException {
    assertThat(database.texts("SELECT outbox_discard(%s)".formatted(idsOf("'2', '3'"))))
        .containsExactly("2");

    assertThat(database.texts(STATES)).containsExactly("1|retrying|5");
    assertThat(database.texts(UNPUBLISHED)).containsExactly("1", "4");
    assertThat(database.texts("SELECT outbox_cleanup('0')")).containsExactly("2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "outbox_discard(%s)   | which is not parked.", // with one that is being tried
        "outbox_discard(NULL) | outbox_discard: expected the ids of parked events, found NULL.",
        "outbox_discard(ARRAY[NULL]::uuid[]) | expected the ids of parked events, found NULL",
        "outbox_discard('{}', 'view_of_one') | outbox_discard: expected an outbox, found view_of_one.",
        "outbox_discard('{}', 'second')      | outbox_discard: outbox second has no table of parked events.",
        "outbox_release(outbox => 'second')  | outbox_release: outbox second has no table of parked events.",
        "outbox_release(outbox => NULL)      | outbox_release: expected an outbox, found NULL.",
        "outbox_create_polling('view_of_one')| outbox_create_polling: expected an outbox, found view_of_one.",
        "outbox_notify(NULL)                 | outbox_notify: expected enabled to be true or false, found NULL.",
        "outbox_notify(true, 'view_of_one')  | outbox_notify: expected an outbox, found view_of_one.",
      })
  void should_change_nothing_and_say_why_when_the_call_makes_no_sense(String call, String message)
      throws SQLException {
    assertThatThrownBy(() -> database.run("SELECT " + call.formatted(idsOf("'1', '2'"))))
        .hasMessageContainingAll(message, "Hint: ");

    assertThat(database.texts(STATES)).containsExactly("1|retrying|5", "2|parked|5", "3|parked|5");
    assertThat(database.texts(UNPUBLISHED)).hasSize(4);
  }

  private static String idsOf(String aggregates) {
    return "ARRAY(SELECT id FROM outbox WHERE aggregate_id IN (%s))".formatted(aggregates);
  }
}
