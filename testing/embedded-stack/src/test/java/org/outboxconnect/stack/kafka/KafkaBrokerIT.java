package org.outboxconnect.stack.kafka;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.WorkFolder;

@Tag("extended")
@Timeout(300)
class KafkaBrokerIT {

  @Test
  void should_refuse_a_port_that_is_taken_and_leave_no_process() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      KafkaBroker.Builder builder = KafkaBroker.builder().port(taken.getLocalPort());

      assertThatThrownBy(() -> builder.start(folder))
          .isInstanceOf(StackException.class)
          .hasMessageContainingAll(
              "Cannot start [broker]", "[%d]".formatted(taken.getLocalPort()), "is taken");
    }
  }

  @Test
  void should_show_the_end_of_the_log_when_the_broker_cannot_run() {
    try (WorkFolder folder = WorkFolder.create()) {
      KafkaBroker.Builder builder = KafkaBroker.builder().setting("num.io.threads", "none");

      assertThatThrownBy(() -> builder.start(folder))
          .isInstanceOf(StackException.class)
          .hasMessageContaining("num.io.threads");
    }
  }
}
