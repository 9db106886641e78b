package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.CreatedSchema;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.WidePublications;

/** Plans the database steps of {@code install} for an outbox. */
final class OutboxSetup {

  static final String ROLES = "admin/1_roles.sql";
  private static final String PUBLICATION = "admin/2_publication.sql";
  private static final String SLOT = "admin/3_slot.sql";
  private static final String DROP_FUNCTIONS = "upgrade/drop_functions.sql";

  /** Looks for the functions that {@link #DROP_FUNCTIONS} drops, in a schema of any version. */
  private static final String HAS_OBSOLETE_FUNCTIONS =
      """
      SELECT true FROM pg_proc, pg_namespace AS home WHERE nspname = ? AND (
        pronamespace = home.oid AND proname = 'outbox_mark_published' AND proargnames = '{batch, outbox, slot, publication, shards}'
        OR right(proname, 5) = '_emit' AND strpos(prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', nspname)) > 0)
      LIMIT 1
      """;

  final Target target;
  final Migrations migrations;
  final Upgrade upgrade;
  private final Plan plan;
  private final PostgresDatabase database;
  private final List<Outbox> outboxes;
  private final String home;
  private final List<String> preparation = new ArrayList<>();

  OutboxSetup(
      Plan plan,
      Control control,
      Migrations migrations,
      ConnectorOptions options,
      Adoption adoption,
      boolean isScript)
      throws SQLException {
    this.plan = plan;
    this.database = plan.context().database();
    this.migrations = migrations;
    this.home = OutboxChoice.home(database, migrations);
    String table = OutboxChoice.named(database, migrations, options);
    this.upgrade = new Upgrade(plan, control, migrations);
    this.outboxes = upgrade.outboxes;
    Outbox current = OutboxChoice.select(plan.context(), outboxes, table, home);
    if (table == null) {
      table = adoption.chooseOutbox(database, options, outboxes, current, home);
      current = OutboxChoice.select(plan.context(), outboxes, table, home);
    }
    adoption.requireOwnOutbox(current);
    this.target = Target.choose(plan.context(), options, current, adoption);
    upgrade.plan(options, isScript, adoption.isRequested());
  }

  /**
   * Plans to create the outbox and the installation's group roles, and to grant those roles their
   * privileges on every outbox of the installation.
   */
  Roles planTables(Adoption adoption, boolean sharesRoles) throws SQLException {
    Outbox names = target.planned();
    Set<String> tables = new LinkedHashSet<>(List.of(home));
    outboxes.forEach(outbox -> tables.add(outbox.table()));
    boolean isNew = tables.add(names.table());
    if (isNew) {
      requireFreeTable(names.table());
      warnOfSubscribers(names.table());
      plan.note(
          "Write to %s with its own functions, whose names start with the table's. outbox_write uses the default outbox %s, which every installation has, and which needs a relay of its own."
              .formatted(names.table(), home));
    }
    // The adoption registers the slot that it takes over. However, it would take an existing slot
    // with the outbox's present name for the outbox's own, although that is another service's.
    boolean isNameFree = target.current().slots(database, "true").isEmpty();
    Outbox registered = adoption.hasSlot() && isNameFree ? target.current() : names;
    if (isNew || !registered.equals(target.current())) {
      prepare(
          "Register the outbox %s%s"
              .formatted(
                  names.table(), target.relay() == Relay.CDC ? " with slot " + names.slot() : ""),
          List.of(
              isNew
                  ? withoutInheritedPrivileges(registered.registration())
                  : registered.registration()));
    }
    if (target.relay() == Relay.POLLING && !target.current().relay().equals("polling")) {
      String declaration =
          "SELECT outbox_create_polling(%1$s::regclass), outbox_set_relay('polling'::text, outbox => %1$s::regclass);"
              .formatted(Sql.literal(names.table()));
      prepare(
          "Declare that %s is polled".formatted(names.table()),
          List.of(isNew ? withoutInheritedPrivileges(declaration) : declaration));
    }
    return planRoles(tables, sharesRoles);
  }

  /**
   * Extends a statement that creates objects of a new outbox, so that other roles lose their
   * default privileges on them in the same transaction. The statement's own warning about those
   * privileges is suppressed. admin/1_roles.sql reports the privileges that remain.
   */
  private String withoutInheritedPrivileges(String creation) throws SQLException {
    String table = Sql.literal(target.planned().table());
    return String.join(
        "\n",
        "SET client_min_messages = error;",
        creation,
        "RESET client_min_messages;",
        migrations.inheritedPrivileges(database).afterCreating(table));
  }

  private Roles planRoles(Set<String> tables, boolean sharesRoles) throws SQLException {
    Optional<Roles> existing = Roles.find(database);
    Roles roles =
        existing.isPresent()
            ? existing.get()
            : sharesRoles ? Roles.SHARED : Roles.unused(database, migrations.schema());
    List<String> statements = new ArrayList<>();
    statements.add(
        "SET outbox.role_suffix = '%s'; SET outbox.shared_roles = %s;"
            .formatted(roles.suffix().replaceFirst("_", ""), roles.equals(Roles.SHARED)));
    tables.forEach(table -> statements.addAll(Sql.files(table, ROLES)));
    if (existing.isEmpty() && !sharesRoles) {
      // The installation gets new roles with a suffix, such as outbox_writer_shop. The server-wide
      // roles without a suffix, such as outbox_writer, are called the shared roles. Grant each new
      // role to the corresponding shared role, so that members of the shared roles can use this
      // installation. If the shared roles already serve another installation, only outbox_monitor
      // gets such a grant.
      //
      // Make the grants in the transaction that creates the new roles. If the grants were a
      // separate step, the command could be interrupted before that step. A second run would then
      // find the roles, and would not know that the grants are missing.
      int block = Sql.files(home, ROLES).size();
      statements.set(block, statements.get(block) + roles.aliases(database));
      warnOfSharedRoles(roles);
    }
    if (isSchemaTheInstallers()) {
      // Let the role that owns the outbox's tables own the schema too, so that a dump can be
      // restored without a superuser. A restore has to make that role the owner of each table.
      // Unless a superuser runs the restore, PostgreSQL allows this only if the role has CREATE on
      // the schema. A grant of CREATE would come too late, because a restore sets the owners before
      // it grants any privileges. The schema's owner has CREATE without a grant.
      statements.add(
          "ALTER SCHEMA %s OWNER TO %s;"
              .formatted(Sql.identifier(migrations.schema()), roles.name("owner")));
    }
    prepare(
        "Create the roles %s, %s and the others if they are missing, and grant them their privileges"
            .formatted(roles.name("owner"), roles.name("writer")),
        statements);
    return roles;
  }

  /**
   * Whether this run of {@code install} will create the schema, or an earlier run by the same
   * database role has created it.
   */
  private boolean isSchemaTheInstallers() throws SQLException {
    return !database.holds(
        "SELECT NOT (obj_description(oid, 'pg_namespace') IS NOT DISTINCT FROM ? AND pg_get_userbyid(nspowner) = current_user AND has_database_privilege(current_database(), 'CREATE')) FROM pg_namespace WHERE nspname = ?",
        CreatedSchema.COMMENT,
        migrations.schema());
  }

  /**
   * Warns if the shared roles are already in use on this server. The shared roles are the
   * server-wide roles without a suffix, such as {@code outbox_writer}. If they are in use, granting
   * one of them to a service does not give the service access to this installation. The warning is
   * printed directly, because {@code --print-sql} does not show the plan's warnings.
   */
  private void warnOfSharedRoles(Roles roles) throws SQLException {
    if (!Roles.isFirst(database)) {
      plan.context()
          .output()
          .warning(
              "This installation gets the roles %s. Do not grant outbox_writer or another role without the suffix for it: those are taken on this server, so they give no access here, and can give access to another outbox. Only outbox_monitor works for both. [Hint: to use the same roles for both outboxes instead, add --shared-roles to the first run]"
                  .formatted(String.join(", ", roles.names())));
    }
  }

  private void warnOfSubscribers(String table) throws SQLException {
    String schema = requireNonNull(database.text("SELECT (parse_ident(?))[1]", table));
    List<String> publications = WidePublications.of(database.connection(), schema);
    if (!publications.isEmpty()) {
      String create = "CREATE TABLE %s (LIKE %s INCLUDING ALL)".formatted(table, home);
      String command = "psql SUBSCRIBER_URL -c " + TerminalText.shellWord(create);
      if (target.relay() == Relay.POLLING) {
        command +=
            " -c "
                + TerminalText.shellWord(
                    "SELECT %s.outbox_create_polling(%s)"
                        .formatted(Sql.identifier(migrations.schema()), Sql.literal(table)));
      }
      plan.context().output().warning(WidePublications.warning(publications, table, command));
    }
  }

  private void requireFreeTable(String table) throws SQLException {
    if (database.holds("SELECT to_regclass(?) IS NOT NULL", table)) {
      throw CommandException.refused(
          table
              + " exists and is not an outbox of the installation in schema "
              + migrations.schema(),
          "use --adopt for a table of your own, or --schema for another installation");
    } else if (!database.holds(
        "SELECT octet_length(name[2]) <= 56 AND (name[1] = ? OR name[1] IN (SELECT nspname FROM pg_namespace)) FROM parse_ident(?) AS name",
        migrations.schema(),
        table)) {
      throw CommandException.usage(
          "Cannot create the outbox " + table,
          "use an existing schema and a table name of at most 56 bytes");
    }
  }

  /**
   * Plans to let the outbox accept binary payloads and tombstones. Without this step, the outbox
   * would refuse such events until the connector has started and registered. Writers would have to
   * wait for the connector, and so would the {@link Adoption} of an existing table whose payload
   * column has the type bytea.
   */
  void planBinary() {
    String table = target.planned().table();
    prepare(
        "Let %s accept binary payloads and tombstones, which need a connector with OutboxConverter"
            .formatted(table),
        List.of("SELECT outbox_allow_binary(%s::regclass);".formatted(Sql.literal(table))));
  }

  /**
   * Plans to let the outbox accept the given explicit topics. An explicit topic is a topic that a
   * writer names directly, instead of letting the aggregate type select the topic. A relay stores
   * its own list of accepted topics in the database when it starts. If a relay has already done so,
   * the relay's list applies instead of the given topics.
   */
  void planTopics(ExplicitTopics topics) {
    String table = target.planned().table();
    prepare(
        "Let %s accept the topics [%s], unless its relay declares others".formatted(table, topics),
        List.of(
            "SELECT outbox_allow_topics(%s::text[], %s::regclass);"
                .formatted(Sql.literal("{" + topics + "}"), Sql.literal(table))));
  }

  private void prepare(String description, List<String> statements) {
    plan.sql(description, statements);
    preparation.addAll(statements);
  }

  /**
   * Adds the adoption to the plan. An adoption makes a trigger forward the inserts of an
   * application's own table to the outbox. If possible, this method first rehearses the adoption in
   * a transaction that it rolls back. If the database refuses the adoption, the command thus fails
   * before any step of the plan has run. The rehearsal is skipped if the plan is only printed as a
   * script.
   */
  void planAdoption(Adoption adoption, boolean isScript) throws SQLException {
    if (!isScript && migrations.canBeRehearsed()) {
      List<String> statements = migrations.missing(database);
      statements.addAll(preparation);
      adoption.rehearse(plan, target.planned().table(), statements);
    } else if (!isScript) {
      plan.warn(
          "The adoption is rehearsed only after the upgrade. To see its result first, run install without --adopt.");
    }
    adoption.plan(plan, target.planned().table());
  }

  /**
   * Plans to drop the functions that only earlier releases call. A migration cannot do that,
   * because the starter applies migrations while services of those releases are still running.
   */
  void planObsoleteFunctions() throws SQLException {
    if (migrations.installed() > 0 && database.holds(HAS_OBSOLETE_FUNCTIONS, migrations.schema())) {
      plan.sql(
          "Drop the obsolete functions outbox_mark_published and <table>_emit, after which writes in the mode WAL_MESSAGE fail",
          Sql.files(home, DROP_FUNCTIONS));
    }
  }

  /** Whether only {@code outboxctl recover} can continue, by replacing the publication. */
  boolean hasUnusablePublication() {
    return target.relay() == Relay.CDC
        && !Outbox.isUsablePublication(target.planned().publication());
  }

  /** Returns the error with which {@code install} stops if {@link #hasUnusablePublication}. */
  CommandException refusal() {
    return Outbox.unusablePublication(
        target.planned().publication(),
        new OutboxProblem("publication_name", "").remedy() + ", and then install again");
  }

  /**
   * Plans to complete the publications of the outboxes that use CDC, and to replace their missing
   * slots. It covers all outboxes of the installation, because the upgrade drops all their slots.
   */
  void planRepairs() throws SQLException {
    List<Outbox> withoutSlot = new ArrayList<>();
    for (Outbox outbox : outboxes) {
      if (!outbox.usesSlot()
          || outbox.isPolled()
          || !Outbox.isUsablePublication(outbox.publication())
          || outbox.original(database) != null) {
        continue;
      }
      boolean isIncomplete = upgrade.converts(outbox) || outbox.hasIncompletePublication(database);
      if (isIncomplete) {
        plan.sql(
            "Add what publication %s lacks of %s and the heartbeat table"
                .formatted(String.join(", ", outbox.publications()), outbox.table()),
            Sql.files(outbox.table(), PUBLICATION));
      }
      // An interrupted drop-slot can leave a slot that exists, but that no connector reads.
      if (isIncomplete || needsNewSlot(outbox) || outbox.hasProblem(database, "slot_dropped")) {
        withoutSlot.add(outbox);
      }
    }
    for (Outbox outbox : withoutSlot) {
      planSlot(outbox, !upgrade.converts(outbox) && !needsNewSlot(outbox));
    }
  }

  private boolean needsNewSlot(Outbox outbox) throws SQLException {
    return outbox.lacksSlot(database)
        || (!upgrade.converts(outbox) && outbox.hasProblem(database, "slot_undecodable"));
  }

  /** Plans to create the publications and slots of an outbox that has none yet. */
  void planSlots(Adoption adoption) throws SQLException {
    Outbox names = target.planned();
    if (target.relay() == Relay.POLLING || target.inUse() || adoption.hasSlot()) {
      return;
    }
    plan.sql(
        "Publish %s in %s".formatted(names.table(), String.join(", ", names.publications())),
        Sql.files(names.table(), PUBLICATION));
    planSlot(names, names.slots(database, "true").size() == names.shards());
  }

  private void planSlot(Outbox names, boolean exist) {
    plan.sql(
        (exist
                ? "Use the existing slot %s"
                : "Create slot %s, which waits for open transactions and then retains WAL until a connector reads it")
            .formatted(String.join(", ", names.slots())),
        Sql.files(names.table(), SLOT));
  }
}
