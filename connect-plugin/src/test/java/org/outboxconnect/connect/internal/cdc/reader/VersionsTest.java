package org.outboxconnect.connect.internal.cdc.reader;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionsTest {

  @ParameterizedTest
  @CsvSource({
    "2.7.4.Final, 42.6",
    "3.1.3.Final, 42.6",
    "3.2.0.Final, 42.7",
    "3.10.0.Final, 42.10",
    "4.0.0.Alpha1, 43.0",
    "unknown, 42.7"
  })
  void should_accept_debezium_with_its_own_driver(String debezium, String driver) {
    assertThatCode(() -> Versions.requireSupported(debezium, driver)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({
    "1.9.8.Final, 42.3, too old",
    "2.6.2.Final, 42.6, too old",
    "2.7.4.Final, 42.7, not acknowledged",
    "3.1.3.Final, 43.0, not acknowledged"
  })
  void should_reject_versions_that_can_confirm_too_early(
      String debezium, String driver, String reason) {
    assertThatThrownBy(() -> Versions.requireSupported(debezium, driver))
        .hasMessageContainingAll(debezium, reason, "Hint");
  }
}
