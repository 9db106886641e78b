package org.outboxconnect.internal.url;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads libpq's connection parameters from environment variables, and translates them into the
 * parameters of pgjdbc, the PostgreSQL JDBC driver.
 */
final class Parameters {

  /**
   * The parameters that say where to connect and as whom. {@link DatabaseUrl} reads them itself.
   */
  private static final List<String> LOGIN =
      List.of("host", "hostaddr", "port", "dbname", "user", "password", "passfile");

  private static final Map<String, String> JDBC_NAMES =
      Map.ofEntries(
          Map.entry("sslmode", "sslmode"),
          Map.entry("sslrootcert", "sslrootcert"),
          Map.entry("sslcert", "sslcert"),
          Map.entry("sslkey", "sslkey"),
          Map.entry("sslnegotiation", "sslNegotiation"),
          Map.entry("channel_binding", "channelBinding"),
          Map.entry("require_auth", "requireAuth"),
          Map.entry("gssencmode", "gssEncMode"),
          Map.entry("krbsrvname", "kerberosServerName"),
          Map.entry("target_session_attrs", "targetServerType"),
          Map.entry("load_balance_hosts", "loadBalanceHosts"));

  /** Maps a libpq parameter, written as name=value, to the value that pgjdbc expects instead. */
  private static final Map<String, String> JDBC_VALUES =
      Map.of(
          "target_session_attrs=read-write", "primary",
          "target_session_attrs=read-only", "secondary",
          "target_session_attrs=standby", "secondary",
          "target_session_attrs=prefer-standby", "preferSecondary",
          "load_balance_hosts=random", "true",
          "load_balance_hosts=disable", "false");

  /**
   * Matches the parameters that are accepted but ignored, because each of our tools sets its own
   * application name, timeouts and session options.
   */
  private static final String IGNORED =
      "(fallback_)?application_name|connect_timeout|tcp_user_timeout|options|client_encoding"
          + "|keepalives(_idle|_interval|_count)?|sslcompression";

  private Parameters() {}

  static boolean isKnown(String name) {
    return LOGIN.contains(name) || JDBC_NAMES.containsKey(name) || name.matches(IGNORED);
  }

  static String supported() {
    return String.join(", ", new TreeMap<>(JDBC_NAMES).keySet());
  }

  /** Returns the parameters that non-empty {@code PG*} variables set. */
  static Map<String, String> fromEnvironment(Map<String, String> environment) {
    Map<String, String> found = new TreeMap<>();
    for (Iterable<String> names : List.of(LOGIN, JDBC_NAMES.keySet())) {
      for (String name : names) {
        String suffix = name.equals("dbname") ? "database" : name.replace("_", "");
        found.put(name, environment.getOrDefault("PG" + suffix.toUpperCase(Locale.ROOT), ""));
      }
    }
    found.values().removeIf(String::isEmpty);
    return found;
  }

  /**
   * Translates libpq parameters into pgjdbc parameters of the form {@code name=value}. The result
   * omits the pgjdbc parameters that the URL already has, whose names are in {@code present}.
   */
  static List<String> toJdbc(Map<String, String> parameters, Set<String> present) {
    Map<String, String> jdbc = new TreeMap<>();
    parameters.forEach((name, value) -> {
      String jdbcName = JDBC_NAMES.get(name);
      if (jdbcName != null && !present.contains(jdbcName)) {
        jdbc.put(jdbcName, JDBC_VALUES.getOrDefault(name + "=" + value, value));
      }
    });
    if (jdbc.remove("sslrootcert", "system")) {
      jdbc.put("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
      jdbc.putIfAbsent("sslmode", "verify-full");
    }
    jdbc.keySet().removeAll(present);
    // If the URL has pgjdbc's parameter "ssl", do not add an sslmode. "ssl" implies
    // sslmode=verify-full, and an sslmode from the environment variable PGSSLMODE must not weaken
    // that mode.
    if (present.contains("ssl")) {
      jdbc.remove("sslmode");
    }
    return jdbc.entrySet().stream().map(e -> e.getKey() + "=" + encode(e.getValue())).toList();
  }

  /**
   * Encodes a part of a URL. A space becomes {@code %20}, because libpq does not decode a plus sign
   * as a space.
   */
  static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
