package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.schema.Event.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Whom a commit wakes, and how often. */
@Tag("extended")
@ParameterizedClass(name = "PostgreSQL {0}")
@PostgresVersions
class NotifyIT {

  private static TestDatabase database;
  private static Connection relay;

  NotifyIT(int major) {} // JUnit wants to hand the version over, which listen uses

  @BeforeParameterizedClassInvocation
  static void listen(int major) throws SQLException {
    database = TestDatabase.withOutboxAndSlot(major);
    database.run("SELECT outbox_create_partitioned('public', 'daily')");
    relay = database.connect();
    for (String outbox : List.of("outbox", "daily")) {
      Sql.run(relay, "LISTEN \"%s\"".formatted(channel(outbox)));
    }
    Sql.run(relay, "LISTEN done");
  }

  @AfterParameterizedClassInvocation
  static void drop() throws SQLException {
    relay.close();
    database.close();
  }

  @BeforeEach
  void switchOff() throws SQLException {
    database.run("SELECT outbox_notify(false), outbox_notify(false, 'daily')");
  }

  @Test
  void should_notify_once_per_transaction_whatever_it_writes() throws Exception {
    database.run("SELECT outbox_notify(true)", "SELECT outbox_notify(true)");
    try (Connection service = database.connectAs("outbox_writer");
        Connection orm = database.connectAs("outbox_inserter")) {
      service.setAutoCommit(false);
      Event.call(service, "outbox_append", anEvent(), anEvent());
      service.setSavepoint();
      Event.call(service, "outbox_append", anEvent());
      Event.write(service, anEvent());
      assertThat(notifications()).as("before the commit").isEmpty();
      service.commit();
      assertThat(notifications()).containsExactly(channel("outbox"));

      Event.call(service, "outbox_append", anEvent());
      service.rollback();
      assertThat(notifications()).isEmpty();

      anEvent().withId(UUID.randomUUID()).insert(orm);
      assertThat(notifications()).containsExactly(channel("outbox"));
    }
  }

  @Test
  void should_notify_for_the_outbox_that_was_written_to_and_only_while_that_is_on()
      throws SQLException {
    database.run("SELECT outbox_notify(true, 'daily')");
    Event.call(database.admin(), "outbox_append", anEvent());
    assertThat(notifications()).isEmpty();
    Event.call(database.admin(), "daily_append", anEvent());
    assertThat(notifications()).containsExactly(channel("daily"));

    database.run("SELECT outbox_notify(false, 'daily')", "SELECT outbox_notify(false, 'daily')");
    Event.call(database.admin(), "daily_append", anEvent());
    assertThat(notifications()).isEmpty();
  }

  @Test
  void should_give_up_when_a_transaction_keeps_writing_to_the_table() throws SQLException {
    try (Connection service = database.connect()) {
      service.setAutoCommit(false);
      Event.call(service, "outbox_append", anEvent());

      assertThatThrownBy(() -> database.run("SELECT outbox_notify(true)"))
          .hasMessageContainingAll("outbox_notify: nothing was changed", "Hint: Call it again");
      service.commit();
    }
    database.run("SELECT outbox_notify(true)");
  }

  private static String channel(String outbox) throws SQLException {
    return "outbox." + database.texts("SELECT '%s'::regclass::oid".formatted(outbox)).get(0);
  }

  /** All that were sent up to now: PostgreSQL delivers them in the order of commits. */
  private static List<String> notifications() throws SQLException {
    database.run("NOTIFY done");
    List<String> channels = new ArrayList<>();
    while (!channels.contains("done")) {
      PGNotification[] received = relay.unwrap(PGConnection.class).getNotifications(60_000);
      assertThat(received).as("notifications within a minute").isNotEmpty();
      for (PGNotification notification : received) {
        assertThat(notification.getParameter()).isEmpty();
        channels.add(notification.getName());
      }
    }
    channels.remove("done");
    return channels;
  }
}
