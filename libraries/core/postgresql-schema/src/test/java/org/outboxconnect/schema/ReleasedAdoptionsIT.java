package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.AdoptionFixture.MARKER;
import static org.outboxconnect.schema.AdoptionFixture.PENDING;
import static org.outboxconnect.schema.AdoptionFixture.SERIAL;
import static org.outboxconnect.schema.AdoptionFixture.STATE;
import static org.outboxconnect.schema.AdoptionFixture.UUID;
import static org.outboxconnect.schema.AdoptionFixture.call;
import static org.outboxconnect.schema.AdoptionFixture.insert;
import static org.outboxconnect.schema.AdoptionFixture.table;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Adoptions that schema V11 has made keep working, and are examined by the current rules. */
@Tag("extended")
class ReleasedAdoptionsIT {

  private static final int RELEASED = 11;
  private static final String CHECK = "CHECK ((published_at IS NULL) = (state <> 'sent'))";

  private AdoptionFixture app;

  @BeforeEach
  void installRelease() throws SQLException {
    TestDatabase database = TestDatabase.empty(19);
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, RELEASED)) {
      database.run(script.text());
    }
    app = new AdoptionFixture(database);
  }

  @AfterEach
  void drop() throws SQLException {
    app.close();
  }

  /** Without the admin files, which users may run later. */
  private void upgrade() throws SQLException {
    List<SchemaScripts.Script> scripts = SchemaScripts.OUTBOX.scripts();
    for (SchemaScripts.Script script : scripts.subList(RELEASED, scripts.size())) {
      app.run(script.text());
    }
  }

  @Test
  void should_keep_forwarding_with_the_same_uuids() throws SQLException {
    app.run(table(SERIAL, MARKER), call(), insert(1));
    upgrade();
    app.run(insert(2), "SET session_replication_role = replica", insert(3));
    app.run("RESET session_replication_role");

    assertThat(app.problem()).isEmpty();
    assertThat(app.cleanUp()).containsExactly(3);
    assertThat(app.findings()).containsExactly("old-trigger", "unsent");
    app.run(call("send_unpublished => true"), insert(4));
    assertThat(
            app.numbers(
                """
                SELECT payload FROM outbox, outbox_adoptions AS adoption
                WHERE outbox.id = outbox_event_id(adoption.id, headers ->> '__outbox.id') ORDER BY position\
                """))
        .containsExactly(1, 2, 3, 4);
    assertThat(app.findings()).isEmpty();
  }

  @Test
  void should_not_resend_a_table_without_a_marker() throws SQLException {
    app.run(table(UUID), insert(1), call("send_unpublished => true"), "DELETE FROM outbox");
    upgrade();

    app.run(call("send_unpublished => true"), insert(2));

    assertThat(app.forwarded()).containsExactly(2);
    assertThat(app.findings()).isEmpty();
  }

  @Test
  void should_report_a_guessed_state_and_accept_a_condition() throws SQLException {
    app.run(table(UUID, MARKER, STATE), call(), insert(1), "DELETE FROM outbox");
    upgrade();
    assertThat(app.findings()).containsExactly("old-trigger", "waiting");

    app.run(call(PENDING), insert(2, "state", "'cancelled'"), insert(3));

    assertThat(app.forwarded()).containsExactly(3);
    assertThat(app.findings()).isEmpty();
  }

  @Test
  void should_find_the_rows_behind_a_marker_that_is_always_set() throws SQLException {
    app.run(
        table(SERIAL, MARKER + " NOT NULL DEFAULT now()", "done boolean NOT NULL DEFAULT false"),
        insert(1),
        call());
    upgrade();

    assertThat(app.findings()).contains("waiting");
    assertThatThrownBy(app::cleanUp).hasMessageContaining("may be unpublished");
    app.run(call("waiting => 'NOT done'", "send_unpublished => true"));
    assertThat(app.forwarded()).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_finish_or_undo_an_adoption_that_failed_half_way(boolean finish) throws SQLException {
    app.run(
        table(SERIAL, MARKER, STATE, CHECK),
        insert(0, "state, published_at", "'sent', now()"),
        insert(1));
    assertThatThrownBy(() -> app.run(call())).hasMessageContaining("check constraint");
    assertThatThrownBy(() -> app.run(insert(2))).hasMessageContaining("check constraint");
    upgrade();

    app.run(finish ? call(PENDING) : "SELECT outbox_end_adoption('app.events')", insert(2));

    assertThat(app.forwarded()).isEqualTo(finish ? List.of(1, 2) : List.of());
    assertThat(app.problem()).isEmpty();
  }

  @Test
  void should_report_a_table_that_was_replaced_before_the_upgrade() throws SQLException {
    app.run(table(UUID, MARKER), call(), "DROP TABLE app.events", table(UUID, MARKER));

    upgrade();

    assertThat(app.findings()).containsExactly("replaced");
  }
}
