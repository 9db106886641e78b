package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.postgres.QuarantinedEvents;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.outboxconnect.smt.internal.row.OutboxTables;

/** The guard sends a shortened quarantine record only if the whole event has been stored. */
class QuarantinedEventsTest {

  @Test
  void should_fail_when_it_is_interrupted_while_the_database_is_down() throws Exception {
    CapturedRow row = new OutboxTables().insertedBy(SampleOutbox.event()).orElseThrow();
    try (Socket notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String port = Integer.toString(notListening.getLocalPort());
      var events = new QuarantinedEvents(SampleOutbox.config(Map.of("database.port", port)));

      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> events.keep(row))
          .isExactlyInstanceOf(ConnectException.class)
          .hasMessageContainingAll("Cannot store", SampleOutbox.EVENT_ID, "restart the task");
    } finally {
      Thread.interrupted();
    }
  }
}
