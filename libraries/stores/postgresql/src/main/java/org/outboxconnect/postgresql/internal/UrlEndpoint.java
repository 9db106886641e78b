package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.postgresql.Driver;

/** Opens an embedded relay's connections directly from a JDBC URL, without a connection pool. */
final class UrlEndpoint implements Endpoint {

  static final String SCHEME = "jdbc:postgresql:";

  /** The URL, credentials and settings that a connection pool would use to open a connection. */
  record Login(
      String url,
      @Nullable String user,
      @Nullable String password,
      Properties properties,
      @Nullable String schema,
      @Nullable String initSql) {

    @Override
    public String toString() {
      return url.replaceFirst("(?s)\\?.*", "").replaceFirst("//.*@", "//");
    }
  }

  /**
   * Supplies the current {@link Login}. The supplier is called for each new connection, because the
   * password can be changed while the relay runs.
   */
  private final Supplier<Login> logins;

  private final String instance;

  UrlEndpoint(Supplier<Login> logins, String instance) {
    this.logins = logins;
    this.instance = instance;
    Login login = logins.get();
    // Reject a URL that is malformed or has credentials before the host. The driver would log such
    // a URL, and repeat it in its error message, which could reveal the password.
    if (login.url().matches("(?s)[^?]*@.*") || Driver.parseURL(login.url(), null) == null) {
      throw new IllegalArgumentException(
          "The relay's database URL is invalid. [Hint: use jdbc:postgresql://host:5432/database, and pass the user and password separately]");
    }
  }

  @Override
  public Connection open(boolean listens) throws SQLException {
    Login login = logins.get();
    Properties properties = SessionOptions.driverProperties(listens);
    login
        .properties()
        .forEach((key, value) -> properties.setProperty(key.toString(), value.toString()));
    properties.compute("user", (key, given) -> login.user() == null ? given : login.user());
    properties.compute(
        "password", (key, given) -> login.password() == null ? given : login.password());
    Connection connection = Jdbc.connect(login.url(), properties);
    try {
      if (login.schema() != null) {
        connection.setSchema(login.schema());
      }
      if (login.initSql() != null) {
        Queries.execute(connection, login.initSql());
      }
      return connection;
    } catch (SQLException e) {
      Jdbc.close(connection);
      throw e;
    }
  }

  @Override
  public String instance() {
    return instance;
  }

  @Override
  public String toString() {
    return logins.get().toString();
  }
}
