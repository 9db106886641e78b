package org.outboxconnect.connect.internal.cdc.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProblemTest {

  @ParameterizedTest
  @CsvSource({
    "${env:OUTBOX_DB_USER}, 28P01, database.user, config provider [env]",
    "${env:OUTBOX_DB_USER}, 42501, database.user, REPLICATION",
    "relay, 28P01, database.password, trailing newline"
  })
  void should_blame_a_missing_config_provider_only_for_a_failed_login(
      String user, String state, String key, String text) {
    CdcConfig config =
        new CdcConfig(
            Map.of(
                CdcConfig.HOST,
                "db",
                CdcConfig.DATABASE,
                "shop",
                CdcConfig.USER,
                user,
                "topic.prefix",
                "outbox"));

    Problem problem = Problem.of(new SQLException("Refused", state), config);

    assertThat(problem.key()).isEqualTo(key);
    assertThat(problem.text()).contains(text);
  }
}
