package org.outboxconnect.monitor.internal.config;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Command-line options that make a configuration file unnecessary.
 *
 * @param url {@code --url}: the database to monitor
 * @param connect {@code --connect}: REST URLs of the workers of one Connect cluster
 * @param connectors {@code --connector}: the names of the connectors to monitor; empty if the
 *     monitor is to discover the connectors itself
 */
public record Arguments(@Nullable String url, List<String> connect, List<String> connectors) {

  /** No options. */
  public static final Arguments NONE = new Arguments(null, List.of(), List.of());

  /**
   * Sets the configuration keys that the options stand for. If the configuration file already has
   * the list that an option would fill, this method reports a problem instead of merging the
   * option's values into that list.
   */
  void applyTo(Input input, Map<?, ?> file) {
    if (url != null) {
      requireAbsent(input, file, "servers", "--url");
      set(input, "SERVERS_0_URL", url, "--url");
    }
    if (!connect.isEmpty() || !connectors.isEmpty()) {
      requireAbsent(input, file, "connect-clusters", "--connect and --connector");
    }
    for (int i = 0; i < connect.size(); i++) {
      set(input, "CONNECT_CLUSTERS_0_URLS_" + i, connect.get(i), "--connect");
    }
    for (int i = 0; i < connectors.size(); i++) {
      set(input, "CONNECT_CLUSTERS_0_CONNECTORS_" + i + "_NAME", connectors.get(i), "--connector");
    }
    if (!connectors.isEmpty()
        && !input.variables.containsKey(Input.PREFIX + "CONNECT_CLUSTERS_0_URLS_0")) {
      input.problem("--connector", "a Connect cluster", "none", "add --connect http://host:8083");
    }
  }

  private static void requireAbsent(Input input, Map<?, ?> file, String key, String option) {
    if (!Section.isEmpty(file.get(key))) {
      input.problem(key, "either this key or " + option, "both", "remove one");
    }
  }

  private static void set(Input input, String variable, String value, String option) {
    input.variables.put(Input.PREFIX + variable, new Input.Variable(value, option));
  }

  /** Lists only the connectors, because the URLs may contain passwords. */
  @Override
  public String toString() {
    return "Arguments" + connectors;
  }
}
