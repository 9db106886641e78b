package org.outboxconnect.operations.internal.relay;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.postgresql.internal.Jdbc;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.storeadmin.StoreAdminException;
import org.outboxconnect.storeadmin.StoreUrl;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code relay}. */
@Command(
    name = "relay",
    description = {
      "Poll an outbox and publish its events, without Kafka Connect, until stopped.",
      "Run several for availability: they share the outbox and take over from each other. It needs --bootstrap-server and a member of the outbox's poller role, and waits for servers that are down. It logs to standard error."
    })
public final class RelayCommand extends Subcommand {

  @Mixin private OutboxOption selected = new OutboxOption();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A key of the polling connector, such as topic.pattern or park.policy.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = "--instance",
      paramLabel = "NAME",
      description = "The name that status shows. Default: the host name and process ID.")
  private @Nullable String instance;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "Serve /health/live, and /health/ready, which fails while events cannot be relayed. Default: no endpoint.")
  private @Nullable String listen;

  @Override
  protected ExitCode run(Context context) throws Exception {
    enableLog();
    if (settings.containsKey("table")) {
      throw CommandException.usage("--set cannot choose the table", "use --outbox");
    }
    OutboxRelay.Builder builder = OutboxRelay.builder();
    if (context.hasStore()) {
      StoreUrl url = context.storeUrl();
      builder.url(url.url(), url.user(), url.password());
    } else {
      DatabaseUrl url = context.database().url();
      builder.url(url.jdbcUrl(), url.user(), url.password());
    }
    builder.kafka(context.kafka().settings());
    settings.forEach(builder::setting);
    try (HealthEndpoint endpoint = new HealthEndpoint(listen);
        OutboxRelay relay = start(builder.setting("table", awaitTable(context)))) {
      endpoint.show(relay::health);
      Runtime.getRuntime().addShutdownHook(new Thread(relay::close, "outbox-relay-shutdown"));
      while (relay.health().isRunning()) {
        Thread.sleep(1_000);
      }
      return ExitCode.FINDINGS;
    }
  }

  /** Other commands turn all logs off. -D options still take precedence. */
  private static void enableLog() {
    Map.of(
            "log.org.outboxconnect",
            "info",
            "log.org.apache.kafka",
            "error",
            "showDateTime",
            "true",
            "dateTimeFormat",
            "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
            "showThreadName",
            "false",
            "showShortLogName",
            "true")
        .forEach(
            (key, value) ->
                System.getProperties().putIfAbsent("org.slf4j.simpleLogger." + key, value));
  }

  private String awaitTable(Context context) throws SQLException, InterruptedException {
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return context.hasStore()
            ? selected.one(context.store()).name()
            : selected.one(context.database()).table();
      } catch (SQLException | StoreAdminException e) {
        if (!(e instanceof StoreAdminException store
            ? store.kind() == StoreAdminException.Kind.UNREACHABLE
            : Jdbc.isTransient((SQLException) e))) {
          throw e;
        } else if (isFirst) {
          context.output().warning("Waiting for the database: " + e.getMessage());
        }
      } finally {
        context.disconnect();
      }
      Thread.sleep(1_000);
    }
  }

  private OutboxRelay start(OutboxRelay.Builder builder) {
    try {
      return (instance == null ? builder : builder.instanceName(instance)).start();
    } catch (IllegalArgumentException | IllegalStateException e) {
      String[] parts = String.valueOf(e.getMessage()).split("\\.? \\[Hint: |]$", -1);
      String hint =
          parts.length > 1 && !parts[1].isEmpty()
              ? parts[1]
              : "check --set, --url and --command-config";
      throw e instanceof IllegalArgumentException
          ? CommandException.usage(parts[0], hint)
          : CommandException.refused(parts[0], hint);
    }
  }
}
