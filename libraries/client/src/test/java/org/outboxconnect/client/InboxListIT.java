package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.InboxOutcome.DUPLICATE;
import static org.outboxconnect.client.InboxOutcome.FIRST_TIME;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.schema.SchemaScripts;
import org.postgresql.ds.PGSimpleDataSource;

/** Many messages in one statement. */
@Tag("extended")
class InboxListIT {

  @RegisterExtension
  static final TestDatabase database = TestDatabase.named("inbox_list").with(SchemaScripts.INBOX);

  private static final int ROUNDS = 30;

  private final Inbox inbox = Inbox.forConsumer("shipping");
  private final UUID one = UUID.randomUUID();
  private final UUID two = UUID.randomUUID();
  private final UUID three = UUID.randomUUID();

  @Test
  void should_give_an_outcome_for_each_in_the_order_of_the_list() throws SQLException {
    recordAndCommit(List.of(two));

    assertThat(recordAndCommit(List.of(three, two, one, three)))
        .containsExactly(FIRST_TIME, DUPLICATE, FIRST_TIME, DUPLICATE);
    assertThat(recordAndCommit(List.of(one, two, three)))
        .containsExactly(DUPLICATE, DUPLICATE, DUPLICATE);
    assertThat(recordAndCommit(List.of())).isEmpty();
  }

  @Test
  void should_know_what_single_calls_have_recorded_and_the_other_way_round() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThat(inbox.record(connection, one)).isEqualTo(FIRST_TIME);
      assertThat(inbox.recordAll(connection, List.of(one, two)))
          .containsExactly(DUPLICATE, FIRST_TIME);
      assertThat(inbox.record(connection, two)).isEqualTo(DUPLICATE);
    }
  }

  @ParameterizedTest
  @CsvSource({"preferQueryMode, simple", "prepareThreshold, 1", "stringtype, unspecified"})
  void should_work_with_settings_of_the_driver(String setting, String value) throws SQLException {
    PGSimpleDataSource source = database.dataSource();
    source.setProperty(setting, value);
    try (Connection connection = source.getConnection()) {
      connection.setAutoCommit(false);

      assertThat(inbox.recordAll(connection, List.of(one, two, one)))
          .containsExactly(FIRST_TIME, FIRST_TIME, DUPLICATE);
      assertThat(inbox.recordAll(connection, List.of(two, three)))
          .containsExactly(DUPLICATE, FIRST_TIME);
    }
  }

  @Test
  void should_send_nothing_when_a_call_is_refused() throws SQLException {
    try (Connection connection = database.begin()) {
      assertThatThrownBy(() -> inbox.recordAll(connection, Collections.singletonList(null)))
          .isInstanceOf(NullPointerException.class);
      connection.setAutoCommit(true);
      assertThatThrownBy(() -> inbox.recordAll(connection, List.of(one)))
          .isInstanceOf(UnusableConnectionException.class)
          .hasMessageContaining("Cannot record 1 messages for consumer [shipping]");
    }
  }

  /** The lists run against each other; the control inserts in their own orders, and deadlocks. */
  @Test
  void should_not_deadlock_when_two_lists_overlap_in_opposite_orders() throws Exception {
    assertThat(everDeadlocks(inbox::recordAll)).isFalse();
    assertThat(everDeadlocks(this::oneByOne)).as("the control must show the fault").isTrue();
  }

  private List<InboxOutcome> oneByOne(Connection connection, List<UUID> ids) throws SQLException {
    List<InboxOutcome> outcomes = new ArrayList<>();
    for (UUID id : ids) {
      outcomes.add(inbox.record(connection, id));
    }
    return outcomes;
  }

  /** Ends with the first one: the server takes a second to notice. */
  private static boolean everDeadlocks(Recording recording) throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      List<UUID> ids = Stream.generate(UUID::randomUUID).limit(200).toList();
      List<UUID> reversed = new ArrayList<>(ids);
      Collections.reverse(reversed);
      CompletableFuture<Boolean> first =
          CompletableFuture.supplyAsync(() -> deadlocks(recording, ids));
      boolean second = deadlocks(recording, reversed);
      if (first.get() || second) {
        return true;
      }
    }
    return false;
  }

  private static boolean deadlocks(Recording recording, List<UUID> ids) {
    try (Connection connection = database.begin()) {
      recording.record(connection, ids);
      connection.commit();
      return false;
    } catch (SQLException e) {
      assertThat(e.getSQLState()).isEqualTo("40P01");
      return true;
    }
  }

  private List<InboxOutcome> recordAndCommit(List<UUID> ids) throws SQLException {
    try (Connection connection = database.begin()) {
      List<InboxOutcome> outcomes = inbox.recordAll(connection, ids);
      connection.commit();
      return outcomes;
    }
  }

  private interface Recording {
    List<InboxOutcome> record(Connection connection, List<UUID> ids) throws SQLException;
  }
}
