package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("ci")
class AggregateLockIT {

  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("aggregate_lock");

  private final OutboxWriter writer =
      OutboxWriter.builder().mode(OutboxMode.RETAINED).lockAggregates(true).build();

  @Test
  void should_make_a_writer_of_the_same_aggregate_wait_for_the_commit() throws Exception {
    try (Connection first = database.begin();
        Connection second = database.begin();
        Connection other = database.begin()) {
      writer.append(first, event("42", "First"));
      CompletableFuture<Void> waiting =
          CompletableFuture.runAsync(() -> {
            try {
              writer.appendAll(second, List.of(event("41", "Unrelated"), event("42", "Third")));
              second.commit();
            } catch (SQLException e) {
              throw new AssertionError(e);
            }
          });
      await()
          .until(() ->
              database
                  .value(
                      "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                  .equals("1"));
      writer.append(other, event("43", "Unrelated"));
      other.commit();
      writer.append(first, event("42", "Second"));
      first.commit();
      waiting.join();
    }

    assertThat(
            database.query(
                "SELECT event_type FROM outbox WHERE aggregate_id = '42' ORDER BY position"))
        .containsExactly("First", "Second", "Third");
  }

  private static OutboxEvent event(String order, String type) {
    return OutboxEvent.of("order", order, type, "{}");
  }
}
