package org.outboxconnect.contract.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerVersionTest {

  @ParameterizedTest
  @CsvSource({
    "140017, true, true",
    "140018, false, true",
    "140019, false, false",
    "150012, true, true",
    "150013, false, true",
    "160008, true, true",
    "160011, false, false",
    "180000, false, true",
    "190000, false, false"
  })
  void should_know_the_versions_with_bugs(int number, boolean canSkipRows, boolean isOutdated) {
    ServerVersion version = new ServerVersion(number);

    assertThat(version.canSkipRows()).isEqualTo(canSkipRows);
    assertThat(version.isOutdated()).isEqualTo(isOutdated);
  }
}
