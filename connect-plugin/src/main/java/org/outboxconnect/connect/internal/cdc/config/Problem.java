package org.outboxconnect.connect.internal.cdc.config;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.postgresql.internal.Restrictions;

/**
 * Something that prevents streaming until an operator acts.
 *
 * @param key the configuration key that the problem concerns
 */
public record Problem(String key, String cause, String remedy) {

  private static final List<String> FACTORY_KEYS =
      List.of(
          "driver.authenticationPluginClassName",
          "database.authenticationPluginClassName",
          "driver.socketFactory",
          "database.socketFactory",
          "driver.sslfactory",
          "database.sslfactory");

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{([\\w.-]+):.+}");

  public static Problem of(SQLException failure, CdcConfig config) {
    String state = String.valueOf(failure.getSQLState());
    for (String key :
        List.of(CdcConfig.HOST, CdcConfig.DATABASE, CdcConfig.USER, CdcConfig.PASSWORD)) {
      Matcher reference = REFERENCE.matcher(String.valueOf(config.given().get(key)));
      if (state.matches("(08|28|3D).*") && reference.matches()) {
        return new Problem(
            key,
            "the worker has not replaced its reference to the config provider [%s], so the connection failed (SQLSTATE %s)"
                .formatted(reference.group(1), state),
            "add that provider to the worker's config.providers, as in worker.properties, and check that it has the value, and that its allowed.paths include the file");
      }
    }
    String cause = "%s (SQLSTATE %s)".formatted(failure.getMessage(), state);
    Optional<String> remedy = Restrictions.remedy(failure);
    if (remedy.isPresent()) {
      // Remove the "Where:" part of the server's error. That part quotes a whole SQL function,
      // which would make the actual error hard to find.
      String message = String.valueOf(failure.getMessage()).replaceFirst("(?s)\\s+Where: .*", "");
      return new Problem(
          CdcConfig.USER,
          "%s (SQLSTATE %s)".formatted(message.replaceAll("\\s+", " "), state),
          remedy.get());
    } else if (failure instanceof JdbcDriver.RejectedToken) {
      return new Problem(
          "database.user", cause, "check that the workers' identity may log in as this role");
    } else if (state.matches("28.*|08004")
        && config.given().containsKey(CdcConfig.CONNECTION_FACTORY)) {
      return ofConnectionFactory(cause, config);
    }
    return switch (state) {
      case "28P01" ->
          new Problem(
              CdcConfig.PASSWORD,
              cause,
              "check the role, and that its password file has no trailing newline"
                  + (config.isOneTable()
                      ? ""
                      : "; to set a new password, put it into OUTBOX_DB_PASSWORD and run outboxctl install"));
      case "28000" -> new Problem(CdcConfig.USER, cause, "check the role and pg_hba.conf");
      case "3D000" -> new Problem(CdcConfig.DATABASE, cause, "check the database name");
      case "42501" ->
          new Problem(
              CdcConfig.USER,
              cause,
              config.isOneTable()
                  ? "give the login role REPLICATION, and CONNECT on the database"
                  : "give the login role REPLICATION and %s, and run schema/admin/1_roles.sql for each outbox"
                      .formatted(Installations.role("relay")));
      default -> ofConnection(cause, config);
    };
  }

  /**
   * Explains a failed login of a connector that sets {@code database.connection.factory.class}.
   * Debezium opens its connections through that factory. However, the connector also opens
   * connections of its own, which do not use the factory. The setting therefore works only if the
   * role can also log in without the factory.
   */
  private static Problem ofConnectionFactory(String cause, CdcConfig config) {
    boolean hasPassword = !config.given().getOrDefault(CdcConfig.PASSWORD, "").isEmpty();
    return new Problem(
        hasPassword ? CdcConfig.PASSWORD : CdcConfig.CONNECTION_FACTORY,
        "the connector's own connections do not use %s, and their login failed: %s"
            .formatted(CdcConfig.CONNECTION_FACTORY, cause),
        "set the role's password, or replace the factory with driver.authenticationPluginClassName; see docs/guides/security.md#token-logins");
  }

  /**
   * Describes a connection failure, and chooses the configuration key that the problem concerns.
   * The value of each of the {@code FACTORY_KEYS} is the name of a class that the JDBC driver has
   * to load. If the driver cannot load such a class, the driver's error contains the class name.
   * This method then chooses the key that has that name as its value. For any other failure, it
   * chooses the key of the database host.
   */
  private static Problem ofConnection(String cause, CdcConfig config) {
    for (String key : FACTORY_KEYS) {
      String factory = config.given().get(key);
      if (factory != null && !factory.isBlank() && cause.contains(factory)) {
        return new Problem(
            key,
            cause,
            "check the class name, put its jar into the plugin's folder and restart the worker");
      }
    }
    return new Problem(CdcConfig.HOST, cause, "check the address and the server's log");
  }

  /** Whether the problem is one of the slot or the publication, and not of the tables. */
  public boolean concernsStream() {
    return key.equals(CdcConfig.SLOT) || key.equals(CdcConfig.PUBLICATION);
  }

  public String text() {
    return "%s: %s. [Hint: %s]".formatted(key, cause, remedy);
  }

  /**
   * Thrown when one of a task's checks finds a {@link Problem}. If the task fails with this
   * exception, the class {@code RecoveryWatch} keeps running the same checks in the connector, and
   * restarts the task once the problem is gone.
   */
  public static final class Blocked extends ConnectException {
    private static final long serialVersionUID = 1;

    public Blocked(Problem problem) {
      super("Cannot relay the outbox. " + problem.text());
    }
  }
}
