package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNullElse;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.outboxconnect.contract.internal.Nearest;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Restart;
import org.outboxconnect.monitor.internal.config.ConnectClusterConfig.Watched;

/**
 * Reads the configuration keys below {@code connect-clusters}. Each call of a {@link Section}
 * method reads one key. The call also records the key's syntax and description, which appear in the
 * reference documentation.
 */
final class ClusterReader {

  private ClusterReader() {}

  static ConnectClusterConfig read(Section section, List<ServerConfig> servers) {
    String name =
        section.optional(
            "name",
            ValueSyntax.TEXT,
            "Unique name; the `connect_cluster` metric label. Default: the first worker's address.");
    List<URI> urls =
        section.values(
            "urls", ValueSyntax.WEB_URL, null, "REST URLs of the workers, tried in order.");
    String user = section.optional("user", ValueSyntax.TEXT, "User for HTTP basic authentication.");
    Supplier<String> password =
        section.secret("password", ValueSyntax.SECRET, "That user's password.");
    if ((user == null) != (password == null)) {
      section.problem(
          user == null ? "user" : "password", "user and password", "only one", "add it");
    }
    List<Watched> connectors =
        section.groups(
            "connectors",
            "The connectors to monitor. By default, those whose `database.hostname`,"
                + " `database.port` and `database.dbname` equal a server's `url`. A connector with"
                + " placeholders such as `${env:...}` in those settings must be listed,"
                + " except in the one-table setup.",
            connector -> connector(connector, servers),
            "name",
            Watched::name);
    return new ConnectClusterConfig(
        requireNonNullElse(name, urls.isEmpty() ? "" : urls.get(0).getAuthority()),
        urls,
        user == null || password == null ? null : new ConnectClusterConfig.Login(user, password),
        connectors,
        section.optionalGroup(
            "restart-failed-tasks",
            "Restarts failed tasks, unless that could skip events. Off by default.",
            ClusterReader::restart),
        connectors.isEmpty() ? servers : List.of());
  }

  private static Watched connector(Section section, List<ServerConfig> servers) {
    String name = section.required("name", ValueSyntax.TEXT, "Connector name.");
    String given =
        section.optional(
            "server",
            ValueSyntax.TEXT,
            "`name` of its server. Required if there are several servers.");
    String slot =
        section.optional(
            "slot",
            ValueSyntax.SLOT,
            "Its slot. Default: its `slot.name`. A polling connector has none.");
    List<String> names = servers.stream().map(ServerConfig::name).toList();
    String server = given == null && names.size() == 1 ? names.get(0) : given;
    int index = server == null ? -1 : names.indexOf(server);
    if (index >= 0 && slot != null) {
      ServerReader.requireSelected(section, "slot", slot, servers.get(index).slots());
    } else if (index < 0 && !names.isEmpty() && section.isValid("server")) {
      String found = server == null ? "nothing" : "[" + Input.printable(server) + "]";
      section.problem(
          "server",
          "the name of a server",
          found,
          Nearest.hint(requireNonNullElse(server, ""), names));
    }
    return new Watched(name, requireNonNullElse(server, ""), slot);
  }

  private static Restart restart(Section section) {
    ValueSyntax<Duration> backoff = ValueSyntax.duration("1s", "1d");
    long attempts =
        section.value(
            "attempts", ValueSyntax.number(1_000), "5", "Maximum consecutive restarts of a task.");
    Duration first =
        section.value(
            "first-wait", backoff, "1m", "Backoff before the first restart. It doubles each time.");
    Duration longest =
        section.value(
            "longest-wait",
            backoff,
            "30m",
            "Maximum backoff. The attempt count resets when a task has run this long.");
    section.requireOrder("first-wait", first, "longest-wait", longest);
    return new Restart((int) attempts, first, longest);
  }
}
