package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.internal.url.DatabaseUrl;

/**
 * Reads the configuration from command-line options, environment variables and a YAML file, in that
 * order of precedence. A setting's variable is {@code OUTBOX_MONITOR_} followed by its path, such
 * as {@code OUTBOX_MONITOR_SERVERS_0_URL} for {@code servers[0].url}.
 *
 * <p>A setting such as {@code password-file} names a file that contains a secret. The loaded
 * configuration holds only the file's path. The monitor reads the file each time it needs the
 * secret.
 */
public final class ConfigLoader {

  private ConfigLoader() {}

  /**
   * Reads and validates all settings.
   *
   * @param file the YAML file; null to use only the environment
   * @param environment the {@code OUTBOX_MONITOR_} and {@code PG*} variables; others are ignored
   * @throws ConfigException if the configuration is invalid; the exception lists all problems
   */
  public static MonitorConfig load(@Nullable Path file, Map<String, String> environment) {
    return load(file, environment, Arguments.NONE, false);
  }

  /**
   * Like {@link #load(Path, Map)}, and also applies the command-line options. If {@code checkFiles}
   * is true, it checks that the secret files are readable.
   */
  public static MonitorConfig load(
      @Nullable Path file, Map<String, String> environment, Arguments options, boolean checkFiles) {
    Input input = new Input(environment, null);
    Map<?, ?> tree = file == null ? Map.of() : YamlFile.read(file);
    options.applyTo(input, tree);
    input.throwIfInvalid();
    input.readVariables(catalog());
    if (Section.isEmpty(tree.get("servers"))
        && input.variables.keySet().stream()
            .noneMatch(v -> v.startsWith(Input.PREFIX + "SERVERS"))) {
      useLibpqVariables(input);
    }
    MonitorConfig config = Section.read(input, "", Input.PREFIX, tree, ConfigLoader::monitor);
    input.reportUnusedVariables();
    if (checkFiles) {
      input.files.forEach(secret -> requireReadable(secret, input));
    }
    input.throwIfInvalid();
    return config;
  }

  private static void useLibpqVariables(Input input) {
    if (DatabaseUrl.isInEnvironment(input.environment)) {
      input.variables.put(
          Input.PREFIX + "SERVERS_0_URL",
          new Input.Variable(DatabaseUrl.FROM_ENVIRONMENT, "the PG* variables"));
    } else {
      input.problem(
          "servers",
          "a database to monitor",
          "none",
          "pass --url postgres://user@host/database, set PGHOST, or list servers in --config FILE");
    }
  }

  private static void requireReadable(SecretFile<?> secret, Input input) {
    try {
      secret.read();
    } catch (IOException failure) {
      input.problem(
          secret.setting(),
          "a readable file",
          "[%s]: %s".formatted(secret.file(), FileTrouble.whenReading(failure)),
          "check the path, permissions and content");
    }
  }

  /**
   * Lists all configuration keys. There is no separate list of keys, because a key is declared by
   * the call of the {@link Section} method that reads it. This method therefore reads an empty
   * configuration, and collects the keys that those calls declare.
   */
  static List<Input.Key> catalog() {
    List<Input.Key> keys = new ArrayList<>();
    Section.read(new Input(Map.of(), keys), "", Input.PREFIX, null, ConfigLoader::monitor);
    return keys;
  }

  private static MonitorConfig monitor(Section root) {
    MonitorConfig.Listen listen =
        root.value(
            "listen",
            ValueSyntax.ADDRESS_AND_PORT,
            "127.0.0.1:9188",
            "Address of the status page, metrics and JSON API. There is no authentication or TLS,"
                + " so expose it through a proxy. Port 0 picks a free port.");
    URI externalUrl =
        root.optional(
            "external-url",
            ValueSyntax.WEB_URL,
            "The URL at which people reach this monitor. Alerts link to the runbooks that it serves."
                + " Default: derived from `listen`.");
    Duration pollInterval =
        root.value(
            "poll-interval",
            ValueSyntax.duration("1s", "1h"),
            "15s",
            "How often each server is polled. Missed polls are skipped.");
    Path history =
        root.optional(
            "history-directory",
            ValueSyntax.FILE,
            "Directory that keeps 24 hours of WAL history across restarts, under 100 kB per server."
                + " Without it, forecasts have low confidence for a day after each start.");
    Thresholds thresholds =
        root.group(
            "thresholds",
            "When findings are raised. The defaults raise none in healthy operation.",
            ThresholdReader::read);
    List<ServerConfig> servers =
        root.groups(
            "servers",
            "The databases to monitor. List each database of a server separately; each slot is"
                + " still reported once.",
            ServerReader::read,
            "name",
            ServerConfig::name);
    List<ConnectClusterConfig> clusters =
        root.groups(
            "connect-clusters",
            "Kafka Connect clusters whose connectors relay these databases.",
            section -> ClusterReader.read(section, servers),
            "name",
            ConnectClusterConfig::name);
    List<WebhookConfig> webhooks =
        root.groups(
            "webhooks",
            "Where alerts are posted.",
            ConfigLoader::webhook,
            "name",
            WebhookConfig::name);
    return new MonitorConfig(
        listen,
        pollInterval,
        history,
        thresholds,
        servers,
        clusters,
        webhooks,
        requireNonNullElse(externalUrl, listen.url()));
  }

  private static WebhookConfig webhook(Section section) {
    String name =
        section.required("name", ValueSyntax.TEXT, "Unique name; the `webhook` metric label.");
    Supplier<URI> url =
        section.secret(
            "url", ValueSyntax.WEB_URL, "The endpoint. Use `url-file` if it contains a token.");
    if (url == null) {
      section.problem("url", "either url or url-file", "neither", "add one");
    }
    return new WebhookConfig(
        name,
        url == null ? ValueSyntax.WEB_URL::placeholder : url,
        section.value(
            "format",
            ValueSyntax.oneOf(List.of(WebhookConfig.Format.values())),
            "json",
            "`json` posts the full alert. `slack` posts a `text` field, for Slack and Mattermost."),
        section.value(
            "min-severity",
            ValueSyntax.oneOf(List.of(Severity.INFO, Severity.WARNING, Severity.CRITICAL)),
            "warning",
            "Less severe alerts are not sent."),
        section.value(
            "repeat-interval",
            ValueSyntax.duration("1m", "365d"),
            "4h",
            "How often an alert is resent while it fires."),
        section.value(
            "headroom-alerts",
            ValueSyntax.oneOf(List.of(WebhookConfig.HeadroomMode.values())),
            "always",
            "Whether to send the three alerts about the headroom of a slot. Only `never` turns them off; `auto` is the same as `always`."));
  }
}
