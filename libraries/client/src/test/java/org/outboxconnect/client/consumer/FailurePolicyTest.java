package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FailurePolicyTest {

  private static FailureAction decide(Throwable cause) {
    InboxMessage message =
        new InboxMessage(UUID.randomUUID(), new RecordPosition("t", 0, 0), "k", "{}", Map.of());
    return FailurePolicy.standard().decide(message, new IllegalStateException(cause));
  }

  @Test
  void should_wait_after_a_failure_to_connect_but_not_after_a_read_timeout() {
    assertThat(
            List.of(
                new ConnectException(),
                new UnknownHostException(),
                new HttpConnectTimeoutException(""),
                new SocketTimeoutException("Connect timed out")))
        .map(FailurePolicyTest::decide)
        .containsOnly(FailureAction.WAIT);
    assertThat(
            List.of(
                new SocketTimeoutException("Read timed out"),
                new HttpTimeoutException(""),
                new SocketException("Connection reset")))
        .map(FailurePolicyTest::decide)
        .containsOnly(FailureAction.RETRY);
  }
}
