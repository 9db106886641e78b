package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.source.SourceConnector;
import org.junit.jupiter.api.Test;

class MissingProviderTest {

  @Test
  void should_name_the_provider_in_each_error_when_a_reference_is_not_replaced() {
    Map<String, String> settings =
        Map.of(
            "database.hostname",
            "127.0.0.1",
            "database.port",
            "${env:OUTBOX_DB_PORT}",
            "database.dbname",
            "shop",
            "database.user",
            "relay");

    for (SourceConnector connector : List.of(new OutboxCdcSource(), new PollingOutboxSource())) {
      assertThat(connector.validate(settings).configValues())
          .flatMap(ConfigValue::errorMessages)
          .filteredOn(error -> error.contains("database.port"))
          .hasSize(2)
          .allMatch(error -> error.contains("config provider [env]"));
    }
  }
}
