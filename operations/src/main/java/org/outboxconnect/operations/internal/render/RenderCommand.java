package org.outboxconnect.operations.internal.render;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.storeadmin.internal.StoreUrl;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code config render}. */
@Command(
    name = "render",
    description = {
      "Print a connector configuration as JSON, properties or a Strimzi resource.",
      "It starts from the packaged presets and contacts no server. Database settings that neither --url nor a --db option gives, and the password, are references to the config providers env and dir."
    })
public final class RenderCommand extends Subcommand {

  enum Format {
    JSON,
    PROPERTIES,
    STRIMZI
  }

  @Mixin private ConnectorOptions options = new ConnectorOptions();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      order = 20,
      description = "json (default), properties or strimzi.")
  private Format format = Format.JSON;

  @Option(
      names = "--shard",
      paramLabel = "N",
      order = 21,
      description = "The shard to print, from 0. Only the format strimzi can hold all at once.")
  private @Nullable Integer shard;

  @Option(
      names = "--strimzi-cluster",
      paramLabel = "NAME",
      order = 22,
      description = "The KafkaConnect resource. Default: outbox-connect.")
  private String cluster = "outbox-connect";

  @Override
  protected ExitCode run(Context context) {
    allowOnStore(
        "--relay",
        "--name",
        "--outbox",
        "--topic-pattern",
        "--explicit-topics",
        "--preset",
        "--db-user",
        "--db-password-ref",
        "--set",
        "--format",
        "--strimzi-cluster");
    if (options.relay == Relay.CDC) {
      throw CommandException.usage("CDC needs PostgreSQL", "omit --relay");
    }
    StoreUrl url = context.storeUrl();
    Map<String, String> address = new HashMap<>();
    address.put(ConnectorOptions.URL, new StoreUrl(url.url(), null, null).withoutPassword());
    address.compute("database.user", (key, none) -> url.user());
    return print(context, Relay.POLLING, address);
  }

  @Override
  protected ExitCode runOnPostgres(Context context) throws SQLException {
    return print(
        context,
        requireNonNullElse(options.relay, Relay.CDC),
        context.hasUrl() ? ConnectorOptions.addressOf(context.database()) : new HashMap<>());
  }

  private ExitCode print(Context context, Relay relay, Map<String, String> defaults) {
    if (format == Format.STRIMZI && !options.needsNoPassword()) {
      // The preset refers to a password file below /etc. Change that path, because Strimzi mounts
      // secrets only below /mnt.
      String reference =
          requireNonNull(Presets.of(relay, List.of()).get(ConnectorOptions.PASSWORD));
      defaults.put(ConnectorOptions.PASSWORD, reference.replace(":/etc/", ":/mnt/"));
    }
    options.check(relay);
    Outbox names = options.names(Outbox.unregistered(requireNonNullElse(options.table, "outbox")));
    if (!names.publication().contains("${")) {
      names.requireUsablePublication();
    }
    String name = context.connectorName().orElse(options.name(relay));
    List<Rendered> connectors = select(options.render(relay, name, names, defaults));
    connectors.forEach(Rendered::requireUsableNames);
    context
        .output()
        .verbatim(
            switch (format) {
              case JSON -> Formats.json(connectors.get(0));
              case PROPERTIES -> Formats.properties(connectors.get(0));
              case STRIMZI ->
                  connectors.stream()
                      .map(each -> Formats.strimzi(each, cluster))
                      .collect(Collectors.joining("---\n"));
            });
    if (relay == Relay.CDC && options.platform != Platform.PLAIN) {
      context.output().warning("For CDC on this platform, " + options.platform.cdcHint() + ".");
    }
    return ExitCode.OK;
  }

  private List<Rendered> select(List<Rendered> all) {
    if (shard == null && (all.size() == 1 || format == Format.STRIMZI)) {
      return all;
    } else if (shard == null || shard < 0 || shard >= all.size()) {
      throw CommandException.usage(
          "This format holds one connector, and there are " + all.size(),
          "give --shard with a number from 0 to " + (all.size() - 1));
    }
    return List.of(all.get(shard));
  }
}
