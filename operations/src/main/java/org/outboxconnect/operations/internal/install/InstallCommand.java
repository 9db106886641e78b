package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.ServerRisks;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code install}. */
@Command(
    name = "install",
    description = {
      "Install or upgrade an outbox and its relay, or an inbox.",
      "On PostgreSQL it applies the migrations and creates the roles, the publication and the slot. With --connect and --bootstrap-server it also creates the connector and waits for a test event. It needs a superuser, or a role with CREATEROLE and, for CDC, REPLICATION.",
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

  @Option(
      names = "--writer",
      paramLabel = "ROLE",
      order = 40,
      description = "An existing role that may write events.")
  private List<String> writers = new ArrayList<>();

  @Option(
      names = "--housekeeper",
      paramLabel = "ROLE",
      description =
          "An existing role that may clean up, and retry or discard parked events. If it is a --consumer too, it may also prune the inbox.")
  private List<String> housekeepers = new ArrayList<>();

  @Option(
      names = "--inserter",
      paramLabel = "ROLE",
      order = 40,
      description =
          "An existing role that may write events with a plain INSERT, as an ORM does. Such rows stay until cleanup.")
  private List<String> inserters = new ArrayList<>();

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
    if (context.hasConnect() && !printSql) {
      adoption.findMove(control, options);
    }
    Plan plan = new Plan(context);
    Migrations outbox = inbox.isAlone ? null : Migrations.find(context, SchemaScripts.OUTBOX);
    String path = context.database().text("SHOW search_path");
    if (outbox != null && outbox.hasStatus() && !correctRegistry(context, outbox, path)) {
      return ExitCode.OK;
    }
    Migrations inboxes = inbox.find(context, outbox);
    Backups backups = new Backups(plan);
    if (inboxes != null) {
      requireInboxPrivileges(context.database(), inboxes);
      inbox.plan(plan, inboxes, housekeepers);
      backups.planInbox(inboxes, inbox.consumers, union(writers, inserters, inbox.consumers));
      context.database().text("SELECT set_config('search_path', ?, false)", path);
    }
    OutboxSetup setup =
        outbox == null ? null : new OutboxSetup(plan, control, outbox, options, adoption, printSql);
    boolean isComplete = setup == null || planOutbox(plan, setup, backups, control);
    boolean applied = !printSql && change.apply(plan);
    if (printSql) {
      context.output().verbatim(plan.script());
    }
    if (setup != null && !isComplete) {
      throw setup.refusal();
    }
    if (applied && setup != null) {
      report(context, setup.target);
    }
    if (applied) {
      NamesToUse.print(context, setup, inboxes);
    }
    return ExitCode.OK;
  }

  /**
   * The repairs that an existing installation may need before {@code install} plans its other
   * steps. They run in this order, and each repair can be planned only after the previous repair
   * has been applied. {@link Registration} plans all three.
   *
   * <p>{@code OWNERS} gives the tables and functions the same owner, if their owners differ. {@code
   * RESTORE} registers the outboxes again if a TRUNCATE of all tables has emptied the registry.
   * {@code DETACH} registers a new slot name if this database is a copy whose registry still names
   * the slot of the original database.
   */
  private enum Correction {
    OWNERS,
    RESTORE,
    DETACH
  }

  /**
   * Plans and applies each {@link Correction} that is needed. Returns false if a correction was
   * shown but not applied, as with {@code --dry-run} or {@code --print-sql}. The caller then has to
   * stop, because the remaining steps of {@code install} can be planned only after the correction
   * has been applied.
   */
  private boolean correctRegistry(Context context, Migrations migrations, @Nullable String path)
      throws Exception {
    for (Correction correction : Correction.values()) {
      Plan plan = new Plan(context);
      switch (correction) {
        case OWNERS -> {
          plan.useSchema(migrations.schema());
          new PostgresAdmin(context.database()).requireOriginalSchema();
          Registration.planOwners(plan);
        }
        case RESTORE -> {
          plan.useSchema(migrations.schema());
          Registration.planRestore(plan);
        }
        case DETACH -> {
          Registration.planDetach(plan, OutboxChoice.selected(plan, migrations, options), options);
          if (!plan.isEmpty() && context.hasConnect() && !printSql) {
            // The copy gets a new connector, so refuse now instead of after this correction.
            Deployment.requirePasswordSource(options, storesPassword);
          }
        }
      }
      if (!plan.isEmpty() && (printSql || !change.apply(plan))) {
        context
            .output()
            .warning("Further steps follow once this is done, when you run install again.");
        if (printSql) {
          context.output().verbatim(plan.script());
        }
        return false;
      }
      context.database().text("SELECT set_config('search_path', ?, false)", path);
    }
    return true;
  }

  private void checkInput(PostgresDatabase database) throws SQLException {
    if (inbox.isAlone
        && (options.relay != null
            || options.table != null
            || adoption.isRequested()
            || !writers.isEmpty()
            || !inbox.consumers.containsAll(housekeepers)
            || !inserters.isEmpty())) {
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
    for (String role :
        Stream.of(writers, inserters, housekeepers, inbox.consumers)
            .flatMap(List::stream)
            .toList()) {
      if (!database.holds("SELECT true FROM pg_roles WHERE rolname = ?", role)) {
        throw CommandException.usage("Role [%s] does not exist".formatted(role), "create it first");
      }
    }
    adoption.resolve(database);
    ServerCheck.requireSupported(database);
  }

  /**
   * Plans the outbox, its roles and its relay. Returns false if {@code outboxctl recover} must
   * first replace the outbox's publication. In that case, the plan ends after the schema upgrade,
   * which {@code recover} needs.
   */
  private boolean planOutbox(Plan plan, OutboxSetup setup, Backups backups, Control control)
      throws SQLException {
    Context context = plan.context();
    Migrations migrations = setup.migrations;
    Target target = setup.target;
    ServerCheck.requireOutboxSupport(context.database(), target, options.platform, printSql);
    if (!target.inUse()) {
      render(target, ConnectorOptions.addressOf(context.database()))
          .forEach(Rendered::requireUsableNames);
    }
    if (!context.hasConnect()
        && target.takesLeftoverSlot(context.database())
        && !target.planned().slots(context.database(), "active").isEmpty()) {
      throw CommandException.refused(
          "Something reads slot [%s], and only its connector shows whose it is"
              .formatted(target.planned().slot()),
          "add --connect, or stop that reader");
    }
    if (target.relay() == Relay.CDC) {
      ServerRisks.of(context.database(), target.planned().slots())
          .forEach(risk -> context.output().warning(risk.message()));
    }
    Roles roles = setup.planTables(adoption, sharesRoles);
    requireAdmin(context, roles, "owner");
    requireOutboxPrivileges(context.database(), setup, roles);
    if (!writers.isEmpty()) {
      requireAdmin(context, roles, "writer");
    }
    if (!housekeepers.isEmpty()) {
      requireAdmin(context, roles, "housekeeper");
    }
    if (!inserters.isEmpty()) {
      requireAdmin(context, roles, "inserter");
    }
    if (setup.hasUnusablePublication()) {
      return false;
    }
    setup.planRepairs();
    backups.planOutbox(migrations, roles, union(writers, inserters, List.of()));
    planGrants(plan, writers, "write", roles.name("writer"));
    planGrants(plan, housekeepers, "clean up", roles.name("housekeeper"));
    planGrants(plan, inserters, "insert", roles.name("inserter"));
    Deployment deployment =
        context.hasConnect() && !printSql
            ? new Deployment(context, options, target, adoption.move().orElse(null))
            : null;
    boolean creates = deployment != null && deployment.createsConnector();
    boolean isNewRelay = creates || adoption.move().isPresent();
    boolean hasLogin = target.current().hadSlot() || Readers.hasPoller(context.database());
    Login login = new Login(plan, options, target.relay(), roles, !printSql);
    if (deployment != null) {
      deployment.planLogin(login, storesPassword);
    } else if (!(hasLogin || login.exists())
        || options.databaseSettings().containsKey("database.user")) {
      login.plan(null, null);
    } else if (login.isPasswordGiven()) {
      login.plan(login.existingRole(), null);
      plan.warn(
          "Without --connect, no connector gets the password. Change it there too, and restart the connector.");
    }
    boolean isFirstRelay = deployment == null ? !hasLogin && !target.inUse() : isNewRelay;
    boolean preparesStart = isFirstRelay && mayRefuseDdl(context.database(), deployment != null);
    if (deployment == null
        ? (adoption.isRequested() || preparesStart) && isFirstRelay && wouldCarryBytes(target)
        : isNewRelay && deployment.carriesBytes()) {
      setup.planBinary();
    }
    if (deployment == null || creates) {
      options.explicitTopics.topics().ifPresent(setup::planTopics);
    }
    if (adoption.isRequested()) {
      // The adoption forwards the inserts of the user's own table to this outbox. Plan it before
      // the step that creates the slot. If the database refuses the adoption, the command then
      // stops without leaving behind an unused slot that retains WAL.
      setup.planAdoption(adoption, printSql);
    }
    setup.planSlots(adoption);
    if (preparesStart && target.relay() == Relay.CDC && !target.inUse()) {
      setup.planCdcSource();
    }
    if (deployment != null) {
      deployment.plan(plan, login);
      setup.upgrade.planResume(deployment.connectors, adoption.move().orElse(null));
      new Proof(control, target, deployment.connectors)
          .plan(plan, requireNonNullElse(testEvent, creates));
      if (creates) {
        KafkaNeeds.note(plan, deployment.connectors, requireNonNullElse(testEvent, true));
      }
    } else if (!target.inUse()) {
      plan.warn(
          "No connector is created. Unless you deploy one yourself, such as with Strimzi or config render, run install again with --connect."
              + (target.relay() == Relay.POLLING
                  ? " An embedded relay or outboxctl relay needs none."
                  : ""));
    }
    return true;
  }

  private static Set<String> union(List<String> first, List<String> second, List<String> third) {
    return Stream.of(first, second, third).flatMap(List::stream).collect(Collectors.toSet());
  }

  private static void planGrants(Plan plan, List<String> grantees, String verb, String role) {
    for (String grantee : grantees) {
      plan.sql(
          "Allow %s to %s events".formatted(grantee, verb),
          List.of("GRANT %s TO %s;".formatted(role, Sql.identifier(grantee))));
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

  private void requireOutboxPrivileges(PostgresDatabase database, OutboxSetup setup, Roles roles)
      throws SQLException {
    if (printSql) {
      return;
    }
    SchemaPrivileges home = new SchemaPrivileges(database, setup.migrations.schema());
    if (setup.migrations.installed() == 0) {
      home.requireCreate();
    }
    home.requireFor(roles);
    String ofTable = database.text("SELECT (parse_ident(?))[1]", setup.target.planned().table());
    new SchemaPrivileges(database, requireNonNull(ofTable)).requireFor(roles);
  }

  private void requireAdmin(Context context, Roles roles, String purpose) throws SQLException {
    if (!printSql) {
      roles.requireAdmin(context.database(), purpose);
    }
  }

  /**
   * Whether a connector with this command's options could publish binary payloads and tombstones.
   * The method checks the configuration that {@code outboxctl config render} would print for those
   * options.
   */
  private boolean wouldCarryBytes(Target target) {
    return render(target, Map.of()).stream().allMatch(each -> each.model().carriesBytes());
  }

  /**
   * Whether a PostgreSQL event trigger could refuse the DDL that regenerates the write functions. A
   * relay runs that DDL when it registers at its first start. If the result is true, {@code
   * install} generates the write functions for the relay in advance, so that the relay does not
   * have to run the DDL.
   *
   * <p>If {@code install} creates the connector itself, it knows which write functions the relay
   * needs. This method then counts every enabled event trigger for that DDL.
   *
   * <p>Otherwise the user may deploy a different kind of relay than {@code install} expects, and
   * the functions that were generated in advance would be the wrong ones. To take that risk only
   * where necessary, this method then counts only a trigger that can raise an error. It ignores a
   * trigger that merely audits DDL.
   *
   * @param knowsRelay whether {@code install} creates the connector itself
   */
  private static boolean mayRefuseDdl(PostgresDatabase database, boolean knowsRelay)
      throws SQLException {
    return database.holds(
        """
        SELECT true FROM pg_event_trigger JOIN pg_proc ON pg_proc.oid = evtfoid
        WHERE evtenabled <> 'D' AND starts_with(evtevent, 'ddl_command') AND (evttags IS NULL OR evttags && '{CREATE FUNCTION, COMMENT}')
          AND (? OR prosrc ~* '[[:<:]]raise(?![[:space:]]+(debug|log|info|notice|warning))')
        """,
        knowsRelay);
  }

  private List<Rendered> render(Target target, Map<String, String> defaults) {
    return options.render(target.relay(), options.name(target.relay()), target.planned(), defaults);
  }

  /** An upgrade records a possible gap if the previous release has lost its slot. */
  private static void warnOfGaps(Context context) throws SQLException {
    PostgresDatabase database = context.database();
    for (Outbox outbox : Registry.all(database)) {
      String gap =
          database.text(
              "SELECT possible_gap FROM outbox_registry WHERE outbox_table = ?::regclass",
              outbox.table());
      if (gap != null) {
        context.output().warning(Outbox.gapWarning(database, outbox.table(), gap));
      }
    }
  }

  private static void report(Context context, Target target) throws SQLException {
    String table = target.planned().table();
    OutboxProblem problem = target.planned().problem(context.database());
    context.output().field("outbox", table);
    warnOfGaps(context);
    // A connector that is running may just be creating the slot.
    if (problem != null && (problem.isAboutTopic() || problem.code().equals("slot_incomplete"))) {
      context.output().warning(problem.text());
    } else if (problem != null) {
      throw CommandException.refused(problem.text(), problem.remedy());
    }
    context.output().message("Outbox %s is installed.".formatted(table));
  }
}
