package org.outboxconnect.diagnosis.internal.watch;

import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.internal.url.InvalidUrlException;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * How to reach one server.
 *
 * @param url JDBC URL without the user, the password and the settings that the monitor sets itself,
 *     such as its timeouts; the URL cannot override those settings
 * @param user role to log in as; a member of {@code pg_monitor} can see everything that the monitor
 *     reads
 * @param password supplies the password. It is called at each connection attempt, so that changing
 *     the password needs no restart. It returns an empty string for a login without a password.
 */
public record ServerAccess(String url, String user, Supplier<String> password) {

  /**
   * Matches the URL parameters that the monitor rejects. Such a parameter would override the
   * monitor's own setting, even if it has no value. The parameter {@code service} is rejected
   * because it makes the driver read further settings from a file.
   */
  private static final Pattern RESERVED =
      Pattern.compile(
          "[?&](user|password|options|ApplicationName|connectTimeout|loginTimeout|socketTimeout"
              + "|tcpKeepAlive|replication|service)(=|&|$)");

  /**
   * Rejects text that is not a database URL, or that sets a parameter that the monitor must set
   * itself.
   */
  public ServerAccess {
    if (!url.startsWith("jdbc:postgresql:") && !StoreUrl.isStoreUrl(url)) {
      throw new IllegalArgumentException(
          "Expected a URL that begins with jdbc:postgresql:, found a different URL of %d characters"
              .formatted(url.length()));
    }
    Matcher reserved = RESERVED.matcher(url);
    if (!StoreUrl.isStoreUrl(url) && reserved.find()) {
      throw new InvalidUrlException(
          "the parameter [%s], which the monitor sets itself".formatted(reserved.group(1)),
          "remove it");
    }
  }

  /** Removes the parameters that the constructor would reject from a URL. */
  public static String withoutReserved(String url) {
    int query = url.indexOf('?');
    if (query < 0 || StoreUrl.isStoreUrl(url)) {
      return url;
    }
    String kept =
        Stream.of(url.substring(query + 1).split("&", -1))
            .filter(parameter -> !RESERVED.matcher("&" + parameter).lookingAt())
            .collect(Collectors.joining("&"));
    return url.substring(0, query) + (kept.isEmpty() ? "" : "?" + kept);
  }

  /** Whether the server is a database other than PostgreSQL. */
  public boolean isStore() {
    return StoreUrl.isStoreUrl(url);
  }

  /** The address for the {@code --url} of outboxctl, without a password. */
  public String location() {
    return isStore()
        ? new StoreUrl(url, null, null).withoutPassword()
        : new DatabaseUrl(url, user, Map.of()).location();
  }

  /** The URL's host, port and database; never a secret. */
  @Override
  public String toString() {
    return url.replaceFirst("[?;].*", "");
  }
}
