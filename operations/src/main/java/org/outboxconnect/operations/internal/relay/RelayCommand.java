package org.outboxconnect.operations.internal.relay;

import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.outboxconnect.storeadmin.internal.StoreUrl;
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
    StoreUrl url = context.storeUrl();
    OutboxRelay.Builder builder = OutboxRelay.builder().url(url.url(), url.user(), url.password());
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

  /**
   * Turns on the log output, which the other commands leave off. Logger settings that the user has
   * given as system properties, with {@code -D}, take precedence over the defaults in this method.
   */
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
        .forEach((key, value) ->
            System.getProperties().putIfAbsent("org.slf4j.simpleLogger." + key, value));
  }

  private String awaitTable(Context context) throws SQLException, InterruptedException {
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return selected.one(context.store()).name();
      } catch (StoreAdminException e) {
        if (e.kind() != StoreAdminException.Kind.UNREACHABLE
            && e.kind() != StoreAdminException.Kind.NOT_REPLICATING) {
          throw e;
        } else if (isFirst) {
          context.output().warning("Waiting for the database: " + e.problem());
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
      Hinted failure = Hinted.of(e).orHint("check --set, --url and --command-config");
      throw e instanceof IllegalArgumentException
          ? CommandException.usage(failure.problem(), failure.hint())
          : CommandException.refused(failure.problem(), failure.hint());
    }
  }
}
