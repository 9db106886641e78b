package org.outboxconnect.spring.internal.migrations;

import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class PrivateDatabaseTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      textBlock =
          """
          schema=a&currentSchema=b db:5432/shop?currentSchema=b
          sslmode=require db:5432/shop?sslmode=require
          ssl=true db:5432/shop?sslmode=verify-full&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory
          sslCert=client.crt&schema=sales flyway/shop?ssl=true&currentSchema=sales
          sslMode=tunnel flyway/shop?ssl=true
          sslRootCert=certs/on-the-class-path.pem flyway/shop?ssl=true
          """)
  void should_keep_the_tls_and_the_search_path_of_r2dbc(String query, String expected) {
    assertThat(
            translate(ConnectionFactoryOptions.parse("r2dbc:postgresql://db/shop?" + query)).url())
        .isEqualTo("jdbc:postgresql://" + expected);
  }

  @Test
  void should_use_the_configured_jdbc_url_when_the_host_is_no_address() {
    ConnectionFactoryOptions options =
        ConnectionFactoryOptions.parse("r2dbc:gcp:postgres://me@project%3Aregion%3Ainstance/shop");

    assertThat(translate(options).url()).isEqualTo("jdbc:postgresql://flyway/shop?ssl=true");
  }

  @Test
  void should_use_the_jdbc_login_when_the_password_is_computed() {
    Supplier<String> token = () -> "token";
    ConnectionFactoryOptions options =
        ConnectionFactoryOptions.parse("r2dbc:postgresql://service@db/shop")
            .mutate()
            .option(Option.valueOf("password"), token)
            .build();

    assertThat(translate(options).user()).isEqualTo("migrator");
  }

  /** The context is not refreshed, so it would refuse to look for a bean. */
  @Test
  void should_find_none_without_boots_r2dbc_module() {
    try (GenericApplicationContext context = new GenericApplicationContext()) {
      context.setClassLoader(
          new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve)
                throws ClassNotFoundException {
              if (name.startsWith("org.springframework.boot.r2dbc")) {
                throw new ClassNotFoundException(name);
              }
              return super.loadClass(name, resolve);
            }
          });

      assertThat(PrivateDatabase.of(context)).isEmpty();
    }
  }

  private static PrivateDatabase translate(ConnectionFactoryOptions options) {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(
            new MapPropertySource(
                "test",
                Map.of(
                    "spring.flyway.url",
                        "jdbc:postgresql://flyway/shop?currentSchema=history&ssl=true",
                    "spring.flyway.user", "migrator")));
    return new PrivateDatabase.R2dbc(options).translate(environment).orElseThrow();
  }
}
