package org.outboxconnect.sql.internal;

import static java.util.Objects.requireNonNull;

import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Opens connections to a URL with the user's driver. It does not use DriverManager, which cannot
 * see a driver in the folder of a Kafka Connect plugin.
 */
public final class UrlDataSource implements DataSource {

  private static final Map<String, String> DRIVERS =
      Map.of(
          "jdbc:mysql",
          "com.mysql:mysql-connector-j",
          "jdbc:mariadb",
          "org.mariadb.jdbc:mariadb-java-client",
          "jdbc:h2",
          "com.h2database:h2",
          "jdbc:sqlite",
          "org.xerial:sqlite-jdbc");

  private final StoreUrl url;
  private final Driver driver;

  /**
   * Finds the driver for the URL, without connecting yet.
   *
   * @throws IllegalArgumentException if there is no driver for the URL
   */
  public UrlDataSource(StoreUrl given) {
    url =
        given.url().startsWith("jdbc:")
            ? given
            : new StoreUrl("jdbc:" + given.url(), given.user(), given.password());
    driver = findDriver(url);
  }

  /** Whether the URL may refer to an SQL store, judging by its scheme. */
  public static boolean supports(String url) {
    return StoreUrl.isStoreUrl(url) && url.strip().matches("(?s)(jdbc|mysql|mariadb):.*");
  }

  private static Driver findDriver(StoreUrl url) {
    for (ClassLoader loader :
        Arrays.asList(
            UrlDataSource.class.getClassLoader(), Thread.currentThread().getContextClassLoader())) {
      for (Driver driver : ServiceLoader.load(Driver.class, loader)) {
        try {
          if (driver.acceptsURL(url.url())) {
            return driver;
          }
        } catch (SQLException cannotParse) {
          // This driver cannot parse the URL, but another driver may accept it.
        }
      }
    }
    throw new InvalidInputException(
        "There is no JDBC driver for %s: URLs".formatted(url.scheme()),
        "add %s to the application's dependencies; for outboxctl and the monitor, put its jar into their folder lib; for Kafka Connect, into the plugin's folder, and restart the worker"
            .formatted(DRIVERS.getOrDefault(url.scheme(), "the driver")));
  }

  @Override
  public Connection getConnection() throws SQLException {
    return getConnection(url.user(), url.password());
  }

  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    Properties properties = new Properties();
    properties.compute("user", (key, none) -> user);
    properties.compute("password", (key, none) -> password);
    if (url.scheme().matches("jdbc:(mysql|mariadb)")) {
      // Set timeouts, because without them these drivers wait forever for a server that hangs.
      properties.setProperty("connectTimeout", "10000");
      properties.setProperty("socketTimeout", "10000");
    }
    try {
      return requireNonNull(driver.connect(url.url(), properties));
    } catch (SQLException | RuntimeException e) {
      throw explain(e);
    }
  }

  /**
   * Converts a connection failure to an exception that omits the URL's parameters. Some drivers
   * include the whole URL in their error message, and its parameters can contain secrets.
   */
  private SQLException explain(Exception failure) {
    String reason =
        String.valueOf(Causes.root(failure).getMessage())
            .replace(url.url(), url.toString())
            .lines()
            .findFirst()
            .orElse("");
    boolean isLogin =
        !(failure instanceof SQLException sql)
            || new MySqlDialect(false).classify(sql) == SqlFailure.LOGIN
            || "3D000".equals(sql.getSQLState())
            || "28P01".equals(sql.getSQLState())
            || new H2Dialect().classify(sql) == SqlFailure.LOGIN;
    return new SQLException(
        reason.replaceFirst("\\.$", ""),
        (isLogin ? SqlFailure.LOGIN : SqlFailure.UNAVAILABLE).sqlState());
  }

  @Override
  public @Nullable PrintWriter getLogWriter() {
    return null;
  }

  @Override
  public void setLogWriter(@Nullable PrintWriter ignored) {}

  @Override
  public void setLoginTimeout(int ignored) {}

  @Override
  public int getLoginTimeout() {
    return 0;
  }

  @Override
  public java.util.logging.Logger getParentLogger() throws SQLFeatureNotSupportedException {
    return driver.getParentLogger();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    throw new SQLException("This data source wraps no other");
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return false;
  }

  /** Returns the database's URL without its secrets. */
  @Override
  public String toString() {
    return url.toString();
  }
}
