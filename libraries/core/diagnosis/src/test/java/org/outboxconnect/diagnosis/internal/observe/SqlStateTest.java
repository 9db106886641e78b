package org.outboxconnect.diagnosis.internal.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

class SqlStateTest {

  static Stream<Arguments> causes() {
    Exception refused = new SSLHandshakeException("secret");
    refused.initCause(new CertificateException("secret"));
    return Stream.of(
        Arguments.of(new UnknownHostException("secret"), Reason.FAILED, "failed (unknown host)"),
        Arguments.of(new SocketTimeoutException("secret"), Reason.TIMED_OUT, "failed (timed out)"),
        Arguments.of(
            new ConnectException("Connection refused"), Reason.FAILED, "(connection refused)"),
        Arguments.of(new EOFException(), Reason.FAILED, "(the server closed the connection)"),
        Arguments.of(refused, Reason.FAILED, "(TLS: CertificateException)"));
  }

  @ParameterizedTest
  @MethodSource("causes")
  void should_tell_what_lies_below_a_failure_and_nothing_of_its_text(
      Exception cause, Reason reason, String end) {
    Reading<String> reading = SqlState.reading(new SQLException("It failed", "08001", cause));

    assertThat(reading.whyUnknown()).contains(reason);
    assertThat(detail(reading)).startsWith("08001: It failed").endsWith(end);
    assertThat(detail(reading)).doesNotContain("secret");
  }

  @Test
  void should_add_nothing_when_there_is_no_cause() {
    assertThat(detail(SqlState.reading(new SQLException("It failed", "08001"))))
        .isEqualTo("08001: It failed");
  }

  @Test
  void should_not_repeat_the_url_when_the_driver_does() {
    SQLException failure =
        new SQLException("Unable to parse URL jdbc:postgresql://u:S3cr3t@db/x", "08001");

    assertThat(detail(SqlState.reading(failure))).isEqualTo("08001: the driver cannot use the URL");
  }

  private static String detail(Reading<String> reading) {
    return ((Reading.Unknown<String>) reading).detail();
  }
}
