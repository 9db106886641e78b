package org.outboxconnect.internal.url;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseUrlTest {

  @TempDir private Path home;

  private DatabaseUrl resolve(String url) {
    return new DatabaseUrl(url, null, Map.of("HOME", home.toString()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          postgres://me@db/shop                     | db:5432/shop           | me     | ''
          postgresql://me:pw@db:6432/shop           | db:6432/shop           | me     | pw
          postgres://me@                            | localhost:5432/me      | me     | ''
          postgres://m%40e:a%2Fb+c:d@e#@db/a%20b+c  | db:5432/a%20b%2Bc      | m@e    | a/b+c:d@e#
          postgres://me@[::1]:5433,two/shop         | [::1]:5433,two:5432/shop | me   | ''
          postgres:///?host=a,b&port=1&dbname=d&user=me@x&password=p@w | a:1,b:1/d | me@x | p@w
          postgres://me@db/d?hostaddr=127.0.0.2     | 127.0.0.2:5432/d       | me     | ''
          postgres://me@db/d?ssl=true&connect_timeout=0&application_name=x | db:5432/d?sslmode=require | me | ''
          postgres://me@db/d?target_session_attrs=read-write&channel_binding=require | db:5432/d?channelBinding=require&targetServerType=primary | me | ''
          postgres://me@db/d?sslrootcert=system | db:5432/d?sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory&sslmode=verify-full | me | ''
          jdbc:postgresql://db/shop?user=me&ssl=true&password=a+b%26@ | db/shop?ssl=true | me | a b&@
          """)
  void should_resolve(String text, String jdbc, String user, String password) {
    DatabaseUrl url = resolve(text);

    assertThat(url.jdbcUrl()).isEqualTo("jdbc:postgresql://" + jdbc);
    assertThat(url.user()).isEqualTo(user);
    assertThat(url.password()).isEqualTo(password);
  }

  @Test
  void should_omit_a_plugins_secret_when_the_url_is_printed() {
    String url = "jdbc:postgresql://db/x?clientSecret=s&socketFactory=a.B&tokenFile=/t&apiToken=s";

    assertThat(new DatabaseUrl(url, "me", Map.of()).withoutPassword())
        .isEqualTo("jdbc:postgresql://db/x?socketFactory=a.B&tokenFile=/t&user=me");
  }

  @Test
  void should_read_its_own_form_of_a_name_with_a_space_and_a_plus_sign() {
    String printed = new DatabaseUrl("postgres://db/my%20shop+1", "me", Map.of()).location();

    assertThat(new DatabaseUrl(printed, "me", Map.of()).database()).isEqualTo("my shop+1");
  }

  @Test
  void should_take_from_the_environment_only_what_the_url_omits() {
    Map<String, String> environment =
        Map.of(
            "PGHOST", "::1",
            "PGPORT", "6432",
            "PGUSER", "env",
            "PGDATABASE", "shop",
            "PGPASSWORD", "secret",
            "PGSSLMODE", "verify-ca",
            "PGSSLROOTCERT", "/a&b.pem",
            "PGSSLCERT", "");

    DatabaseUrl all = new DatabaseUrl(DatabaseUrl.FROM_ENVIRONMENT, null, environment);
    assertThat(all.jdbcUrl())
        .isEqualTo("jdbc:postgresql://[::1]:6432/shop?sslmode=verify-ca&sslrootcert=%2Fa%26b.pem");
    assertThat(all).returns("env", DatabaseUrl::user).returns("secret", DatabaseUrl::password);
    assertThat(all).hasToString("[::1]:6432/shop");

    DatabaseUrl some = new DatabaseUrl("postgres://me:pw@db?sslmode=disable", null, environment);
    assertThat(some.jdbcUrl()).startsWith("jdbc:postgresql://db:6432/shop?sslmode=disable&");
    assertThat(some).returns("me", DatabaseUrl::user).returns("pw", DatabaseUrl::password);

    assertThat(new DatabaseUrl("jdbc:postgresql://db/x?ssl=true", null, environment).jdbcUrl())
        .isEqualTo("jdbc:postgresql://db/x?ssl=true&sslrootcert=%2Fa%26b.pem");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mysql://me:S3cr3t@db/shop",
        "host=db password=S3cr3t",
        "postgres://me:S3cr3t/shop",
        "postgres://me:12/S3cr3t@db/shop",
        "postgres://me:12?S3cr3t=x@db/shop",
        "postgres://me:12/x?S3cr3t=x@db/shop",
        "postgres://me:S3cr3t%@db/shop",
        "postgres://me:S3cr3t%00@db/shop",
        "postgres://db/shop&password=S3cr3t",
        "postgres://db/shop?password=x&S3cr3t=y",
        "postgres://db/shop?user=me;password=S3cr3t",
        "postgres://db/shop?sslmode=require?password=S3cr3t",
        "postgres://db/shop?pasword=S3cr3t",
        "postgres://me:S3cr3t@db:0/shop",
        "postgres://me:S3cr3t@a,b/shop?port=1,2,3",
        "jdbc:postgresql://me:S3cr3t@db/shop",
        "jdbc:postgresql://db/shop;password=S3cr3t",
        "jdbc:postgresql://db/shop?sslpassword=S3cr3t"
      })
  void should_reject_a_malformed_url_without_quoting_the_password(String url) {
    assertThatThrownBy(() -> resolve(url))
        .isInstanceOf(InvalidUrlException.class)
        .hasMessageNotContaining("S3cr3t")
        .hasNoCause();
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgres://%2Ftmp/shop", "postgres:///shop?host=/tmp", "postgres://"})
  void should_reject_a_unix_socket(String url) {
    assertThatThrownBy(() -> new DatabaseUrl(url, null, Map.of("PGHOST", "/tmp")))
        .hasMessageContaining("Unix socket");
  }

  @Test
  void should_not_fall_back_to_localhost_when_a_service_is_selected() {
    assertThatThrownBy(() -> new DatabaseUrl("postgres://", null, Map.of("PGSERVICE", "shop")))
        .hasMessageContaining("PGSERVICE");
  }

  @Test
  void should_reread_the_password_file_and_use_its_first_matching_line() throws IOException {
    DatabaseUrl url = resolve("postgres://me@other,[::1]/shop");
    assertThat(url.password()).isEmpty();

    Path file = Files.writeString(home.resolve(".pgpass"), "\uFEFF*:*:*:me:first");
    assertThat(url.password()).isEqualTo("first");

    Files.writeString(
        file,
        String.join(
            "\r\n",
            "#other:*:*:*:comment",
            "",
            "*:*:*:me",
            "\\*:*:*:*:literal asterisk",
            "*:5433:*:*:port",
            "*:*:*:you:user",
            "\\:\\:1:5432:shop:me: a\\:b\\\\:extra field",
            "\\:\\:1:*:*:*:later"));
    assertThat(url.password()).isEqualTo(" a:b\\");
  }

  @Test
  void should_report_an_unusable_password_file() throws IOException {
    Path file = Files.writeString(home.resolve("x"), "*:*:*:*:pw", StandardCharsets.UTF_16);
    DatabaseUrl url = new DatabaseUrl("postgres://db", null, Map.of("PGPASSFILE", file.toString()));

    assertThatThrownBy(url::password).hasMessageContainingAll(file.toString(), "UTF-8");
  }
}
