package org.outboxconnect.rds;

import java.util.Properties;
import org.postgresql.jdbc.SslMode;
import org.postgresql.plugin.AuthenticationPlugin;
import org.postgresql.plugin.AuthenticationRequestType;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.rds.RdsUtilities;

/**
 * A plugin for PostgreSQL's JDBC driver that logs in to Amazon RDS with an IAM token instead of a
 * password. It signs a new token for each connection, with the AWS SDK's default credentials. Name
 * this class in the driver's property {@code authenticationPluginClassName}, and the database's
 * region in {@code awsRegion}. Thread-safe.
 */
public final class RdsIamPlugin implements AuthenticationPlugin {

  /**
   * The source of the AWS credentials. The provider caches the credentials. The field is static so
   * that all connections share that cache, because the driver creates a new plugin for each
   * connection.
   */
  private static final AwsCredentialsProvider CREDENTIALS =
      DefaultCredentialsProvider.builder().build();

  private final Properties connection;

  /** Called by the driver, with the properties of the connection. */
  public RdsIamPlugin(Properties connection) {
    this.connection = connection;
  }

  /**
   * Returns a token for the connection's host, port and user.
   *
   * @throws PSQLException if the region or the credentials are missing, TLS is optional, or the URL
   *     has several hosts
   */
  @Override
  public char[] getPassword(AuthenticationRequestType type) throws PSQLException {
    String host = connection.getProperty("PGHOST", "");
    String region = connection.getProperty("awsRegion", "");
    require(
        !region.isBlank(),
        "the region is missing",
        "set awsRegion in the URL, or driver.awsRegion in a connector");
    require(
        !host.contains(","),
        "the URL has several hosts",
        "use the endpoint of the instance or cluster");
    require(
        SslMode.of(connection).requireEncryption(),
        "it could be sent without TLS",
        "set sslmode=verify-full in the URL, or database.sslmode in a connector");
    int port = Integer.parseInt(connection.getProperty("PGPORT", "5432"));
    try {
      return RdsUtilities.builder()
          .region(Region.of(region))
          .credentialsProvider(CREDENTIALS)
          .build()
          .generateAuthenticationToken(
              token -> token.hostname(host).port(port).username(connection.getProperty("user")))
          .toCharArray();
    } catch (SdkException e) {
      // Report an SQLSTATE that the relays retry, because the source of the credentials may be only
      // briefly unavailable.
      throw new PSQLException(
          message(String.valueOf(e.getMessage()), "check the AWS credentials of this process"),
          PSQLState.CONNECTION_UNABLE_TO_CONNECT,
          e);
    }
  }

  private static void require(boolean condition, String cause, String hint) throws PSQLException {
    if (!condition) {
      throw new PSQLException(message(cause, hint), PSQLState.INVALID_PARAMETER_VALUE);
    }
  }

  private static String message(String cause, String hint) {
    return "Cannot create an RDS IAM token: %s. [Hint: %s]".formatted(cause, hint);
  }
}
