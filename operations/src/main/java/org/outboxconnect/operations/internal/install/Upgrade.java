package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.internal.MigrationRefusal;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Plans the migrations of an outbox, with the <i>conversion</i> that V37 needs. Before that
 * version, events can exist only in a slot, or in tables that V37 drops. The conversion turns those
 * events into pending rows, and drops the slots, so the CDC connectors must be stopped for it.
 *
 * <p>Every step follows from the state of the servers, so an interrupted upgrade continues when
 * {@code install} is run again.
 */
final class Upgrade {

  private static final int CONVERTED = Registry.CONVERTED_VERSION;

  /**
   * Finds a valid slot that PostgreSQL 17 and older may fail to decode, because its publication is
   * missing or younger.
   */
  private static final String MAY_BE_UNDECODABLE =
      """
      current_setting('server_version_num')::integer < 180000 AND wal_status <> 'lost' AND NOT EXISTS (
        SELECT FROM pg_publication AS publication
        WHERE pubname = %s || substr(slot_name, %d) AND age(publication.xmin) > age(catalog_xmin))
      """;

  /** The migration that refuses while a view depends on {@code outbox_status}. */
  private static final int REPLACES_STATUS = 39;

  private static final String VIEWS_OF_STATUS =
      """
      SELECT DISTINCT ev_class::regclass::text FROM pg_depend JOIN pg_rewrite ON classid = 'pg_rewrite'::regclass AND pg_rewrite.oid = objid
      WHERE refclassid = 'pg_class'::regclass AND refobjid = to_regclass(quote_ident(?) || '.outbox_status') AND ev_class <> refobjid
      """;

  private static final Pattern SETTING =
      Pattern.compile("outbox\\.(keep_constraints|subscribers_ready|no_direct_writes)=\\w+");

  private static final String HAS_BEEN_READ =
      "(active OR slot_name IN (SELECT slot_name FROM pg_stat_replication_slots WHERE total_txns > 0))";

  /** The registered outboxes, as they are before the upgrade. */
  final List<Outbox> outboxes;

  private final Plan plan;
  private final Control control;
  private final Context context;
  private final PostgresDatabase database;
  private final Migrations migrations;
  private final IntFunction<String> followUp;

  /** The outboxes whose slots the conversion drops. */
  private final List<Outbox> converted;

  /** The connectors that the plan stops, or that an interrupted run has left stopped. */
  private final Map<String, Connector> stopped = new LinkedHashMap<>();

  /** The connectors that cannot deliver until both their plugin and the schema are upgraded. */
  private final Map<String, Connector> interrupted = new LinkedHashMap<>();

  Upgrade(Plan plan, Control control, Migrations migrations) throws SQLException {
    this.plan = plan;
    this.control = control;
    this.context = plan.context();
    this.database = context.database();
    this.migrations = migrations;
    this.followUp = migrations.prepare(plan);
    this.outboxes = Registry.all(database, migrations.installed());
    this.converted =
        migrations.installed() < CONVERTED
            ? outboxes.stream().filter(Outbox::usesSlot).toList()
            : List.of();
  }

  /** Whether the plan drops the slots of this outbox. */
  boolean converts(Outbox outbox) {
    return converted.contains(outbox);
  }

  /**
   * Plans the missing migrations.
   *
   * @param isScript whether the plan is only printed, so that no connector can be stopped
   * @param adopts whether the plan also adopts a table
   */
  void plan(ConnectorOptions options, boolean isScript, boolean adopts) throws SQLException {
    passSettings();
    if (migrations.installed() < REPLACES_STATUS) {
      for (String view : database.texts(VIEWS_OF_STATUS, migrations.schema())) {
        plan.warn(
            "Outbox V%d will refuse, because %s depends on outbox_status. [Hint: drop it first, and create it again after the upgrade]"
                .formatted(REPLACES_STATUS, view));
      }
    }
    for (Outbox outbox : outboxes) {
      if (outbox.usesSlot()) {
        List<Connector> readers = isScript ? List.of() : readers(outbox, options);
        findStopped(outbox, readers, isScript);
        if (migrations.installed() < Registry.KEPT_VERSION && !outbox.isPolled()) {
          readers.forEach(each -> interrupted.put(each.name(), each));
        }
      }
    }
    if (migrations.installed() < Registry.KEPT_VERSION) {
      new ReaderCheck(context, outboxes, interrupted.values()).run(adopts);
    }
    if (!converted.isEmpty()) {
      planWithConversion();
    } else if (!migrations.isCurrent()) {
      migrations.planMigrations(plan, followUp, this::migrateWithoutSlots);
    }
  }

  /**
   * Gives the migrations' connections the settings with which the user accepts an obstacle. The
   * tools otherwise ignore {@code PGOPTIONS}.
   */
  private void passSettings() throws SQLException {
    String given = settings().map(setting -> " -c " + setting).collect(Collectors.joining());
    if (!given.isEmpty()) {
      PGSimpleDataSource source = database.dataSource().unwrap(PGSimpleDataSource.class);
      source.setOptions(requireNonNullElse(source.getOptions(), "") + given);
    }
  }

  private Stream<String> settings() {
    return SETTING
        .matcher(context.terminal().environment().getOrDefault("PGOPTIONS", ""))
        .results()
        .map(MatchResult::group);
  }

  private List<Connector> readers(Outbox outbox, ConnectorOptions options) throws SQLException {
    return Readers.of(context, outbox, context.connectors(), options.hasWorkerAddress(database))
        .filter(each -> each.model().readsSlot() && each.model().isOurs())
        .confirmed();
  }

  /**
   * Selects the connectors to stop and to resume. After V37, a stopped connector counts as left by
   * an interrupted upgrade if nothing has read its slot yet. Any other stays stopped.
   */
  private void findStopped(Outbox outbox, List<Connector> readers, boolean isScript)
      throws SQLException {
    List<String> read = outbox.slots(database, converts(outbox) ? "active" : HAS_BEEN_READ);
    for (Connector each : readers) {
      if (converts(outbox)
          || (each.state().equals("STOPPED") && read.stream().noneMatch(each::mayRead))) {
        stopped.put(each.name(), each);
      }
    }
    List<String> unknown =
        read.stream().filter(slot -> readers.stream().noneMatch(one -> one.mayRead(slot))).toList();
    if (!converts(outbox) || unknown.isEmpty()) {
      return;
    }
    String problem = "Slot %s is being read, and the upgrade must replace it".formatted(unknown);
    if (!isScript) {
      throw CommandException.refused(
          problem + ". Nothing was changed",
          "add --connect and, to name the connector, --connector; or stop the connector (on Strimzi, with spec.state: stopped), repeat this command, and resume it");
    }
    context.output().warning(problem + ". Stop its connector before you run this script.");
  }

  private void planWithConversion() throws SQLException {
    String rest = SchemaMigrator.script(migrations.part(), CONVERTED - 1, followUp);
    if (migrations.installed() < CONVERTED - 1) {
      String all = SchemaMigrator.script(migrations.part(), migrations.installed(), followUp);
      plan.sql(
          migrations.describe(migrations.installed() + 1, CONVERTED - 1),
          List.of(all.substring(0, all.length() - rest.length())),
          this::migrateUntilRefused);
    }
    for (String name : stopped.keySet()) {
      Control.requireFenceable(control.status(name));
      plan.step("Stop connector " + name, () -> control.stop(name));
    }
    plan.sql(
        "Move the undelivered events of %s into the table, and drop slot %s"
            .formatted(
                converted.stream().map(Outbox::table).collect(Collectors.joining(", ")),
                converted.stream()
                    .flatMap(outbox -> outbox.slots().stream())
                    .distinct()
                    .collect(Collectors.joining(", "))),
        conversion(),
        this::convert);
    plan.sql(
        migrations.describe(CONVERTED, migrations.part().scripts().size()),
        List.of(rest),
        () -> migrations.migrate(context, followUp));
    if (stopped.isEmpty()) {
      plan.warn(
          "No connector is stopped or resumed. Resume yours afterwards; if it has Debezium's own class, run install with --connect, which moves it to OutboxCdcSource.");
    }
  }

  /** Returns false if V37 has refused, because the outbox needs the conversion. */
  private boolean migrateUntilRefused() throws SQLException {
    try {
      SchemaMigrator.migrate(
          database.dataSource(),
          migrations.part(),
          migrations.schema(),
          followUp,
          context.output()::warning);
      return true;
    } catch (SQLException | RuntimeException failure) {
      if (MigrationRefusal.of(failure).equals(Optional.of(MigrationRefusal.NEEDS_CONVERSION))) {
        return false;
      }
      migrations.reportProgress(context);
      throw failure;
    }
  }

  /** An outbox without a slot can still have stored events that need the conversion. */
  private void migrateWithoutSlots() throws SQLException {
    if (!migrateUntilRefused()) {
      convert();
      migrations.migrate(context, followUp);
    }
  }

  private void convert() throws SQLException {
    // V37 has not refused if the slots were already gone, and nothing was left to convert.
    if (!Registry.isConverted(database)) {
      stopped.keySet().forEach(control::requireStopped);
      Sql.run(context, conversion());
    }
  }

  private List<String> conversion() throws SQLException {
    List<String> statements = new ArrayList<>();
    settings().forEach(setting -> statements.add("SET " + setting + ";"));
    statements.add("SET outbox.recovery_timeout = '%ds';".formatted(control.timeout().toSeconds()));
    for (Outbox outbox : converted) {
      if (needsRepair(outbox)) {
        statements.addAll(Sql.files(outbox.table(), "upgrade/repair_slot.sql"));
      }
    }
    statements.addAll(Sql.files(OutboxChoice.home(database, migrations), "upgrade/convert.sql"));
    return statements;
  }

  /** Whether a slot may be undecodable, or an interrupted run has begun to repair it. */
  private boolean needsRepair(Outbox outbox) throws SQLException {
    String condition =
        MAY_BE_UNDECODABLE.formatted(Sql.literal(outbox.publication()), outbox.slot().length() + 1);
    return !outbox.slots(database, condition).isEmpty()
        || (database.holds(
                "SELECT has_function_privilege(to_regprocedure('outbox_slot_check(regclass, text, text, text)'), 'EXECUTE') AND has_table_privilege(to_regclass('outbox_shards'), 'SELECT')")
            && database.holds(
                "SELECT true FROM outbox_shards WHERE outbox_table = ?::regclass AND outbox_slot_check(outbox_table, slot_name, publication_name, row_filter) = 'slot_in_repair'",
                outbox.table()));
  }

  /**
   * Plans to resume the stopped connectors. One that has Debezium's own class first moves to
   * OutboxCdcSource, because only that class deletes or marks the rows that it has delivered.
   *
   * @param deployed the connectors whose settings the plan has already decided
   */
  void planResume(List<Rendered> deployed, @Nullable OneTableMove move) {
    Worker worker = new Worker(context, Relay.CDC);
    for (Connector connector : stopped.values()) {
      String name = connector.name();
      if (move != null && move.connector().name().equals(name)) {
        continue; // The move resumes it.
      } else if (outboxes.stream()
          .noneMatch(
              each -> !each.isPolled() && each.slots().stream().anyMatch(connector::mayRead))) {
        continue; // It remains from before a switch to polling.
      }
      if (connector.model().isDebezium()
          && deployed.stream().noneMatch(each -> each.name().equals(name))) {
        Rendered result = Rendered.copyOf(connector);
        Deployment.moveToCdcSource(result, worker, false);

        plan.step(
            "Move connector %s to OutboxCdcSource, with its offsets and other settings"
                .formatted(name),
            () -> worker.replace(result, config -> {}));
      }
      plan.step("Resume connector " + name, () -> control.resumeAndAwait(name));
    }
    for (String name : interrupted.keySet()) {
      if (!stopped.containsKey(name)) {
        plan.step(
            "Restart connector %s if it has failed while it waited for the upgrade".formatted(name),
            () -> control.restartIfFailed(name));
      }
    }
  }
}
