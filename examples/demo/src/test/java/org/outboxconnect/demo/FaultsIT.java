package org.outboxconnect.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;

/** A demo that can't fail shows nothing: services with a fault must be found out. */
@Tag("soak")
class FaultsIT {

  // After the warm-up, so that the run waits only once for events that never arrive.
  private static final List<Order> WITHOUT_EVENT =
      IntStream.range(1900, 1905).mapToObj(Order::ofEvent).toList();
  private static final List<Order> WITHOUT_ORDER =
      IntStream.range(100, 103).mapToObj(Order::ofEvent).toList();

  @Test
  void should_report_lost_uncommitted_and_duplicated_events() {
    DemoParts faulty =
        new DemoParts(
            FaultsIT::writeNonAtomically, inbox -> (connection, event) -> InboxOutcome.FIRST_TIME);

    RunDemo run = RunDemo.with(faulty, "--events", "2000", "--rate", "1000", "--mode", "retained");

    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.BROKEN_PROMISE);
    assertThat(run.count("written")).isEqualTo(2000 - 3);
    assertThat(run.count("lost")).isEqualTo(5);
    assertThat(run.count("applied")).isEqualTo(2000 - 5);
    assertThat(run.count("outbox_rows")).isEqualTo(2000 - 5);
    assertThat(run.count("duplicates_applied")).isPositive().isEqualTo(run.count("redelivered"));
    assertThat(run.err())
        .contains(
            "GUARANTEE VIOLATED. Delivery: 5 ",
            "GUARANTEE VIOLATED. Atomicity: 3 ",
            "GUARANTEE VIOLATED. Deduplication: ");
  }

  /** Commits the event and the order separately, and skips one of the two for a few orders. */
  private static void writeNonAtomically(
      OutboxWriter outbox, Connection connection, Order order, OutboxEvent event)
      throws SQLException {
    if (!WITHOUT_EVENT.contains(order)) {
      outbox.append(connection, event);
      connection.commit();
    }
    if (!WITHOUT_ORDER.contains(order)) {
      OutboxTransaction.change(connection, order, event);
      connection.commit();
    }
  }
}
