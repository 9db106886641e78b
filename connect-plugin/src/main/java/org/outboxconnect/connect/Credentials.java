package org.outboxconnect.connect;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.apache.kafka.common.config.AbstractConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database user, its password and the password of the TLS key, exactly as configured. They are
 * read from the original settings, because {@code ConfigDef} trims the values that it parses.
 */
final class Credentials {

  /** Opens a connection. */
  interface Login {
    Connection with(Credentials credentials) throws SQLException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

  final @Nullable String user;
  final @Nullable String password;
  final @Nullable String keyPassword;

  private Credentials(
      @Nullable String user, @Nullable String password, @Nullable String keyPassword) {
    this.user = user;
    this.password = password;
    this.keyPassword = keyPassword;
  }

  static Credentials of(AbstractConfig settings) {
    return new Credentials(
        Objects.toString(settings.originals().get(DatabaseSettings.USER_CONFIG), null),
        Objects.toString(settings.originals().get(DatabaseSettings.PASSWORD_CONFIG), ""),
        Objects.toString(settings.originals().get(DatabaseSettings.SSL_PASSWORD_CONFIG), null));
  }

  /**
   * Opens a connection with the credentials as configured. If the login is rejected, this method
   * retries it without the whitespace around each value, because a secret often comes from a file
   * that ends in a newline.
   */
  Connection connect(Login login) throws SQLException {
    try {
      return login.with(this);
    } catch (SQLException e) {
      Credentials trimmed = new Credentials(trim(user), trim(password), trim(keyPassword));
      boolean loginDiffers =
          !Objects.equals(user, trimmed.user) || !Objects.equals(password, trimmed.password);
      // A trimmed user or password is tried only after a rejected login (SQLSTATE class 28). A
      // trimmed key password is tried after any error, because a TLS key that cannot be decrypted
      // has no SQLSTATE of its own.
      if (!(loginDiffers && String.valueOf(e.getSQLState()).startsWith("28"))
          && Objects.equals(keyPassword, trimmed.keyPassword)) {
        throw e;
      }
      Connection connection = login.with(trimmed);
      LOG.warn(
          "The login succeeded only after trimming the credentials. [Hint: remove the whitespace around database.user, database.password and database.sslpassword]");
      return connection;
    }
  }

  private static @Nullable String trim(@Nullable String value) {
    return value == null ? null : value.trim();
  }
}
