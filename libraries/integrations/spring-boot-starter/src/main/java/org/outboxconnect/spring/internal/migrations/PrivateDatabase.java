package org.outboxconnect.spring.internal.migrations;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.r2dbc.OptionsCapableConnectionFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

/**
 * The JDBC address of a PostgreSQL database that the application reaches only with R2DBC. It never
 * becomes a {@code DataSource} bean, for which Boot would add a second transaction manager.
 */
public record PrivateDatabase(String url, @Nullable String user, @Nullable String password) {

  /** The property with the URL, and those with its login. */
  private static final List<List<String>> JDBC_PROPERTIES =
      List.of(
          List.of("spring.flyway.url", "spring.flyway.user", "spring.flyway.password"),
          List.of("spring.liquibase.url", "spring.liquibase.user", "spring.liquibase.password"),
          List.of(
              "spring.datasource.url", "spring.datasource.username", "spring.datasource.password"));

  /**
   * Prefers the settings of R2DBC, because they are certain to have the search path of the
   * application. It also prefers their login, which then owns what the migrations create.
   */
  public static Optional<PrivateDatabase> of(ApplicationContext context) {
    if (!ClassUtils.isPresent("io.r2dbc.spi.ConnectionFactory", context.getClassLoader())) {
      return Optional.empty();
    }
    return R2dbc.find(context);
  }

  /** Opens a connection for each use. */
  public DataSource dataSource() {
    DriverManagerDataSource source = new DriverManagerDataSource(url);
    source.setUsername(user);
    source.setPassword(password);
    Properties driver = new Properties();
    driver.setProperty("ApplicationName", "outbox-housekeeping");
    driver.setProperty("loginTimeout", "10");
    source.setConnectionProperties(driver);
    return source;
  }

  /** Omits the values, which may contain passwords. */
  @Override
  public String toString() {
    return "PrivateDatabase";
  }

  private static Optional<PrivateDatabase> configured(Environment environment) {
    return JDBC_PROPERTIES.stream()
        .filter(names -> environment.getProperty(names.get(0), "").startsWith("jdbc:postgresql:"))
        .findFirst()
        .map(
            names ->
                new PrivateDatabase(
                    environment.getRequiredProperty(names.get(0)),
                    environment.getProperty(names.get(1)),
                    environment.getProperty(names.get(2))));
  }

  /** A separate class, because R2DBC is optional. */
  private record R2dbc(ConnectionFactoryOptions options) {

    static Optional<PrivateDatabase> find(ApplicationContext context) {
      ConnectionFactory factory = context.getBeanProvider(ConnectionFactory.class).getIfUnique();
      if (factory == null) {
        return Optional.empty();
      }
      Optional<PrivateDatabase> configured = configured(context.getEnvironment());
      OptionsCapableConnectionFactory known = OptionsCapableConnectionFactory.unwrapFrom(factory);
      if (known == null) {
        return configured;
      }
      R2dbc r2dbc = new R2dbc(known.getOptions());
      return r2dbc
          .jdbcUrl()
          .or(() -> configured.map(PrivateDatabase::url))
          .map(
              url ->
                  new PrivateDatabase(
                      url, r2dbc.text("user").orElse(null), r2dbc.text("password").orElse(null)));
    }

    /** Empty for what the JDBC driver would need in another form, such as a client certificate. */
    private Optional<String> jdbcUrl() {
      boolean isPostgres =
          Stream.of("driver", "protocol")
              .flatMap(name -> text(name).stream())
              .anyMatch(name -> name.matches("postgres(ql)?"));
      String host = text("host").orElse("");
      if (!isPostgres
          || host.isEmpty()
          || host.contains(",")
          || Stream.of("socket", "sslCert", "sslKey").anyMatch(name -> text(name).isPresent())) {
        return Optional.empty();
      }
      return Optional.of(
          "jdbc:postgresql://%s:%s/%s?%s"
              .formatted(
                  host,
                  text("port").orElse("5432"),
                  encode(text("database").orElse("")),
                  parameters()));
    }

    private String parameters() {
      Map<String, String> parameters = new LinkedHashMap<>();
      if (text("ssl").filter(Boolean::parseBoolean).isPresent()) {
        parameters.put("sslmode", "verify-full");
      }
      text("sslMode")
          .ifPresent(
              mode -> parameters.put("sslmode", mode.toLowerCase(Locale.ROOT).replace('_', '-')));
      Optional<String> rootCertificate = text("sslRootCert");
      rootCertificate.ifPresent(file -> parameters.put("sslrootcert", file));
      if (rootCertificate.isEmpty()
          && parameters.getOrDefault("sslmode", "").startsWith("verify")) {
        parameters.put(
            "sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory"); // the JVM's trust store
      }
      text("schema")
          .or(() -> text("currentSchema"))
          .ifPresent(schema -> parameters.put("currentSchema", schema));
      text("options").ifPresent(settings -> parameters.put("options", serverOptions(settings)));
      return parameters.entrySet().stream()
          .map(parameter -> parameter.getKey() + "=" + encode(parameter.getValue()))
          .collect(Collectors.joining("&"));
    }

    /** R2DBC separates the settings with semicolons. */
    private static String serverOptions(String settings) {
      return Stream.of(settings.split(";", -1))
          .filter(setting -> setting.contains("="))
          .map(setting -> "-c " + setting.strip().replace(" ", "\\ "))
          .collect(Collectors.joining(" "));
    }

    private Optional<String> text(String name) {
      Object value = options.getValue(Option.valueOf(name));
      if (value instanceof Map<?, ?> settings) {
        return Optional.of(
            settings.entrySet().stream().map(Object::toString).collect(Collectors.joining(";")));
      }
      return Optional.ofNullable(value).map(Object::toString);
    }

    private static String encode(String text) {
      return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
  }
}
