package org.outboxconnect.operations.internal.doctor;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.Cluster;
import org.outboxconnect.operations.internal.server.InboxOptions;
import org.outboxconnect.operations.internal.server.Outbox;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code doctor}. */
@Command(
    name = "doctor",
    description = {
      "Check the database, Connect and Kafka against each other.",
      "It checks each server whose address is given, changes nothing, and lists what it could not check. Any finding gives exit code 1. It needs the outbox's owner role (its monitor role for most checks), and Describe and DescribeConfigs on the topics."
    })
public final class DoctorCommand extends Subcommand {

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      split = ",",
      description = "Further event topics to check, such as those that have no event yet.")
  private List<String> topics = new ArrayList<>();

  @Mixin private RuleList rules = new RuleList();

  @Option(
      names = "--production",
      description =
          "Also check the setup of docs/operations/production.md. It needs PostgreSQL, and all three addresses.")
  private boolean production;

  @Option(names = "--list-rules", description = "List the rules, and check nothing.")
  private boolean listsRules;

  @Mixin private InboxOptions inboxOptions = new InboxOptions();

  private final List<Outbox> outboxes = new ArrayList<>();
  private final List<Connector> connectors = new ArrayList<>();
  private final List<Relay> relays = new ArrayList<>();

  @Override
  protected ExitCode run(Context context) {
    return check(context, false);
  }

  @Override
  protected ExitCode runOnPostgres(Context context) {
    return check(context, true);
  }

  private ExitCode check(Context context, boolean isPostgres) {
    if (listsRules) {
      return RuleList.print(context.output());
    } else if (production && !isPostgres) {
      throw CommandException.usage(
          "--production checks only a setup on PostgreSQL",
          "omit it, and see docs/stores.md#in-production");
    } else if (production
        && !(context.hasDatabase() && context.hasConnect() && context.hasKafka())) {
      throw CommandException.usage(
          "--production has to check every server", "give --url, --connect and --bootstrap-server");
    } else if (!context.hasDatabase() && !context.hasConnect() && !context.hasKafka()) {
      throw CommandException.usage(
          "No server is given", "add --url, --connect or --bootstrap-server, or all three");
    }
    InboxChecks inbox = new InboxChecks(inboxOptions);
    Report report = new Report(context, production);
    Cluster cluster = Cluster.read(context);
    StoreChecks store = new StoreChecks(context, report, cluster);
    Report.Check ofDatabase =
        isPostgres
            ? () -> outboxes.addAll(new DatabaseChecks(context, report, store).run())
            : () -> store.run(StoreChecks::withStoreName);
    boolean database = report.server("The database", context.hasDatabase(), "--url", ofDatabase);
    boolean connect = checkConnect(context, report, cluster, store, database && isPostgres);
    if (database && isPostgres) {
      report.attempt(
          "Neighbours",
          () -> new NeighbourChecks(context, report, connect).run(outboxes, connectors, relays));
      report.attempt("The inbox", () -> InboxChecks.definition(context.database(), report));
    }
    return finish(context, report, database ? inbox : null);
  }

  private boolean checkConnect(
      Context context, Report report, Cluster cluster, StoreChecks store, boolean hasRegistry) {
    return report.server(
        "Kafka Connect",
        context.hasConnect(),
        "--connect",
        () -> {
          connectors.addAll(cluster.all());
          relays.addAll(new RelayChecks(context, report).run(outboxes, connectors, hasRegistry));
          for (Relay relay : relays) {
            store.checkState(relay.connector());
            new WorkerChecks(context, report)
                .roles(relay.connector(), store.taskRoles(relay.connector()));
          }
        });
  }

  private ExitCode finish(Context context, Report report, @Nullable InboxChecks inbox) {
    boolean kafka =
        report.server(
            "Kafka",
            context.hasKafka(),
            "--bootstrap-server",
            () -> new TopicChecks(context, report).run(relays, topics));
    WorkerChecks workers = new WorkerChecks(context, report);
    for (Relay relay : relays) {
      report.attempt(
          "The workers of " + Relay.subject(relay.connector()),
          () -> workers.placement(relay.connector(), connectors, kafka));
    }
    if (inbox != null) {
      report.attempt("The schema version", () -> StoreChecks.versions(context.store(), report));
      report.attempt("The inbox", () -> inbox.run(context, report, kafka));
    }
    if (production) {
      checkProduction(context, report, inbox != null, kafka);
    }
    rules.warnOfUnknown(context.output());
    return report.print(rules);
  }

  private void checkProduction(Context context, Report report, boolean database, boolean kafka) {
    ProductionChecks checks = new ProductionChecks(context, report);
    if (database) {
      report.attempt("The standby and the WAL limit", () -> checks.database(outboxes));
    }
    relays.forEach(relay -> checks.connector(relay.connector()));
    if (kafka) {
      report.attempt("Kafka's security", checks::brokers);
    }
    if (relays.isEmpty()) {
      report.unchecked("The relay's settings and instances", "no connector is known.");
    } else if (kafka) {
      report.attempt(
          "The number of workers",
          () -> new WorkerChecks(context, report).count(relays.get(0).connector()));
    }
    checks.listInvisible();
  }
}
