package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** What a write does when it renews its check. Nothing reads the slot, so nothing is cached. */
@ParameterizedClass(name = "PostgreSQL {0}")
@ValueSource(ints = {14, 18})
@Tag("extended")
class WriterRenewalIT {

  private static final String WRITE =
      "SELECT outbox_write('o', 'a', 'E', '1', id => gen_random_uuid())";
  private static final String COPIES = "SELECT count(*) FROM outbox_copies";

  private final int major;
  private TestDatabase database;

  WriterRenewalIT(int major) {
    this.major = major;
  }

  @BeforeEach
  void create() throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    CdcRelay.copyEverything(database.admin());
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_ask_only_once_whether_to_copy_every_event() throws SQLException {
    assertThat(callsOfThreeWrites()).containsExactly("outbox_needs_copies|1", "outbox_write|3");
    assertThat(database.texts(COPIES)).containsExactly("3");
  }

  @Test
  void should_call_no_function_while_the_relay_is_healthy() throws SQLException {
    database.run("SELECT outbox_set_copy_after('default')", CdcRelay.BEAT);

    assertThat(callsOfThreeWrites()).containsExactly("outbox_write|3");
    assertThat(database.texts(COPIES)).containsExactly("0");
  }

  @Test
  void should_not_keep_the_answer_not_to_copy() throws SQLException {
    database.run("UPDATE outbox_copying SET healthy_age = NULL", WRITE, CdcRelay.BEAT, WRITE);

    assertThat(database.texts(COPIES)).containsExactly("1");
  }

  @Test
  void should_stop_copying_with_the_next_check_when_the_connector_has_left_the_slot()
      throws SQLException {
    database.run(WRITE, "SELECT outbox_end_copying('outbox')", WRITE);

    assertThat(database.texts(COPIES)).containsExactly("0");
  }

  @Test
  void should_order_a_copy_before_that_of_an_event_which_its_trigger_writes() throws SQLException {
    database.run(
        "CREATE FUNCTION follow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM public.outbox_write('o', 'a', 'Second', '2'); RETURN NULL; END $$",
        "CREATE TRIGGER follow AFTER INSERT ON outbox FOR EACH ROW WHEN (NEW.event_type = 'E') EXECUTE FUNCTION follow()",
        WRITE);

    assertThat(database.texts("SELECT event ->> 'payload' FROM outbox_copies ORDER BY lsn"))
        .containsExactly("1", "2");
  }

  @Test
  void should_store_no_copy_of_a_row_that_a_trigger_has_skipped() throws SQLException {
    database.run(
        "CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
        "CREATE TRIGGER skip BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION skip()");

    assertThatThrownBy(() -> database.run(WRITE)).hasMessageContaining("trigger");
    assertThat(database.texts(COPIES)).containsExactly("0");
  }

  @Test
  void should_copy_the_stored_row_with_columns_that_are_named_like_variables() throws SQLException {
    database.run(
        "ALTER TABLE outbox ADD inserted int DEFAULT 1, ADD place int DEFAULT 2, ADD event int DEFAULT 3",
        WRITE);

    assertThat(
            database.texts(
                "SELECT event ->> 'inserted', event ->> 'place', event ->> 'event', event ->> 'id' = event_id::text FROM outbox_copies"))
        .containsExactly("1|2|3|t");
    assertThat(database.texts("SELECT FROM outbox")).isEmpty();
  }

  /**
   * Counts the calls of functions, except that of the event rules. An inlined function is not
   * counted. Planning also calls functions, so it is done before.
   */
  private List<String> callsOfThreeWrites() throws SQLException {
    try (Connection writer = database.connect()) {
      Sql.run(writer, "BEGIN", WRITE, "ROLLBACK");
      Sql.run(writer, "SET track_functions = 'all'", "BEGIN", WRITE, WRITE, WRITE);
      List<String> calls =
          Sql.texts(
              writer,
              "SELECT funcname, calls FROM pg_stat_xact_user_functions WHERE funcname <> 'outbox_check_event' ORDER BY 1");
      Sql.run(writer, "COMMIT");
      return calls;
    }
  }
}
