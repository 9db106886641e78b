package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNullElse;

import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Nearest;
import org.outboxconnect.diagnosis.internal.watch.DriverLog;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.internal.url.InvalidUrlException;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Reads a server's URL, user and password from the configuration. Each key is read by one call of a
 * {@link Section} method. The arguments of that call are the key's name, its syntax, and the
 * description that appears in the reference documentation. The error messages of this class never
 * quote the password or the whole URL. They can quote the name of an unknown URL parameter.
 */
final class AccessReader {

  private static final String ANY_URL = "jdbc:postgresql:";
  private static final Result INVALID = new Result(new ServerAccess(ANY_URL, "", () -> ""), "");
  private static final Pattern SECRET = Pattern.compile("(?i)passw|secret|token|credential|arg$");

  /**
   * Matches the names of the URL parameters that look like TLS settings or secrets.
   *
   * <p>The monitor normally rejects every parameter that the JDBC driver does not know. However, a
   * URL can name a plugin for the driver, such as a socket factory, and that plugin may read
   * parameters of its own. In such a URL, the monitor therefore accepts unknown parameters, unless
   * they match this pattern. The parameters that match are checked as usual, so secrets and
   * misspelled TLS settings are still rejected.
   */
  private static final Pattern NOT_FOR_PLUGIN =
      Pattern.compile("(?i)^s+l|(password|secret|token)$");

  /** How to reach a server, and the name that the server gets if none is configured. */
  record Result(ServerAccess access, String defaultName) {}

  private AccessReader() {}

  static Result read(Section section) {
    String text =
        section.required(
            "url",
            ValueSyntax.DATABASE_URL,
            "The database: PostgreSQL, or [another one](../operations/monitoring.md#in-the-other-stores). It may contain the user, the password and parameters such as `sslmode`.");
    String user =
        section.optional(
            "user",
            ValueSyntax.SECRET,
            "Login role, unless `url` or `PGUSER` gives it. Grant it `pg_monitor`: without"
                + " privileges it sees only slots and their positions.");
    Supplier<String> password =
        section.secret(
            "password",
            ValueSyntax.SECRET,
            "Default: from `url`, `PGPASSWORD` or `.pgpass`, else none.");
    if (text.isEmpty()) {
      return INVALID;
    }
    if (text.strip().chars().anyMatch(Character::isWhitespace)) {
      String hint = "check the indentation of the next line, and write a space as %20";
      section.problem("url", "a database URL", "white space", hint);
      return INVALID;
    }
    if (StoreUrl.isStoreUrl(text)) {
      return readStore(section, text, user, password);
    }
    // Ignore the PG* environment variables if a JDBC URL, a user and a password are all given, so
    // that such a configuration means the same in every environment.
    boolean complete = text.startsWith(ANY_URL) && user != null && password != null;
    try {
      DatabaseUrl url = new DatabaseUrl(text, user, complete ? Map.of() : section.environment());
      if (password != null && url.containsPassword()) {
        throw new InvalidUrlException("a second password", "set the password once");
      }
      requireUsable(url, !text.contains("password="));
      Supplier<String> effective = password == null ? url::password : password;
      return new Result(new ServerAccess(url.jdbcUrl(), url.user(), effective), url.toString());
    } catch (InvalidUrlException invalid) {
      section.problem("url", "a PostgreSQL URL", invalid.found(), invalid.hinted().hint());
      return INVALID;
    }
  }

  private static Result readStore(
      Section section, String text, @Nullable String user, @Nullable Supplier<String> password) {
    try {
      StoreUrl url = StoreUrl.resolve(text, user, section.environment());
      // Create a StoreAdmin only to validate the URL. Creating it fails if this kind of database is
      // unsupported or its driver is missing.
      StoreAdmin.of(url, Duration.ZERO).close();
      return new Result(
          new ServerAccess(
              url.url(),
              requireNonNullElse(url.user(), ""),
              password == null ? () -> requireNonNullElse(url.password(), "") : password),
          url.toString().replaceFirst("^.*//", ""));
    } catch (IllegalArgumentException | StoreAdminException invalid) {
      StoreAdminException cause =
          invalid instanceof StoreAdminException known
              ? known
              : new StoreAdminException((IllegalArgumentException) invalid);
      section.problem(
          "url",
          "a database URL",
          "one that cannot be used (" + cause.problem() + ")",
          cause.hint());
      return INVALID;
    }
  }

  /**
   * Rejects a malformed URL, and parameters that are unknown or may contain a secret. These checks
   * cannot be left to the JDBC driver. If the driver cannot parse a URL, its error message quotes
   * that URL with any secret in it. The driver also silently ignores a misspelled parameter.
   */
  private static void requireUsable(DatabaseUrl database, boolean quoteNames) {
    String url = database.jdbcUrl();
    DriverLog.silence();
    List<String> known;
    try {
      Driver driver = DriverManager.getDriver(url);
      known = Stream.of(driver.getPropertyInfo(url, new Properties())).map(p -> p.name).toList();
    } catch (SQLException | IllegalArgumentException malformed) {
      throw new InvalidUrlException("a malformed URL", "check host, port and percent-encoding");
    }
    List<String> allowed = known.stream().filter(name -> !SECRET.matcher(name).find()).toList();
    for (String parameter : url.replaceFirst("^[^?]*\\??", "").split("&", -1)) {
      String name = parameter.split("=", 2)[0];
      if (database.hasDriverPlugin() && !NOT_FOR_PLUGIN.matcher(name).find()) {
        continue;
      }
      if (SECRET.matcher(name).find()) {
        throw new InvalidUrlException("a parameter that may contain a secret", "remove it");
      }
      if (!parameter.isEmpty() && !allowed.contains(name)) {
        boolean quote = quoteNames && parameter.matches("\\p{Alpha}{1,40}=.*");
        throw new InvalidUrlException(
            quote ? "the unknown parameter [%s]".formatted(name) : "an unknown parameter",
            Nearest.to(name, allowed).map("did you mean %s?"::formatted).orElse("remove it"));
      }
    }
  }
}
