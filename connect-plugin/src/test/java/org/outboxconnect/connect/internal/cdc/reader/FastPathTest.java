package org.outboxconnect.connect.internal.cdc.reader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

class FastPathTest {

  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "database.hostname",
              "db",
              "database.dbname",
              "shop",
              "database.user",
              "relay",
              "topic.prefix",
              "outbox"));

  @Test
  void should_be_used_only_with_the_bundled_debezium() {
    CdcConfig config = new CdcConfig(settings);

    assertThat(FastPath.obstacle(config, DebeziumStream.connector().version())).isEmpty();
    assertThat(FastPath.obstacle(config, "3.7.2.Final"))
        .get()
        .asString()
        .contains("not 3.7.2.Final");
  }

  @ParameterizedTest
  @CsvSource({
    "fast.path.enabled, false",
    "driver.socketFactory, com.example.Sockets",
    "database.connection.factory.class, com.example.Connections",
    "database.socketFactory, com.example.Sockets",
    "sourceinfo.struct.maker, com.example.Source"
  })
  void should_not_override_a_users_setting(String key, String value) {
    settings.put(key, value);

    assertThat(FastPath.obstacle(new CdcConfig(settings), FastPath.TESTED_DEBEZIUM))
        .get()
        .asString()
        .contains(key);
  }
}
