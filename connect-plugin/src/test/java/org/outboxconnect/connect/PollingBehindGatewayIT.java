package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.net.TcpProxy;

@Tag("extended")
class PollingBehindGatewayIT {

  @Test
  void should_resume_when_its_connections_are_dropped_silently() throws Exception {
    try (PollingDatabase database = new PollingDatabase();
        TcpProxy oldRoute = TcpProxy.to(database.server().host(), database.server().port());
        TcpProxy gateway = TcpProxy.to(oldRoute.host(), oldRoute.port())) {
      Map<String, String> settings = database.settings();
      settings.put("database.port", Integer.toString(gateway.port()));
      try (DrivenTask task = new DrivenTask(settings)) {
        task.rest(3);
        assertThat(oldRoute.connections()).isPositive();
        gateway.moveTo(database.server().port());
        oldRoute.stall();
        database.write("a", "1");

        long deadline = System.nanoTime() + Duration.ofSeconds(75).toNanos();
        List<SourceRecord> records = new ArrayList<>();
        while (records.isEmpty() && System.nanoTime() - deadline < 0) {
          records.addAll(task.poll());
        }

        assertThat(DrivenTask.payloads(records)).containsExactly("1");
      }
    }
  }
}
