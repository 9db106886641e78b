package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.ServerRisks;
import org.outboxconnect.operations.internal.server.Snapshot;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code install}. */
@Command(
    name = "install",
    description = {
      "Install or upgrade an outbox and its relay, or an inbox.",
      "On PostgreSQL it applies the migrations and creates the roles, the publication and the slot. With --connect and --bootstrap-server it also creates the connector and waits for a test event. It needs a superuser, or a role with CREATEROLE and, for CDC, REPLICATION.",
      "With --one-table, it runs schema/one-table/outbox.sql and repair.sql instead, and posts outbox-one-table.json. The table goes into --schema, or else the first schema of the search path, and --writer names the service's role. Name an existing table with --outbox.",
      "To upgrade a CDC relay, replace its plugin and then run this command. Events wait in between. With --dry-run, it names what has to change first.",
      "An upgrade from 0.8.0 or older stops the CDC connectors, moves the undelivered events into the outbox tables, replaces the slots, and resumes the connectors. Without --connect, stop them first. Writers keep running. If it is interrupted, run it again.",
      "A new installation goes into the schema outbox_connect, and an existing one stays where it is. If the database has several, name yours with --schema.",
      "The connector gets the address of --url, and a login role whose password is read from OUTBOX_DB_PASSWORD. A new connector needs --db-password-ref, which says where the workers find that password, or else --store-password. Run it again with OUTBOX_DB_PASSWORD or --db-password-ref to change the password. An existing connector changes only by --set, --explicit-topics and the --db options, and moves from Debezium's own class to OutboxCdcSource with OutboxConverter. With --adopt, so does the connector of a one-table setup."
    })
public final class InstallCommand extends Subcommand {

  @Mixin private ConnectorOptions options = new ConnectorOptions();
  @Mixin private Adoption adoption = new Adoption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Option(
      names = "--store-password",
      order = 14,
      description =
          "Put the password itself into a new connector's configuration, where anyone who can read Connect's REST API or config topic sees it. Without OUTBOX_DB_PASSWORD, a password is generated.")
  private boolean storesPassword;

  @Mixin private Grantees grantees = new Grantees();
  @Mixin private MonitorLogin monitor = new MonitorLogin();
  @Mixin private InboxSetup inbox = new InboxSetup();

  @Option(
      names = "--test-event",
      negatable = true,
      order = 44,
      description =
          "Whether to write an event of aggregate type outboxctl-test. Default: only for a new connector.")
  private @Nullable Boolean testEvent;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      order = 45,
      description = "How long to wait for the connector. Default: 2m.")
  private String timeout = "2m";

  @Option(
      names = "--print-sql",
      order = 46,
      description =
          "Print the database steps as a script for psql or the store's own client, without a password, and change nothing.")
  private boolean printSql;

  @Option(
      names = "--shared-roles",
      order = 47,
      description =
          "Give a new installation the roles outbox_writer, outbox_relay and so on, which the whole server shares. Default: its own, named after its database.")
  private boolean sharesRoles;

  @Override
  protected ExitCode run(Context context) throws Exception {

    allowOnStore("--outbox", "--inbox", "--inbox-only", "--print-sql");
    return new StoreInstallation(context, change)
        .install(
            inbox.isAlone ? null : requireNonNullElse(options.table, "outbox"),
            inbox.isRequested,
            printSql);
  }

  @Override
  protected ExitCode runOnPostgres(Context context) throws Exception {
    Control control = new Control(context, Times.duration("--timeout", timeout));
    checkInput(context.database());
    RelaySetup relay =
        new RelaySetup(control, options, adoption, printSql, storesPassword, testEvent);
    if (options.isOneTable) {
      return installOneTable(context, relay);
    }
    if (context.hasConnect() && !printSql) {
      adoption.findMove(control, options);
    }
    Plan plan = new Plan(context);
    Migrations outbox = inbox.isAlone ? null : Migrations.find(context, SchemaScripts.OUTBOX);
    String path = context.database().text("SHOW search_path");
    if (outbox != null
        && outbox.hasStatus()
        && !new RegistryCorrections(change, options, printSql, storesPassword)
            .apply(context, outbox, path)) {
      return ExitCode.FINDINGS;
    }
    Migrations inboxes = inbox.find(context, outbox);
    Backups backups = new Backups(plan);
    if (inboxes != null) {
      requireInboxPrivileges(context.database(), inboxes);
      inbox.plan(plan, inboxes, grantees.housekeepers);
      Set<String> services = new HashSet<>(grantees.writing());
      services.addAll(inbox.consumers);
      backups.planInbox(inboxes, inbox.consumers, services);
      context.database().text("SELECT set_config('search_path', ?, false)", path);
    }
    OutboxSetup setup =
        outbox == null ? null : new OutboxSetup(plan, control, outbox, options, adoption, printSql);
    boolean isComplete = setup == null || planOutbox(plan, setup, backups, relay);
    boolean applied = applyOrPrint(plan);
    if (setup != null && !isComplete) {
      throw setup.refusal();
    }
    if (applied && setup != null) {
      report(context, setup.target);
    }
    if (applied) {
      NamesToUse.print(context, setup, inboxes);
    }
    return applied && relay.hasSkippedRequestedEvent() ? ExitCode.FINDINGS : ExitCode.OK;
  }

  private ExitCode installOneTable(Context context, RelaySetup relay) throws Exception {
    Plan plan = new Plan(context);
    OneTableTarget chosen = OneTableTarget.choose(context, options);
    if (chosen.state() != OneTableTarget.State.PUBLISHED) {
      ServerCheck.requireCompleteSlots(context.database());
    }
    checkServer(context, chosen.target(), relay);
    OneTableSetup setup = new OneTableSetup(plan, chosen);
    setup.plan(grantees.writing(), printSql);
    monitor.plan(plan, null, options.platform, printSql);
    relay.planOneTable(plan, chosen.target());
    if (!applyOrPrint(plan)) {
      return ExitCode.OK;
    }
    setup.report();
    return relay.hasSkippedRequestedEvent() ? ExitCode.FINDINGS : ExitCode.OK;
  }

  /** Returns whether the plan was applied. */
  private boolean applyOrPrint(Plan plan) throws Exception {
    if (printSql) {
      plan.context().output().verbatim(plan.script());
      return false;
    }
    return change.apply(plan);
  }

  private void checkInput(PostgresDatabase database) throws SQLException {
    if (options.isOneTable
        && (inbox.isRequested
            || inbox.isAlone
            || !inbox.consumers.isEmpty()
            || adoption.isRequested()
            || grantees.needsFullInstallation()
            || sharesRoles)) {
      throw CommandException.usage(
          "--one-table installs no inbox, adoption or group role",
          "name the service's role with --writer, and install an inbox separately with --inbox-only");
    } else if (inbox.isAlone
        && (options.relay != null
            || monitor.isRequested()
            || options.table != null
            || adoption.isRequested()
            || !grantees.writing().isEmpty()
            || !inbox.consumers.containsAll(grantees.housekeepers))) {
      throw CommandException.usage(
          "--inbox-only installs no outbox", "use --inbox to install both");
    } else if (!options
        .databaseSettings()
        .getOrDefault("database.dbname", database.url().database())
        .equals(database.url().database())) {
      throw CommandException.usage("--db-name differs from the database of --url", "omit it");
    } else if (storesPassword
        && options.databaseSettings().containsKey(ConnectorOptions.PASSWORD)) {
      throw CommandException.usage(
          "--store-password contradicts --db-password-ref and --set database.password",
          "omit one of them");
    } else if (database.url().database().getBytes(UTF_8).length > 63) {
      throw CommandException.usage(
          "The database name of --url is too long", "use the 63 bytes that PostgreSQL has kept");
    }
    grantees.requireExisting(database, inbox.consumers);
    adoption.resolve(database);
    ServerCheck.requireSupported(database);
  }

  /**
   * Plans the outbox, its roles and its relay. Returns false if {@code outboxctl recover} must
   * first replace the outbox's publication. In that case, the plan ends after the schema upgrade,
   * which {@code recover} needs.
   */
  private boolean planOutbox(Plan plan, OutboxSetup setup, Backups backups, RelaySetup relay)
      throws SQLException {
    Context context = plan.context();
    Migrations migrations = setup.migrations;
    Target target = setup.target;
    checkServer(context, target, relay);
    if (!context.hasConnect()
        && target.takesLeftoverSlot(context.database())
        && !target.planned().slots(context.database(), "active").isEmpty()) {
      throw CommandException.refused(
          "Something reads slot [%s], and only its connector shows whose it is"
              .formatted(target.planned().slot()),
          "add --connect, or stop that reader");
    }
    Roles roles = setup.planTables(adoption, sharesRoles);
    if (!printSql) {
      roles.requireAdmin(context.database(), "owner");
      requireOutboxPrivileges(context.database(), setup, roles);
      grantees.requireAdmin(context.database(), roles);
    }
    if (setup.hasUnusablePublication()) {
      return false;
    }
    setup.planRepairs();
    backups.planOutbox(migrations, roles, grantees.writing());
    grantees.plan(plan, roles);
    monitor.plan(plan, roles, options.platform, printSql);
    relay.plan(plan, setup, roles);
    setup.planObsoleteFunctions();
    return true;
  }

  /** Refuses a server or a name with which the relay cannot work, and warns of risks. */
  private void checkServer(Context context, Target target, RelaySetup relay) throws SQLException {
    ServerCheck.requireOutboxSupport(context.database(), target, options.platform, printSql);
    if (!target.inUse()) {
      relay
          .render(target, ConnectorOptions.addressOf(context.database()))
          .forEach(Rendered::requireUsableNames);
    }
    if (target.relay() == Relay.CDC) {
      ServerRisks.beforeInstall(context.database())
          .forEach(risk -> context.output().warning(risk.message()));
    }
  }

  private void requireInboxPrivileges(PostgresDatabase database, Migrations inboxes)
      throws SQLException {
    if (printSql) {
      return;
    }
    SchemaPrivileges privileges = new SchemaPrivileges(database, inboxes.schema());
    if (inboxes.installed() == 0) {
      privileges.requireCreate();
    }
    for (String consumer : inbox.consumers) {
      privileges.requireGrant("USAGE", consumer);
    }
  }

  private static void requireOutboxPrivileges(
      PostgresDatabase database, OutboxSetup setup, Roles roles) throws SQLException {
    SchemaPrivileges home = new SchemaPrivileges(database, setup.migrations.schema());
    if (setup.migrations.installed() == 0) {
      home.requireCreate();
    }
    home.requireFor(roles);
    String ofTable = database.text("SELECT (parse_ident(?))[1]", setup.target.planned().table());
    new SchemaPrivileges(database, requireNonNull(ofTable)).requireFor(roles);
  }

  /** An upgrade records a possible gap if the previous release has lost its slot. */
  private static void warnOfGaps(Context context) throws SQLException {
    for (Outbox outbox : Registry.all(context.database())) {
      RelayStatus status = context.store().outbox(outbox.table()).status();
      Snapshot.describe(status, Set.of(Condition.POSSIBLE_GAP)).forEach(context.output()::warning);
    }
  }

  private static void report(Context context, Target target) throws SQLException {
    String table = target.planned().table();
    OutboxProblem problem = target.planned().problem(context.database());
    context.output().field("outbox", table);
    warnOfGaps(context);
    // A running connector may just be creating the slot, and returns to a stalled one by itself.
    if (problem != null
        && (problem.isAboutTopic()
            || problem.isAboutOrder()
            || problem.code().matches("slot_incomplete|slot_stalled"))) {
      context.output().warning(problem.text());
    } else if (problem != null) {
      throw CommandException.refused(problem.text(), problem.remedy());
    }
    context.output().message("Outbox %s is installed.".formatted(table));
  }
}
