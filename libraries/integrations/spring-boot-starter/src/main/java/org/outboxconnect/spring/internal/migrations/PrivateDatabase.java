package org.outboxconnect.spring.internal.migrations;

import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.Option;
import java.io.File;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.r2dbc.OptionsCapableConnectionFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

/**
 * The JDBC address of a PostgreSQL database that the application reaches only with R2DBC. The
 * starter uses this address for its own work, such as migrations and housekeeping. The result of
 * {@link #dataSource} is never registered as a bean, because Spring Boot would then add a second
 * transaction manager.
 */
public record PrivateDatabase(String url, @Nullable String user, @Nullable String password) {

  /**
   * The properties in which an application may have JDBC settings, in order of preference. Each
   * entry names the properties for a URL, a user and a password.
   */
  private static final List<List<String>> JDBC_PROPERTIES =
      List.of(
          List.of("spring.flyway.url", "spring.flyway.user", "spring.flyway.password"),
          List.of("spring.liquibase.url", "spring.liquibase.user", "spring.liquibase.password"),
          List.of(
              "spring.datasource.url", "spring.datasource.username", "spring.datasource.password"));

  /**
   * Matches a single host name or IP address, but not a list of hosts or the name of a Cloud SQL
   * instance.
   */
  private static final Pattern ADDRESS = Pattern.compile("[^,:/\\s]+|\\[[^,]+]");

  /**
   * Derives the address from the application's settings, if possible. Besides its R2DBC settings,
   * the application may have JDBC settings, for example for Flyway. This method prefers the R2DBC
   * settings, because they are certain to have the application's search path. It also prefers the
   * login role of the R2DBC settings, so that this role owns the objects that the migrations
   * create. If the property {@code outbox.jdbc-url} is set, it takes precedence over the URLs of
   * both kinds of settings.
   */
  public static Optional<PrivateDatabase> of(ApplicationContext context) {
    return hasR2dbc(context)
        ? R2dbc.find(context).flatMap(known -> known.translate(context.getEnvironment()))
        : Optional.empty();
  }

  /** Returns the login role of the application's R2DBC connections, if it has any. */
  static Optional<String> r2dbcLogin(ApplicationContext context) {
    return hasR2dbc(context)
        ? R2dbc.find(context).flatMap(known -> known.text("user"))
        : Optional.empty();
  }

  private static boolean hasR2dbc(ApplicationContext context) {
    // Check for both classes. R2DBC can be present without OptionsCapableConnectionFactory, because
    // Spring Boot 4 has that class only in its separate R2DBC module.
    return Stream.of(
            "io.r2dbc.spi.ConnectionFactory",
            "org.springframework.boot.r2dbc.OptionsCapableConnectionFactory")
        .allMatch(name -> ClassUtils.isPresent(name, context.getClassLoader()));
  }

  /** Returns a data source without a pool, which opens a connection for each use. */
  public DataSource dataSource() {
    DriverManagerDataSource source = new DriverManagerDataSource(url);
    source.setUsername(user);
    source.setPassword(password);
    Properties driver = new Properties();
    driver.setProperty("ApplicationName", "outbox-housekeeping");
    driver.setProperty("loginTimeout", "10");
    // Disable named prepared statements. Behind a pooler such as PgBouncer in transaction mode,
    // clients share server connections, so the names of their statements collide.
    driver.setProperty("prepareThreshold", "0");
    source.setConnectionProperties(driver);
    return source;
  }

  /** Returns only the class name, because the URL and the credentials may contain passwords. */
  @Override
  public String toString() {
    return "PrivateDatabase";
  }

  private static Optional<String> chosenUrl(Environment environment) {
    String url = Binder.get(environment).bind("outbox.jdbc-url", String.class).orElse("").strip();
    if (!url.isEmpty() && !url.startsWith("jdbc:postgresql:")) {
      throw new IllegalStateException(
          "outbox.jdbc-url is not a JDBC URL of PostgreSQL. [Hint: use the form jdbc:postgresql://HOST:5432/DATABASE]");
    }
    return Optional.of(url).filter(given -> !given.isEmpty());
  }

  private static Optional<PrivateDatabase> configured(Environment environment) {
    return JDBC_PROPERTIES.stream()
        .filter(
            names -> resolve(environment, names.get(0)).orElse("").startsWith("jdbc:postgresql:"))
        .findFirst()
        .map(names ->
            new PrivateDatabase(
                environment.getRequiredProperty(names.get(0)),
                resolve(environment, names.get(1)).orElse(null),
                resolve(environment, names.get(2)).orElse(null)));
  }

  /**
   * Reads a property; empty if it is not set or has an unresolved placeholder. A placeholder can be
   * unresolved because it refers to a variable that only the application's migration job has.
   */
  private static Optional<String> resolve(Environment environment, String property) {
    try {
      return Optional.ofNullable(environment.getProperty(property));
    } catch (IllegalArgumentException unresolvedPlaceholder) {
      return Optional.empty();
    }
  }

  /**
   * Returns a copy whose URL has the given search path parameters instead of its own. This is
   * needed because the URL may come from other settings, such as Flyway's, that name another schema
   * than the application uses.
   */
  private PrivateDatabase withSearchPath(String parameters) {
    String[] addressAndQuery = (url + "?").split("\\?", -1);
    String query =
        Stream.concat(
                Stream.of(addressAndQuery[1].split("&", -1))
                    .filter(each -> !each.matches("currentSchema=.*|options=.*search_path.*")),
                Stream.of(parameters))
            .filter(each -> !each.isEmpty())
            .collect(Collectors.joining("&"));
    return new PrivateDatabase(addressAndQuery[0] + "?" + query, user, password);
  }

  /**
   * Translates R2DBC options into JDBC settings. This is a separate class, so that the outer class
   * can be loaded when R2DBC is not on the class path.
   */
  record R2dbc(ConnectionFactoryOptions options) {

    /**
     * Reads the options of the application's connection factory. Those options contain the search
     * path, which decides which outbox the application uses. If the factory does not expose its
     * options, that outbox is unknown, so the result is empty.
     */
    static Optional<R2dbc> find(ApplicationContext context) {
      return Optional.ofNullable(context.getBeanProvider(ConnectionFactory.class).getIfUnique())
          .map(OptionsCapableConnectionFactory::unwrapFrom)
          .map(known -> new R2dbc(known.getOptions()));
    }

    Optional<PrivateDatabase> translate(Environment environment) {
      boolean hasPlainLogin =
          Stream.of("user", "password")
              .map(name -> options.getValue(Option.valueOf(name)))
              .allMatch(value -> value == null || value instanceof CharSequence);
      Optional<String> chosenUrl = chosenUrl(environment);
      Optional<PrivateDatabase> database = configured(environment);
      if (hasPlainLogin) {
        Optional<String> configuredUrl = database.map(PrivateDatabase::url);
        database =
            chosenUrl
                .or(this::jdbcUrl)
                .or(() -> configuredUrl)
                .map(url ->
                    new PrivateDatabase(
                        url, text("user").orElse(null), text("password").orElse(null)));
      } else if (chosenUrl.isPresent()) {
        database =
            Optional.of(
                new PrivateDatabase(
                    chosenUrl.get(),
                    database.map(PrivateDatabase::user).or(() -> text("user")).orElse(null),
                    database.map(PrivateDatabase::password).orElse(null)));
      }
      return database.map(found -> found.withSearchPath(searchPath()));
    }

    /**
     * Builds the JDBC URL. The result is empty for settings that the JDBC driver would need in
     * another form, such as a client certificate.
     */
    private Optional<String> jdbcUrl() {
      boolean isPostgres =
          Stream.of("driver", "protocol")
              .flatMap(name -> text(name).stream())
              .anyMatch(name -> name.matches("postgres(ql)?"));
      String host = text("host").orElse("");
      if (!isPostgres || !ADDRESS.matcher(host).matches() || !hasPlainTransport()) {
        return Optional.empty();
      }
      return Optional.of(
          "jdbc:postgresql://%s:%s/%s?%s"
              .formatted(
                  host, text("port").orElse("5432"), encode(text("database").orElse("")), tls()));
    }

    /**
     * Whether R2DBC's socket and TLS settings can be translated for the JDBC driver. A Unix socket,
     * a client certificate and an SSL tunnel are not translated. A root certificate is translated
     * only if it is a file, because the JDBC driver, unlike R2DBC, does not look for it on the
     * class path.
     */
    private boolean hasPlainTransport() {
      return Stream.of("socket", "sslCert", "sslKey").allMatch(name -> text(name).isEmpty())
          && !sslMode().orElse("").equals("tunnel")
          && text("sslRootCert").map(file -> new File(file).isFile()).orElse(true);
    }

    private Optional<String> sslMode() {
      return text("sslMode")
          .or(() -> text("sslmode"))
          .map(mode -> mode.toLowerCase(Locale.ROOT).replace('_', '-'))
          .or(() -> text("ssl").filter(Boolean::parseBoolean).map(isOn -> "verify-full"));
    }

    private String tls() {
      Map<String, String> parameters = new LinkedHashMap<>();
      sslMode().ifPresent(mode -> parameters.put("sslmode", mode));
      Optional<String> rootCertificate = text("sslRootCert");
      rootCertificate.ifPresent(file -> parameters.put("sslrootcert", file));
      if (rootCertificate.isEmpty() && sslMode().orElse("").startsWith("verify")) {
        // No root certificate is configured, so make the JDBC driver verify the server's
        // certificate against the JVM's trust store.
        parameters.put("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
      }
      return query(parameters);
    }

    private String searchPath() {
      Map<String, String> parameters = new LinkedHashMap<>();
      text("currentSchema")
          .or(() -> text("schema"))
          .ifPresent(schema -> parameters.put("currentSchema", schema));
      text("options").ifPresent(settings -> parameters.put("options", serverOptions(settings)));
      return query(parameters);
    }

    private static String query(Map<String, String> parameters) {
      return parameters.entrySet().stream()
          .map(parameter -> parameter.getKey() + "=" + encode(parameter.getValue()))
          .collect(Collectors.joining("&"));
    }

    /**
     * Converts server settings, which R2DBC separates with semicolons, into JDBC's {@code -c}
     * options.
     */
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
