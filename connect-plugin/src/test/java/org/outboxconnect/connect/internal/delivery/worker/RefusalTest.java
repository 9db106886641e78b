package org.outboxconnect.connect.internal.delivery.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.relay.internal.engine.Refusal;

class RefusalTest {

  @ParameterizedTest
  @CsvSource({
    "TOPIC_AUTHORIZATION_FAILED, true",
    "CLUSTER_AUTHORIZATION_FAILED, true",
    "TRANSACTIONAL_ID_AUTHORIZATION_FAILED, true",
    "SASL_AUTHENTICATION_FAILED, true",
    "NOT_ENOUGH_REPLICAS, true",
    "REQUEST_TIMED_OUT, true",
    "UNKNOWN_SERVER_ERROR, true",
    "MESSAGE_TOO_LARGE, false",
    "INVALID_RECORD, false",
    "INVALID_TIMESTAMP, false"
  })
  void should_blame_a_record_only_when_the_error_is_about_it(Errors error, boolean isOutage) {
    try (ProducerLink link = ProducerLink.register(Map.of("client.id", "test"))) {
      link.failed(error.exception(), "t");
      assertThat(link.hasFailedInOutage()).as("without commitRecord").isEqualTo(isOutage);
      assertThat(link.takeRefusal(false).isOutage()).as("from the broker").isEqualTo(isOutage);

      Refusal inSend = link.takeRefusal(true);
      link.failed(error.exception(), "t");
      assertThat(inSend.isOutage()).as("from send").isEqualTo(isOutage);
      assertThat(link.hasFailedInOutage()).isFalse();
    }
  }
}
