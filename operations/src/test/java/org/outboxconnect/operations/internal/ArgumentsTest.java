package org.outboxconnect.operations.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Times;

class ArgumentsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2 | No database is given      | status
          2 | did you mean status       | stauts
          2 | Unknown option --password | status --password hunter2
          2 | Unexpected argument       | status postgres://me:hunter2@db/shop
          2 | The database URL has      | status --url postgres://me:hunter2@x@/?y
          2 | --url is empty            | status --url=
          2 | is not a duration         | cleanup --keep 7 --url postgres://me:hunter2@127.0.0.1:1/shop
          2 | Invalid value for option  | status --output postgres://me:hunter2@db/shop
          2 | use ssl=true              | status --url jdbc:postgresql://127.0.0.1:1/shop?ssl=on&password=hunter2
          2 | such as verify-full       | status --url jdbc:postgresql://127.0.0.1:1/shop?sslmode=verify_full
          3 | Cannot reach the database | status --url postgres://me:hunter2@127.0.0.1:1/shop
          """)
  void should_explain_bad_input_in_one_line_without_the_password(
      int code, String message, String line) {
    Ctl.Result result = Ctl.PLAIN.run(line.split(" ", -1)).exits(code);

    assertThat(result.err()).contains(message, "[Hint: ").hasLineCount(1).doesNotContain("hunter2");
    assertThat(result.out()).isEmpty();
  }

  @Test
  void should_report_a_usage_error_as_json() {
    assertThat(
            Ctl.PLAIN.run("status", "--bogus", "-o", "json").exits(2).json().get("error").asText())
        .contains("--bogus");
  }

  @ParameterizedTest
  @CsvSource({
    "2026-03-01T09:30:00+01:00, 2026-03-01T08:30:00Z",
    "2026-03-01T09:30Z, 2026-03-01T09:30:00Z",
    "2026-03-01 09:30:00.5+01, 2026-03-01T08:30:00.500Z",
    "2026-03-01T09:30:00-0230, 2026-03-01T12:00:00Z",
    "2026-03-01, 2026-03-01T00:00:00Z",
    "2h, 2026-03-09T22:00:00Z",
    "1d12h, 2026-03-08T12:00:00Z"
  })
  void should_read_times(String text, Instant expected) {
    Clock clock = Clock.fixed(Instant.parse("2026-03-10T00:00:00Z"), ZoneOffset.ofHours(9));

    assertThat(Times.time("--since", text, clock, reading -> {})).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"2026-03-01T09:30:00", "01/03/2026", "2026-02-30", "2", "-2h", "2M", ""})
  void should_refuse_ambiguous_times(String text) {
    assertThatThrownBy(() -> Times.time("--since", text, Clock.systemUTC(), reading -> {}))
        .isInstanceOf(CommandException.class);
  }
}
