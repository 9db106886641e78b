package org.outboxconnect.internal.standby;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SynchronousStandbysTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | *
          true  | "*"
          true  | standby1,*
          true  | 2(standby1,*)
          true  | first 1 (standby1, "debezium STREAMING")
          true  | ANY 2 ("Debezium Streaming", standby1)
          false | ''
          false | ANY 1 (standby1, standby2)
          false | Debezium, Streaming
          false | "standby*", "a, *"
          false | "a""*"
          false | "Debezium Streaming 2"
          """)
  void should_match_names_as_postgresql_does(boolean matches, String setting) {
    assertThat(new SynchronousStandbys(setting).matchesConnector()).isEqualTo(matches);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''              | other   | false
          walproposer     | other   | false
          a, b            | B       | false
          a               | other   | true
          2               | 2       | false
          2 (a, b)        | a 2     | true
          any 2(a, b, c)  | a c     | false
          FIRST 2 (a, b)  | a first | true
          ANY 2 (*)       | a b     | false
          "2(a""b)"       | 2(a"b)  | false
          """)
  void should_tell_whether_too_few_standbys_are_connected(
      String setting, String connected, boolean tooFew) {
    assertThat(new SynchronousStandbys(setting).lacksStandbys(List.of(connected.split(" "))))
        .isEqualTo(tooFew);
  }
}
