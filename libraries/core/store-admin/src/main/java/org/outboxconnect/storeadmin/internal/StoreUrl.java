package org.outboxconnect.storeadmin.internal;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.internal.url.DatabaseUrl;

/**
 * The URL of a store, with the user and the password held separately from the URL. Only {@link
 * #password} reveals the password.
 *
 * @param url the URL without user and password
 */
public record StoreUrl(String url, @Nullable String user, @Nullable String password) {

  private static final Pattern SCHEME = Pattern.compile("(?s)((?:jdbc:)?[a-z][a-z0-9+]{0,30}):.*");
  private static final Pattern LOGIN =
      Pattern.compile("(?s)([^/]*//)([^/?;:@]*)(?::([^/?;]*))?@(.*)");
  private static final Pattern PARAMETER = Pattern.compile("(?i)([?&;])(user|password)=");

  /** Whether the text is a URL whose scheme is not PostgreSQL's. */
  public static boolean isStoreUrl(String text) {
    Matcher scheme = SCHEME.matcher(text.strip());
    return scheme.matches()
        && !scheme.group(1).matches("(jdbc:)?postgres(ql)?|jdbc")
        && (scheme.group(1).startsWith("jdbc:")
            || text.strip().startsWith(scheme.group(1) + "://"));
  }

  /**
   * Parses a URL, and separates the user and the password from it. They can be in front of the
   * host, as in {@code scheme://user:password@host/database}, or in the parameters {@code user} and
   * {@code password} of a JDBC URL. A {@code postgres://} URL becomes a JDBC URL.
   *
   * @param user if not null, replaces the user in the URL
   * @param password if not null, replaces the password in the URL
   * @throws IllegalArgumentException if the URL is malformed. That includes a URL in which a part
   *     of the password could be mistaken for the address
   */
  public static StoreUrl parse(String text, @Nullable String user, @Nullable String password) {
    String url = text.strip();
    if (url.matches("(?s)postgres(ql)?://.*")) {
      return of(new DatabaseUrl(url, null, Map.of()), user, password);
    }
    Map<String, String> login = new HashMap<>();
    Matcher inFront = LOGIN.matcher(url);
    if (inFront.matches()) {
      login.put("user", decode(inFront.group(2).replace("+", "%2B")));
      if (inFront.group(3) != null) {
        login.put("password", decode(inFront.group(3).replace("+", "%2B")));
      }
      url = inFront.group(1) + inFront.group(4);
    }
    url = withoutLoginParameters(url, login);
    // Reject a URL that still contains an @ or a password. The sequence :@ is allowed, because
    // Oracle's URLs have it in front of the host.
    if (!SCHEME.matcher(url).matches()
        || url.replaceFirst(":@", ":").contains("@")
        || url.matches("(?is)[^?;]*password=.*")) {
      throw malformed();
    }
    return new StoreUrl(
        url,
        user == null ? login.get("user") : user,
        password == null ? login.get("password") : password);
  }

  /**
   * Parses a URL like {@link #parse}, for a command-line tool. The environment supplies what the
   * URL lacks. For PostgreSQL, the missing parts come from the {@code PG*} variables and the
   * password file. For other stores, they come from the variables that {@link #completedFrom}
   * reads.
   */
  public static StoreUrl resolve(
      String text, @Nullable String user, Map<String, String> environment) {
    return isStoreUrl(text)
        ? parse(text, user, null).completedFrom(environment)
        : of(new DatabaseUrl(text, user, environment), null, null);
  }

  private static StoreUrl of(DatabaseUrl url, @Nullable String user, @Nullable String password) {
    return new StoreUrl(
        url.jdbcUrl(),
        user == null ? url.user() : user,
        password == null ? url.password() : password);
  }

  private static String withoutLoginParameters(String url, Map<String, String> login) {
    Matcher name = PARAMETER.matcher(url);
    if (!name.find()) {
      return url;
    }
    boolean isQuery = !name.group(1).equals(";");
    int next = url.indexOf(isQuery ? '&' : ';', name.end());
    String value = url.substring(name.end(), next < 0 ? url.length() : next);
    // Decode the value as the JDBC driver would. Among the drivers that accept the parameters user
    // and password, only MySQL's and PostgreSQL's percent-decode the values. The values in other
    // JDBC URLs are therefore taken literally.
    boolean isEncoded = url.matches("(?s)jdbc:(mysql|postgresql):.*") || !url.startsWith("jdbc:");
    login.put(name.group(2).toLowerCase(Locale.ROOT), isEncoded ? decode(value) : value);
    return withoutLoginParameters(
        url.substring(0, name.start()) + (next < 0 ? "" : name.group(1) + url.substring(next + 1)),
        login);
  }

  private static String decode(String text) {
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException quotesTheText) {
      throw malformed();
    }
  }

  private static IllegalArgumentException malformed() {
    return new InvalidInputException(
        "The database URL is malformed",
        "use the form mysql://user:password@host:3306/database, and percent-encode @ / ? ; & % in the user and password");
  }

  /**
   * Returns a copy that takes a missing user or password from {@code OUTBOX_STORE_USER} or {@code
   * OUTBOX_STORE_PASSWORD}.
   */
  public StoreUrl completedFrom(Map<String, String> environment) {
    return new StoreUrl(
        url,
        user == null ? environment.get("OUTBOX_STORE_USER") : user,
        password == null ? environment.get("OUTBOX_STORE_PASSWORD") : password);
  }

  /** The URL's scheme, such as {@code mysql} or {@code jdbc:h2}. */
  public String scheme() {
    return SCHEME.matcher(url).replaceFirst("$1");
  }

  /**
   * Returns the URL with the user but without the password, so that it can be printed. If any
   * parameter of the URL may be a secret, all parameters are omitted.
   */
  public String withoutPassword() {
    if (url.startsWith("jdbc:postgresql:")) {
      return new DatabaseUrl(url, user, Map.of()).withoutPassword();
    }
    String safe = url.matches("(?is).*[?;].*(passw|pwd|secret|token).*") ? toString() : url;
    if (user == null) {
      return safe;
    }
    String encoded = URLEncoder.encode(user, StandardCharsets.UTF_8).replace("+", "%20");
    if (!safe.startsWith("jdbc:")) {
      return safe.replaceFirst("//", "//" + encoded + "@");
    }
    return safe
        + (safe.contains(";") || scheme().equals("jdbc:h2")
            ? ";user=" + user
            : (safe.contains("?") ? "&user=" : "?user=") + encoded);
  }

  /** The address without parameters. */
  @Override
  public String toString() {
    return url.replaceFirst("(?s)[?;].*", "");
  }
}
