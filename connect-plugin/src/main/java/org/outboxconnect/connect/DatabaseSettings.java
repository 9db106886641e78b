package org.outboxconnect.connect;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Width;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.postgresql.internal.Endpoint;
import org.outboxconnect.postgresql.internal.SessionOptions;

/**
 * The polling connector's settings for reaching the database. They have the same keys as Debezium's
 * settings, so that you can keep them when you switch between CDC and polling.
 */
final class DatabaseSettings implements Endpoint {

  static final String URL_CONFIG = "database.url";
  static final String HOST_CONFIG = "database.hostname";
  static final String PORT_CONFIG = "database.port";
  static final String NAME_CONFIG = "database.dbname";
  static final String USER_CONFIG = "database.user";
  static final String PASSWORD_CONFIG = "database.password";
  static final String SSL_MODE_CONFIG = "database.sslmode";
  private static final String SSL_ROOT_CERT_CONFIG = "database.sslrootcert";
  private static final String SSL_CERT_CONFIG = "database.sslcert";
  private static final String SSL_KEY_CONFIG = "database.sslkey";
  static final String SSL_PASSWORD_CONFIG = "database.sslpassword";

  static final String DRIVER_PREFIX = "driver.";

  /**
   * Matches the {@code driver.*} keys that are passed to the JDBC driver. The pattern excludes the
   * driver properties that are set through one of the {@code database.*} keys above. It also
   * excludes the properties that the relay sets itself, because the relay depends on their values.
   */
  static final Pattern OF_DRIVER =
      Pattern.compile(
          "driver\\.(?!(user|password|ssl(mode|rootcert|cert|key|password)?|options|ApplicationName"
              + "|targetServerType|socketTimeout|tcpKeepAlive|logServerErrorDetail)$).+");

  private static final String GROUP = "Database";

  private final PollingConfig settings;

  DatabaseSettings(PollingConfig settings) {
    this.settings = settings;
  }

  /** Adds the keys to the settings of the connector. */
  static ConfigDef addTo(ConfigDef settings) {
    return settings
        .define(
            HOST_CONFIG,
            ConfigDef.Type.STRING,
            null,
            new ConfigDef.NonEmptyString(),
            Importance.HIGH,
            "Host of the primary PostgreSQL server, not a transaction pooler. Required, unless database.url is set.",
            GROUP,
            1,
            Width.MEDIUM,
            "Host")
        .define(
            PORT_CONFIG,
            ConfigDef.Type.INT,
            5432,
            ConfigDef.Range.between(1, 65_535),
            Importance.HIGH,
            "Port of the server.",
            GROUP,
            2,
            Width.SHORT,
            "Port")
        .define(
            NAME_CONFIG,
            ConfigDef.Type.STRING,
            null,
            new ConfigDef.NonEmptyString(),
            Importance.HIGH,
            "Database that contains the outbox table. Required, unless database.url is set.",
            GROUP,
            3,
            Width.MEDIUM,
            "Database")
        .define(
            USER_CONFIG,
            ConfigDef.Type.STRING,
            null,
            new ConfigDef.NonEmptyString(),
            Importance.HIGH,
            "Login role of the relay. PostgreSQL requires one, a member of the outbox's poller role.",
            GROUP,
            4,
            Width.MEDIUM,
            "User")
        .define(
            PASSWORD_CONFIG,
            ConfigDef.Type.PASSWORD,
            "",
            Importance.HIGH,
            "Password of that role, exactly as given. If the server rejects it, the relay retries without surrounding whitespace. A [token login](../guides/security.md#token-logins) uses `driver.*` keys instead.",
            GROUP,
            5,
            Width.MEDIUM,
            "Password")
        .define(
            SSL_MODE_CONFIG,
            ConfigDef.Type.STRING,
            "prefer",
            ConfigDef.ValidString.in(
                "disable", "allow", "prefer", "require", "verify-ca", "verify-full"),
            Importance.MEDIUM,
            "Whether to use TLS and how to verify the server, as in libpq's sslmode.",
            GROUP,
            6,
            Width.SHORT,
            "TLS")
        .define(
            SSL_ROOT_CERT_CONFIG,
            ConfigDef.Type.STRING,
            null,
            Importance.MEDIUM,
            "File with the trusted CA certificates.",
            GROUP,
            7,
            Width.LONG,
            "CA certificates")
        .define(
            SSL_CERT_CONFIG,
            ConfigDef.Type.STRING,
            null,
            Importance.LOW,
            "File with the client certificate.",
            GROUP,
            8,
            Width.LONG,
            "Client certificate")
        .define(
            SSL_KEY_CONFIG,
            ConfigDef.Type.STRING,
            null,
            Importance.LOW,
            "File with the private key of the client certificate.",
            GROUP,
            9,
            Width.LONG,
            "Client key")
        .define(
            SSL_PASSWORD_CONFIG,
            ConfigDef.Type.PASSWORD,
            null,
            Importance.LOW,
            "Password of the private key.",
            GROUP,
            10,
            Width.MEDIUM,
            "Client key password")
        .define(
            URL_CONFIG,
            ConfigDef.Type.PASSWORD,
            null,
            Importance.MEDIUM,
            "The URL of a database other than PostgreSQL, such as jdbc:mysql://host:3306/shop or mongodb://host/shop. It replaces all keys above except the user and the password. Put a JDBC driver into the plugin's folder; each document store has an archive of its own.",
            GROUP,
            11,
            Width.LONG,
            "URL of another database");
  }

  @Override
  public Connection open(boolean listens) throws SQLException {
    String host = settings.getString(HOST_CONFIG);
    String url =
        "jdbc:postgresql://%s:%s/%s"
            .formatted(
                host,
                settings.getInt(PORT_CONFIG),
                URLEncoder.encode(settings.getString(NAME_CONFIG), StandardCharsets.UTF_8));
    return Credentials.of(settings)
        .connect(credentials -> JdbcDriver.connect(url, properties(credentials, listens)));
  }

  private Properties properties(Credentials credentials, boolean listens) {
    Properties properties = SessionOptions.driverProperties(listens);
    BiConsumer<String, @Nullable String> set =
        (key, value) -> properties.compute(key, (same, none) -> value);
    set.accept("options", SessionOptions.atStartup(settings.forStore().sessionTimeout()));
    set.accept("user", credentials.user);
    set.accept("password", credentials.password);
    set.accept("sslpassword", credentials.keyPassword);
    for (String key :
        List.of(SSL_MODE_CONFIG, SSL_ROOT_CERT_CONFIG, SSL_CERT_CONFIG, SSL_KEY_CONFIG)) {
      set.accept(key.substring("database.".length()), settings.getString(key));
    }
    settings
        .originals()
        .forEach((key, value) -> {
          if (value != null && OF_DRIVER.matcher(key).matches()) {
            set.accept(key.substring(DRIVER_PREFIX.length()), value.toString());
          }
        });
    return properties;
  }

  @Override
  public @Nullable String instance() {
    return null;
  }

  @Override
  public String toString() {
    return "%s:%s/%s"
        .formatted(
            settings.getString(HOST_CONFIG),
            settings.getInt(PORT_CONFIG),
            settings.getString(NAME_CONFIG));
  }
}
