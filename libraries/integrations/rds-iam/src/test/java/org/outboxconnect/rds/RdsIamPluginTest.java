package org.outboxconnect.rds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.Driver;
import org.postgresql.plugin.AuthenticationRequestType;

/** The SDK signs tokens without a request, so nothing here opens a socket. */
class RdsIamPluginTest {

  private static final Map<String, String> SDK =
      Map.of(
          "aws.accessKeyId",
          "first",
          "aws.secretAccessKey",
          "dummy",
          "aws.disableEc2Metadata",
          "true",
          "aws.endpointUrl",
          "http://127.0.0.1:0");

  @BeforeAll
  static void configureSdk() {
    SDK.forEach(System::setProperty);
  }

  @AfterAll
  static void resetSdk() {
    SDK.keySet().forEach(System::clearProperty);
  }

  @Test
  void should_sign_with_the_current_credentials_when_they_change() throws SQLException {
    String url = "localhost:5433/shop?user=relay&awsRegion=eu-west-1&sslmode=verify-full";

    assertThat(token(url))
        .startsWith("localhost:5433/?")
        .contains(
            "DBUser=relay",
            "Action=connect",
            "Credential=first",
            "eu-west-1%2Frds-db",
            "X-Amz-Signature=");
    System.setProperty("aws.accessKeyId", "second");
    assertThat(token(url)).contains("Credential=second");
  }

  @ParameterizedTest
  @CsvSource({
    "localhost/shop?sslmode=require, awsRegion",
    "localhost/shop?awsRegion=eu-west-1, TLS",
    "'localhost,127.0.0.1/shop?awsRegion=eu-west-1&sslmode=require', several hosts"
  })
  void should_refuse_when_the_url_is_unsuitable(String url, String reason) {
    assertThatThrownBy(() -> token(url)).hasMessageContainingAll(reason, "[Hint: ");
  }

  private static String token(String url) throws SQLException {
    return new String(
        new RdsIamPlugin(Driver.parseURL("jdbc:postgresql://" + url + "&password=", null))
            .getPassword(AuthenticationRequestType.CLEARTEXT_PASSWORD));
  }
}
