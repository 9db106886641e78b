package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class ExplicitTopicsIT {
  private static final String WRITE =
      "SELECT outbox_%s_to('order', '1', 'Placed', %s, topic => %s)";
  private static final String POLLING =
      "SELECT outbox_polling_register('outbox', true) FROM set_config('outbox.explicit_topics', '%s', true)";
  private static final String CDC =
      "SELECT outbox_cdc_register('outbox', 'outbox', true) FROM set_config('outbox.explicit_topics', '%s', true)";

  private TestDatabase database;

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  private List<String> accepted() throws SQLException {
    List<String> accepted = new ArrayList<>();
    for (String topic : List.of("a", "b", "a_x.1", "a-x.1", "a_x.1 ")) {
      try {
        database.run(WRITE.formatted("append", "'{}'", "'" + topic + "'"));
        accepted.add(topic);
      } catch (SQLException e) {
        assertThat(e.getSQLState()).as("a pool keeps the connection").isEqualTo("55000");
      }
    }
    return accepted;
  }

  @ParameterizedTest
  @PostgresVersions
  void should_accept_what_the_current_relays_have_declared(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    assertThat(accepted()).isEmpty();
    database.run("SELECT outbox_allow_topics('{a_x.*}')");
    assertThat(accepted()).containsExactly("a_x.1");

    database.run(CDC.formatted("a,b"), "SELECT outbox_allow_topics('{a_x.*}')");
    assertThat(accepted()).containsExactly("a", "b");

    database.run(POLLING.formatted("b,a-x.1"));
    assertThat(accepted()).as("while both relay").containsExactly("b");
  }

  @Test
  void should_keep_accepting_during_a_rolling_deployment_and_stop_after_a_rollback()
      throws SQLException {
    database = TestDatabase.withOutbox(19);
    database.run(POLLING.formatted("a"), POLLING.formatted("a,b"), POLLING.formatted("a"));
    assertThat(accepted()).containsExactly("a", "b");

    database.run(
        "UPDATE outbox SET published_at = now()",
        "UPDATE outbox_relay_topics SET declared_at = now() - interval '61 seconds'",
        "SELECT outbox_polling_register('outbox', true)"); // as a released relay does

    assertThat(accepted()).isEmpty();
    assertThatThrownBy(() -> database.run("UPDATE outbox SET published_at = NULL"))
        .hasMessageContaining("Cannot replay events for topic");
  }

  @ParameterizedTest
  @ValueSource(strings = {"write", "append"})
  void should_keep_the_limits_of_other_events(String mode) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(19);
    database.run(CDC.formatted("a"), WRITE.formatted(mode, "to_jsonb(repeat('x', 899998))", "'a'"));

    assertThatThrownBy(
            () -> database.run(WRITE.formatted(mode, "to_jsonb(repeat('x', 901000))", "'a'")))
        .hasMessageContaining("exceeds 900000");
    assertThatThrownBy(() -> database.run(WRITE.formatted(mode, "NULL", "'a'")))
        .hasMessageContaining("not-null");
    assertThatThrownBy(() -> database.run(WRITE.formatted(mode, "'{}'", "NULL")))
        .hasMessageContaining("does not accept topic");
  }
}
