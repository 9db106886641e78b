package org.outboxconnect.internal.url;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@code postgres://} or JDBC URL, completed from {@code PG*} variables and the password file.
 * Only {@link #password} reveals the password.
 *
 * <p>A typo in a URL can move part of the password into the name of the host, the database or the
 * user. Error messages quote those names, and would thus reveal the password. This class therefore
 * rejects a URL that may contain such a typo.
 */
public final class DatabaseUrl {

  /** An empty URL, with which the {@code PG*} variables supply all connection parameters. */
  public static final String FROM_ENVIRONMENT = "postgres://";

  private static final Pattern URI =
      Pattern.compile("postgres(?:ql)?://(?:([^/?]*)@)?([^/?@]*)(?:/([^?@]*))?(?:\\?(.*))?");
  private static final Pattern JDBC =
      Pattern.compile("(jdbc:postgresql:(?://([^/?@]*))?/?([^?@]*))(?:\\?(.*))?");
  private static final Pattern HOST_AND_PORT = Pattern.compile("(?:\\[(.*)]|([^:]*))(?::(.*))?");
  private static final String DEFAULT_PORT = "5432";
  private static final String ENCODE =
      "use postgres://user:password@host:5432/database, and percent-encode @ / ? & % in names and"
          + " passwords";

  private final Map<String, String> given = new HashMap<>();
  private final Map<String, String> parameters;
  private final Map<String, String> environment;
  private final String jdbcUrl;

  /**
   * Resolves a URL.
   *
   * @param user the name of the login role, if it is configured separately from the URL; otherwise
   *     null
   * @throws InvalidUrlException if the URL or a {@code PG*} variable is unusable
   */
  public DatabaseUrl(String url, @Nullable String user, Map<String, String> environment) {
    this.environment = Map.copyOf(environment);
    this.parameters = Parameters.fromEnvironment(environment);
    Matcher uri = URI.matcher(url.strip());
    Matcher jdbc = JDBC.matcher(url.strip());
    require(uri.matches() || jdbc.matches(), "a malformed URL", ENCODE);
    List<String> query = uri.matches() ? readUri(uri) : readJdbc(jdbc);
    if (user != null) {
      String inUrl = given.put("user", user);
      require(inUrl == null || inUrl.equals(user), "two different users", "set the user once");
    }
    parameters.putAll(given);
    parameters.values().removeIf(String::isEmpty);

    Set<String> present = new HashSet<>();
    query.forEach(parameter -> present.add(parameter.split("=", 2)[0]));
    query.addAll(Parameters.toJdbc(parameters, present));
    String base = uri.matches() ? jdbcBase() : jdbc.group(1);
    this.jdbcUrl = query.isEmpty() ? base : base + "?" + String.join("&", query);
    String visible = (jdbcUrl + " " + user()).toLowerCase(Locale.ROOT).replace("%3d", "=");
    require(
        !visible.contains("password=") && !database().contains("://"),
        "a secret outside the password field",
        "start parameters with ? and separate them with &; sslpassword is not supported");
  }

  /** Returns whether {@code PG*} variables select a database without a URL. */
  public static boolean isInEnvironment(Map<String, String> environment) {
    return Stream.of("PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGUSER", "PGSERVICE")
        .anyMatch(name -> !environment.getOrDefault(name, "").isEmpty());
  }

  private List<String> readUri(Matcher uri) {
    String[] login = group(uri, 1).split(":", 2);
    given.put("user", login[0]);
    given.put("password", login.length > 1 ? login[1] : "");
    given.put("dbname", group(uri, 3));
    readHosts(group(uri, 2));
    given.replaceAll((name, value) -> decode(value));
    given.values().removeIf(String::isEmpty);
    for (String parameter : split(group(uri, 4))) {
      String[] pair = (parameter.equals("ssl=true") ? "sslmode=require" : parameter).split("=", 2);
      boolean quotable = pair[0].matches("\\w{1,40}") && !group(uri, 4).contains("password=");
      require(
          pair.length == 2 && Parameters.isKnown(pair[0]),
          pair.length == 2 && quotable
              ? "the unsupported parameter [%s]".formatted(pair[0])
              : "an unsupported parameter",
          "percent-encode & in values, and use a jdbc:postgresql: URL for the driver's properties; supported parameters include "
              + Parameters.supported());
      given.put(pair[0], decode(pair[1]));
    }
    return new ArrayList<>();
  }

  /**
   * Reads a JDBC URL, and returns its query parameters other than the user and the password. As in
   * pgjdbc, the address comes only from the URL, never from the environment.
   */
  private List<String> readJdbc(Matcher jdbc) {
    parameters.keySet().removeAll(Set.of("host", "hostaddr", "port", "dbname"));
    readHosts(group(jdbc, 2));
    given.put("dbname", decode(group(jdbc, 3).replace('+', ' ')));
    List<String> query = new ArrayList<>();
    for (String parameter : split(group(jdbc, 4))) {
      if (parameter.matches("(user|password)=.*")) {
        String[] pair = parameter.split("=", 2);
        given.put(pair[0], decode(pair[1].replace('+', ' ')));
      } else {
        query.add(parameter);
      }
    }
    return query;
  }

  private static List<String> split(String query) {
    List<String> all = Stream.of(query.split("&", -1)).filter(part -> !part.isEmpty()).toList();
    require(
        all.stream().allMatch(part -> !part.contains("@") || part.matches("(user|password)=.*")),
        "an @ after the host",
        ENCODE);
    return all;
  }

  private void readHosts(String authority) {
    List<String> hosts = new ArrayList<>();
    List<String> ports = new ArrayList<>();
    for (String address : authority.split(",", -1)) {
      Matcher parts = HOST_AND_PORT.matcher(address);
      require(parts.matches(), "a malformed host", ENCODE);
      hosts.add(group(parts, 1) + group(parts, 2));
      ports.add(group(parts, 3));
    }
    given.put("host", String.join(",", hosts));
    given.put("port", String.join(",", ports));
  }

  private String jdbcBase() {
    require(
        parameters.containsKey("host") || environment.getOrDefault("PGSERVICE", "").isEmpty(),
        "PGSERVICE, which is not supported",
        "give the host in the URL or in PGHOST");
    List<Address> addresses = addresses("hostaddr", "host");
    for (Address address : addresses) {
      require(
          !address.host().matches("[/@].*"),
          "a Unix socket, which the JDBC driver does not support",
          "connect over TCP, for example to host localhost");
      require(address.host().matches("[\\w.:%-]+"), "an invalid host name", ENCODE);
      int port = address.port().matches("\\d{1,5}") ? Integer.parseInt(address.port()) : 0;
      require(port >= 1 && port <= 65_535, "an invalid port", ENCODE);
    }
    return addresses.stream()
        .map(Address::toString)
        .collect(
            Collectors.joining(",", "jdbc:postgresql://", "/" + Parameters.encode(database())));
  }

  /**
   * One server of the URL.
   *
   * @param host name or IP address, without brackets
   * @param port TCP port
   */
  public record Address(String host, String port) {
    @Override
    public String toString() {
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
  }

  /** The servers to try, in order; at least one. */
  public List<Address> addresses() {
    return addresses("host", "hostaddr");
  }

  private List<Address> addresses(String key, String fallbackKey) {
    String[] hosts =
        parameters.getOrDefault(key, parameters.getOrDefault(fallbackKey, "")).split(",", -1);
    String[] ports = parameters.getOrDefault("port", "").split(",", -1);
    require(
        ports.length == 1 || ports.length == hosts.length,
        "different numbers of hosts and ports",
        "give one port, or one for each host");
    List<Address> addresses = new ArrayList<>();
    for (int i = 0; i < hosts.length; i++) {
      String port = ports[ports.length == 1 ? 0 : i].strip();
      String host = hosts[i].strip();
      addresses.add(
          new Address(host.isEmpty() ? "localhost" : host, port.isEmpty() ? DEFAULT_PORT : port));
    }
    return addresses;
  }

  /** The JDBC URL, without user and password. */
  public String jdbcUrl() {
    return jdbcUrl;
  }

  /**
   * Whether the URL names an authentication plugin or a socket factory. Such a plugin may read URL
   * parameters that the driver itself does not know.
   */
  public boolean hasDriverPlugin() {
    return jdbcUrl.matches(".*[?&](authenticationPluginClassName|socketFactory)=[^&].*");
  }

  /** The servers and the database as a {@code postgres://} URL, without login and parameters. */
  public String location() {
    return addresses().stream()
        .map(Address::toString)
        .collect(Collectors.joining(",", "postgres://", "/" + Parameters.encode(database())));
  }

  /**
   * Returns an equivalent URL without the password and other secrets, so that it can be printed.
   */
  public String withoutPassword() {
    String user = Parameters.encode(user());
    return jdbcUrl.contains("?")
        ? (jdbcUrl + "&user=" + user)
            .replaceAll("(?i)(?<=[?&])[^&=]*(secret[^&=]*|token)=[^&]*&", "")
        : "postgres://" + user + "@" + location().substring("postgres://".length());
  }

  /** The name of the database. It defaults to the name of the user. */
  public String database() {
    return parameters.getOrDefault("dbname", user());
  }

  /** The name of the login role. It defaults to the name of the operating system user. */
  public String user() {
    return parameters.getOrDefault("user", System.getProperty("user.name"));
  }

  /** Returns whether the URL itself contains a password. */
  public boolean containsPassword() {
    return given.containsKey("password");
  }

  /**
   * Returns the password from the URL, {@code PGPASSWORD} or the password file. The result is empty
   * if none of them has a password. The password file is not cached, so each call that needs the
   * file reads it again.
   *
   * @throws java.io.UncheckedIOException if the password file exists but cannot be read
   */
  public String password() {
    String password = parameters.get("password");
    if (password != null) {
      return password;
    }
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    String appData = environment.get("APPDATA"); // Windows
    String standard = appData == null ? home + "/.pgpass" : appData + "/postgresql/pgpass.conf";
    Path file = Path.of(parameters.getOrDefault("passfile", standard));
    return addresses().stream()
        .map(address -> List.of(address.host(), address.port(), database(), user()))
        .flatMap(key -> PasswordFile.find(file, key).stream())
        .findFirst()
        .orElse("");
  }

  /** The first host and the database, such as {@code db.example.com/orders}. */
  @Override
  public String toString() {
    return addresses().get(0).toString().replaceFirst(":" + DEFAULT_PORT + "$", "")
        + "/"
        + database();
  }

  private static String group(Matcher matcher, int group) {
    return matcher.group(group) == null ? "" : matcher.group(group);
  }

  private static String decode(String text) {
    require(!text.matches("(?s).*%(00|(?!\\p{XDigit}{2})).*"), "invalid percent-encoding", ENCODE);
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static void require(boolean condition, String found, String hint) {
    if (!condition) {
      throw new InvalidUrlException(found, hint);
    }
  }
}
