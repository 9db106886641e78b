package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.CreatedSchema;
import org.outboxconnect.schema.internal.InheritedPrivileges;
import org.outboxconnect.schema.internal.NameTakenException;
import org.outboxconnect.schema.internal.Namesakes;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.schema.internal.WidePublications;

/**
 * Describes how far the migrations of the outbox or the inbox have been applied in one schema, and
 * plans the missing migrations.
 *
 * @param installed the version of the last migration that was applied in the schema; 0 if none was
 *     applied
 */
record Migrations(SchemaScripts part, String schema, int installed) {

  private static final int REGISTRY_VERSION = 5;
  private static final int LAST_TO_BLOCK_WRITERS = Registry.CONVERTED_VERSION;
  private static final String RECORD_GAP =
      """
      UPDATE outbox_registry SET possible_gap = 'its slot or publication did not work at the upgrade', possible_gap_at = clock_timestamp()
      WHERE outbox_table = %s::regclass;
      """;

  /**
   * Finds the user's objects that wrongly belong to an outbox's owner role. The name of an owner
   * role is {@code outbox_owner}, or begins with {@code outbox_owner_}. The query examines only the
   * objects whose signatures it receives as a parameter. {@link #warnOfSeized} passes the signature
   * of each object that the user has created under a name that our migrations also use.
   *
   * <p>The user chooses the name of an outbox table, so an outbox table can be among the examined
   * objects. The query leaves outbox tables out, because they are meant to belong to the owner
   * role.
   */
  private static final String SEIZED =
      """
      SELECT format('%%s %%I.%%s', kind, nspname, signature) FROM pg_namespace AS home, LATERAL (
        SELECT 'TABLE', relname::text, relowner FROM pg_class WHERE relnamespace = home.oid AND relkind <> 'i'
          AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = pg_class.oid AND attname = 'position' AND attidentity <> '')
        UNION ALL SELECT 'ROUTINE', concat(proname, '(', %s, ')'), proowner FROM pg_proc WHERE pronamespace = home.oid
      ) AS object (kind, signature, owner)
      WHERE nspname = ? AND signature = ANY (?::text[]) AND pg_get_userbyid(owner) ~ '^outbox_owner(_|$)' ORDER BY 1
      """
          .formatted(SchemaObject.ARGUMENTS);

  /**
   * Finds the existing installation on which a command is to work, or chooses the schema for a new
   * installation.
   */
  static Migrations find(Context context, SchemaScripts part) throws SQLException {
    PostgresDatabase database = context.database();
    String schema = context.schema().isPresent() ? context.schema().get() : choose(database, part);
    return in(database, part, schema);
  }

  /** Returns the state of the migrations in a schema, which need not exist. */
  static Migrations in(PostgresDatabase database, SchemaScripts part, String schema)
      throws SQLException {
    int version = SchemaMigrator.versions(database.connection(), part).getOrDefault(schema, 0);
    return new Migrations(part, schema, version);
  }

  /**
   * Chooses the schema when {@code --schema} is not given. A new installation goes into our own
   * schema, {@code outbox_connect}, because the default privileges of an application's schema would
   * let other roles write and read events.
   *
   * <p>An existing installation is chosen only if it is the database's only one, and is on the
   * search path or in our own schema. Any other may belong to another service.
   */
  private static String choose(PostgresDatabase database, SchemaScripts part) throws SQLException {
    List<String> homes = homes(database, part);
    if (homes.size() > 1) {
      throw CommandException.usage(
          "The database has an %s in each of the schemas %s, and nothing shows which one is yours. Nothing was changed"
              .formatted(SchemaPart.of(part), homes),
          "name your service's schema with --schema");
    }
    Optional<String> home = usualHome(database, part);
    if (home.isEmpty() && !homes.isEmpty()) {
      throw CommandException.usage(
          "The database has an %s in %s, which is not on the search path"
              .formatted(SchemaPart.of(part), homes),
          "name that schema, or one for a new installation, with --schema");
    }
    return home.orElse(Installations.OWN_SCHEMA);
  }

  /**
   * Returns the schema of the database's only installation, if it is on the search path or is our
   * own schema.
   */
  static Optional<String> usualHome(PostgresDatabase database, SchemaScripts part)
      throws SQLException {
    List<String> homes = homes(database, part);
    List<String> searchPath = database.texts("SELECT unnest(current_schemas(false))");
    return Stream.concat(searchPath.stream(), Stream.of(Installations.OWN_SCHEMA))
        .filter(schema -> homes.equals(List.of(schema)))
        .findFirst();
  }

  /** Returns the schemas in which any version of the outbox or inbox is installed. */
  static List<String> homes(PostgresDatabase database, SchemaScripts part) throws SQLException {
    return List.copyOf(SchemaMigrator.versions(database.connection(), part).keySet());
  }

  /**
   * Returns the objects in the schema whose names our migrations use. Each of these objects was
   * created either by our migrations or by the user.
   */
  Namesakes namesakes(PostgresDatabase database) throws SQLException {
    return Namesakes.read(database.connection(), SchemaPart.of(part), schema, installed);
  }

  /** Returns "outbox" or "inbox". */
  String name() {
    return SchemaPart.of(part).toString();
  }

  /**
   * Whether the installed version has the view {@code outbox_status}, and the functions that a
   * relay calls to register itself.
   */
  boolean hasStatus() {
    return installed >= 7;
  }

  boolean isCurrent() {
    return installed == part.scripts().size();
  }

  /** Whether the missing migrations can be tried in a transaction without blocking writers. */
  boolean canBeRehearsed() {
    return installed == 0 || installed >= LAST_TO_BLOCK_WRITERS;
  }

  /**
   * Returns the SQL of the migrations that have not been applied yet. It contains no BEGIN or
   * COMMIT, so the caller can run it inside its own transaction.
   */
  List<String> missing(PostgresDatabase database) throws SQLException {
    List<String> statements = createSchema(database);
    if (installed == 0) {
      statements.add(SchemaPart.of(part).installation());
    } else {
      part.scripts().stream().skip(installed).forEach(script -> statements.add(script.text()));
    }
    return statements;
  }

  private List<String> createSchema(PostgresDatabase database) throws SQLException {
    List<String> statements = new ArrayList<>();
    if (!database.holds("SELECT to_regnamespace(?) IS NOT NULL", Sql.identifier(schema))) {
      statements.add("CREATE SCHEMA IF NOT EXISTS " + Sql.identifier(schema) + ";");
      statements.add(CreatedSchema.mark(Sql.identifier(schema)));
    }
    return statements;
  }

  /**
   * Adds steps to the plan that apply the missing migrations, and that record them in the history
   * table of Flyway or Liquibase.
   */
  void plan(Plan plan) throws SQLException {
    IntFunction<String> followUp = prepare(plan);
    if (!isCurrent()) {
      planMigrations(plan, followUp, () -> migrate(plan.context(), followUp));
    }
  }

  /**
   * Checks that the missing migrations can be applied, and sets the search path to the schema.
   * Returns the statements that must commit together with the migration of each version.
   */
  IntFunction<String> prepare(Plan plan) throws SQLException {
    PostgresDatabase database = plan.context().database();
    Namesakes namesakes = namesakes(database);
    requireNoObstacle(namesakes);
    warnOfSeized(plan, namesakes);
    warnOfOverloads(plan, namesakes);
    if (installed == 0) {
      warnOfSecondInstallation(plan);
    }
    WidePublications.warning(database.connection(), SchemaPart.of(part), schema, installed)
        .ifPresent(plan.context().output()::warning);
    plan.useSchema(schema);
    // followUps maps the version of a migration to further statements, such as the insert of its
    // Flyway entry. They must commit in the same transaction as that migration, because an upgrade
    // can stop after any migration.
    Map<Integer, String> followUps = new HashMap<>();
    for (History history : History.of(database, this)) {
      planHistory(plan, history, followUps);
    }
    if (part == SchemaScripts.OUTBOX && installed < REGISTRY_VERSION) {
      planGaps(plan, followUps);
    }
    IntFunction<String> revocation = inheritedPrivileges(database).afterMigration();
    return version -> followUps.getOrDefault(version, "") + revocation.apply(version);
  }

  /** Returns what keeps the default privileges of other roles off the objects that are to come. */
  InheritedPrivileges inheritedPrivileges(PostgresDatabase database) throws SQLException {
    return InheritedPrivileges.read(
        database.connection(), SchemaPart.of(part), installed == 0 ? null : schema, List.of());
  }

  /**
   * Warns if {@code --schema} creates a second installation in the database. The warning is printed
   * directly instead of being added to the plan, because {@code --print-sql} does not show the
   * plan's warnings.
   */
  private void warnOfSecondInstallation(Plan plan) throws SQLException {
    List<String> others = homes(plan.context().database(), part);
    if (!others.isEmpty()) {
      plan.context()
          .output()
          .warning(
              "The database already has an %s in %s, and this creates a second one in schema %s. %s [Hint: to upgrade the existing one instead, give its schema with --schema; install never moves it]"
                  .formatted(
                      name(),
                      others,
                      schema,
                      part == SchemaScripts.INBOX
                          ? "A consumer that moves to the new one applies its events again."
                          : "Each needs its own relay, and there is no order between their events."));
    }
  }

  private void requireNoObstacle(Namesakes namesakes) {
    try {
      namesakes.requireNoObstacle();
    } catch (NameTakenException taken) {
      String other = schema.equals(Installations.OWN_SCHEMA) ? "NAME" : Installations.OWN_SCHEMA;
      throw CommandException.refused(
          taken.problem(),
          installed == 0
              ? "rename each of them, or choose another schema with --schema " + other
              : taken.hint());
    }
  }

  private void warnOfOverloads(Plan plan, Namesakes namesakes) {
    List<String> added =
        SchemaPart.of(part).history().created(installed, part.scripts().size()).stream()
            .filter(SchemaObject::isRoutine)
            .map(SchemaObject::name)
            .toList();
    for (SchemaObject object : namesakes.foreign()) {
      if (object.isRoutine() && added.contains(object.name())) {
        plan.context()
            .output()
            .warning(
                "The %s adds a routine with the name of your %s, so a call with untyped arguments can become ambiguous. [Hint: cast its arguments, or give a new installation another --schema]"
                    .formatted(name(), object));
      }
    }
  }

  /**
   * Warns about objects that belong to the outbox's owner role but are not part of the outbox. The
   * migrations of an earlier release may have given a user's object to that role, because the
   * object had the same name as one of our objects. The previous owner was not recorded, so only
   * the user can restore the ownership.
   */
  private void warnOfSeized(Plan plan, Namesakes namesakes) throws SQLException {
    List<String> foreign = namesakes.foreign().stream().map(SchemaObject::signature).toList();
    for (String object : plan.context().database().texts(SEIZED, schema, foreign)) {
      plan.context()
          .output()
          .warning(
              "%1$s is not part of the outbox, but belongs to its owner role. An earlier release may have taken it because of its name. [Hint: run `ALTER %1$s OWNER TO your_role`, and grant again what PUBLIC had on it]"
                  .formatted(object));
    }
  }

  private void planHistory(Plan plan, History history, Map<Integer, String> followUps)
      throws SQLException {
    NavigableMap<Integer, String> entries = history.missingEntries(plan.context().database(), this);
    List<String> applied = List.copyOf(entries.headMap(installed, true).values());
    if (!applied.isEmpty()) {
      plan.sql("Record the %s migrations in %s".formatted(name(), history.table()), applied);
    }
    Map<Integer, String> pending = entries.tailMap(installed, false);
    if (!pending.isEmpty()) {
      plan.note("Each new %s migration is recorded in %s.".formatted(name(), history.table()));
      pending.forEach((version, entry) -> followUps.merge(version, entry, String::concat));
    }
  }

  /**
   * Plans to record a possible gap for each outbox whose slot or publication does not work. A
   * <i>possible gap</i> is a warning that some events may never reach Kafka. This method applies to
   * an upgrade from a version that does not have the table {@code outbox_registry} yet. The gap is
   * recorded in the transaction of the migration that creates that table.
   *
   * <p>Those versions kept a transient event only in the slot. After the upgrade, nothing else
   * would show that the outbox had a slot before, and may have lost events with it.
   */
  private void planGaps(Plan plan, Map<Integer, String> followUps) throws SQLException {
    PostgresDatabase database = plan.context().database();
    for (Outbox outbox : Registry.all(database, installed)) {
      if (outbox.hadSlot()
          && (outbox.publishedShards() < outbox.shards() || outbox.lacksSlot(database))) {
        plan.note("A possible gap is recorded for %s.".formatted(outbox.table()));
        followUps.merge(
            REGISTRY_VERSION, RECORD_GAP.formatted(Sql.literal(outbox.table())), String::concat);
      }
    }
  }

  /** Adds one step for all missing migrations, which the given action applies. */
  void planMigrations(Plan plan, IntFunction<String> followUp, Plan.Action action)
      throws SQLException {
    PostgresDatabase database = plan.context().database();
    List<String> printed = createSchema(database);
    printed.add(SchemaMigrator.script(part, installed, followUp));
    plan.sql(
        installed == 0
            ? "Install version %d of the %s in schema %s"
                .formatted(part.scripts().size(), name(), schema)
            : describe(installed + 1, part.scripts().size()),
        printed,
        action);
  }

  /** Describes the step that applies the migrations from one version to another. */
  String describe(int first, int last) {
    String versions =
        first == last ? "migration V" + first : "migrations V%d to V%d".formatted(first, last);
    return "Apply the %s %s in schema %s".formatted(name(), versions, schema);
  }

  /** Applies the missing migrations. */
  void migrate(Context context, IntFunction<String> followUp) throws SQLException {
    try {
      SchemaMigrator.migrate(
          context.database().dataSource(), part, schema, followUp, context.output()::warning);
    } catch (SQLException | RuntimeException failure) {
      reportProgress(context);
      throw failure;
    }
  }

  /**
   * Reports the version that the schema has reached before a migration failed. Each migration
   * commits separately, so the earlier migrations stay applied.
   */
  void reportProgress(Context context) {
    try {
      int reached = in(context.database(), part, schema).installed;
      if (reached > installed) {
        context.output().field("applied", true);
        context.output().message("Applied the %s migrations up to V%d.".formatted(name(), reached));
      }
    } catch (SQLException unreadable) {
      context.output().warning("Some migrations may have been applied.");
    }
  }
}
