package org.outboxconnect.operations.internal.install;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.SchemaPart;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code uninstall}. */
@Command(
    name = "uninstall",
    description = {
      "Remove all outboxes of an installation, with their connectors, slots and publications.",
      "It refuses while events are undelivered. Stop the services that write events first.",
      "A slot that also carries an outbox table of your own stays, with its connector.",
      "With --adopt, it only undoes the adoption of one table, and the services can keep running."
    })
public final class UninstallCommand extends Subcommand {

  private static final String SHARED =
      "SELECT schemaname FROM pg_publication_tables WHERE pubname = ? AND tablename = 'outbox_heartbeat' AND schemaname <> current_schema()";
  private static final String UNCONVERTED =
      "SELECT true FROM outbox_slots WHERE slot_name = ANY (?::text[]) AND rowless_until IS NOT NULL";
  private static final String UNFORWARDED =
      "SELECT true FROM outbox_adoptions WHERE state <> 'done' OR id IN (SELECT adoption_id FROM outbox_adoption_held)";

  /** Finds a table of the user's that relies on an adopted slot, and is not forwarded. */
  private static final String UNADOPTED =
      """
      SELECT other::text FROM outbox_registry, outbox_unadopted_tables(publication_name) AS other
      WHERE outbox_table = ?::regclass AND adopted_publication = publication_name
      """;

  private static final String ADOPTED =
      "SELECT source_table::text FROM outbox_adoptions JOIN pg_class ON oid = source_table ORDER BY 1";

  @Mixin private AdoptionEnd adoption = new AdoptionEnd();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Option(
      names = "--inbox-only",
      order = 1,
      description = "Remove the inbox instead. It refuses while dead letters are waiting.")
  private boolean inboxOnly;

  @Option(
      names = "--discard-undelivered",
      order = 2,
      description = "Go on although events are undelivered. They are lost.")
  private boolean discard;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      order = 3,
      description = "On PostgreSQL, how long to wait for the relay to catch up. Default: 2m.")
  private String timeout = "2m";

  @Override
  protected ExitCode run(Context context) throws Exception {

    allowOnStore("--inbox-only", "--discard-undelivered");
    return new StoreInstallation(context, change).uninstall(inboxOnly, discard);
  }

  @Override
  protected ExitCode runOnPostgres(Context context) throws Exception {
    Control control = new Control(context, Times.duration("--timeout", timeout));
    adoption.resolve(context.database(), inboxOnly || discard);
    Migrations migrations =
        Migrations.find(context, inboxOnly ? SchemaScripts.INBOX : SchemaScripts.OUTBOX);
    SchemaPart part = SchemaPart.of(migrations.part());
    int oldest = inboxOnly ? part.oldestSupported() : Registry.KEPT_VERSION;
    Plan plan = new Plan(context);
    plan.useSchema(migrations.schema());
    if (migrations.installed() == 0) {
      if (!inboxOnly && !adoption.isRequested()) {
        requireNoOneTableSetup(context.database());
      }
      plan.note("Schema %s has no %s.".formatted(migrations.schema(), migrations.name()));
    } else if (migrations.installed() < oldest) {
      throw CommandException.refused(
          "The %s in schema %s is older than V%d, which this command needs"
              .formatted(part, migrations.schema(), oldest),
          part.upgradeHint() + " first");
    } else if (adoption.isRequested()) {
      adoption.plan(plan, control, new Removal(context.database(), migrations));
    } else if (inboxOnly) {
      planInbox(plan, context.database(), migrations);
    } else {
      planOutbox(plan, control, migrations);
    }
    if (discard && !plan.isEmpty()) {
      plan.warn("Undelivered events are lost.");
    }
    if (change.apply(plan)) {
      context
          .output()
          .message(
              "The %s is removed."
                  .formatted(adoption.isRequested() ? "adoption" : migrations.name()));
    }
    return ExitCode.OK;
  }

  /** Refuses, because "Nothing to do" would suggest that no slot remains. */
  private static void requireNoOneTableSetup(PostgresDatabase database) throws SQLException {
    List<String> tables = PublishedTable.all(database).stream().map(PublishedTable::table).toList();
    if (!tables.isEmpty()
        && database.holds(
            "SELECT true FROM pg_replication_slots WHERE database = current_database()")) {
      throw CommandException.refused(
          "This command removes only a full installation, and %s is a one-table setup, whose slot stays"
              .formatted(String.join(", ", tables)),
          "follow docs/guides/one-table.md#remove-the-setup");
    }
  }

  private void planInbox(Plan plan, PostgresDatabase database, Migrations migrations)
      throws Exception {
    Plan.Action check =
        () ->
            Undelivered.requireNone(
                discard ? 0 : database.number("SELECT count(*) FROM inbox_parked"),
                "handle them with outboxctl dead-letters");
    check.run();
    Removal removal = new Removal(database, migrations);
    plan.note(removal.describeRest());
    plan.step(
        "Drop the inbox in schema %s, with its functions and these tables: %s"
            .formatted(migrations.schema(), String.join(", ", removal.relations())),
        () -> removal.drop(check));
    plan.warn("Without the inbox, consumers apply redelivered events again.");
  }

  private void planOutbox(Plan plan, Control control, Migrations migrations) throws Exception {
    PostgresDatabase database = control.context().database();
    List<Outbox> outboxes = Registry.all(database);
    List<Outbox> withSlots = withSlots(database, outboxes);
    List<Outbox> returned = returned(plan, withSlots);
    List<Outbox> owning = withSlots.stream().filter(each -> !returned.contains(each)).toList();
    Set<String> connectors =
        connectors(
            plan,
            control.context(),
            outboxes.stream().filter(each -> !returned.contains(each)).toList());
    Undelivered undelivered = new Undelivered(database, outboxes);
    Removal removal = new Removal(database, migrations);
    plan.note(removal.describeRest());
    plan.step("Check that none of your objects depends on the outbox", removal::rehearse);
    if (!discard) {
      planCatchUp(plan, control, undelivered, connectors);
    }
    List<String> running = new ArrayList<>();
    if (!connectors.isEmpty()) {
      plan.step(
          "Stop connector " + String.join(", ", connectors),
          () -> stop(control, connectors, running, owning, undelivered));
    }
    List<String> tables = outboxes.stream().map(Outbox::table).toList();
    List<String> locked = new ArrayList<>(database.texts(ADOPTED));
    locked.addAll(tables);
    // The last check and all irreversible changes share one lock, so no event can come between.
    Plan.Action remove =
        () -> {
          Undelivered.requireNone(discard ? 0 : undelivered.count(), catchUp());
          removal.dropAll();
          for (Outbox outbox : owning) {
            outbox.dropSlots(database);
          }
          running.clear();
          for (String name : connectors) {
            control.deleteOffsets(name);
            control.context().connect().call("DELETE", ConnectorModel.path(name), null);
          }
        };
    plan.step(
        describeRemoval(owning, connectors, tables, removal),
        () -> {
          List<String> roles = removal.roles();
          try {
            removal.withoutWriters(locked, remove);
          } finally {
            running.forEach(control::resume);
          }
          reportRoles(control.context(), removal.remaining(roles));
        });
  }

  private static String describeRemoval(
      List<Outbox> owning, Set<String> connectors, List<String> tables, Removal removal)
      throws SQLException {
    String slots =
        owning.stream()
            .flatMap(outbox -> outbox.slots().stream())
            .distinct()
            .collect(Collectors.joining(", "));
    return (slots.isEmpty() ? "" : "Drop slot %s. ".formatted(slots))
        + (connectors.isEmpty()
            ? ""
            : "Delete connector %s and its offsets. ".formatted(String.join(", ", connectors)))
        + "End all adoptions, and drop %s with the functions, publications and roles that nothing else uses. These tables and views are dropped: %s"
            .formatted(String.join(", ", tables), String.join(", ", removal.relations()));
  }

  private static void reportRoles(Context context, List<String> roles) {
    context.output().field("remaining_roles", roles);
    if (!roles.isEmpty()) {
      context
          .output()
          .message(
              "These roles stay: %s. Drop those that you no longer need."
                  .formatted(String.join(", ", roles)));
    }
  }

  /**
   * Returns the outboxes whose slot has returned to the relay from which an adoption took it over.
   * Such a slot and its connector stay.
   */
  private static List<Outbox> returned(Plan plan, List<Outbox> withSlots) throws SQLException {
    PostgresDatabase database = plan.context().database();
    Set<String> slots = new HashSet<>();
    for (Outbox outbox : withSlots) {
      String table = database.text(UNADOPTED, outbox.table());
      List<Connector> readers = new ArrayList<>(Readers.of(plan.context(), outbox).confirmed());
      readers.addAll(OneTableMove.onSlotOf(plan.context(), outbox));
      if (table == null) {
        requireOwnReader(outbox, readers);
      } else if (readers.stream().noneMatch(each -> each.model().kind() == Kind.CDC)
          && slots.add(outbox.slot())) {
        plan.note(
            "Slot %s and its connector stay, because the slot carries %s. If nothing reads the slot any more, drop it, or it retains WAL."
                .formatted(outbox.slot(), table));
      }
    }
    return withSlots.stream().filter(outbox -> slots.contains(outbox.slot())).toList();
  }

  /** Refuses if a previous connector reads the slot again, while its table is still adopted. */
  private static void requireOwnReader(Outbox outbox, List<Connector> readers) {
    for (Connector reader : readers) {
      if (reader.model().isOneTable()
          || (reader.model().isDebezium()
              && (outbox.relay().equals("cdc")
                  && !reader
                      .model()
                      .setting("heartbeat.action.query", "")
                      .contains("outbox_beat")))) {
        throw CommandException.refused(
            "Connector [%s] reads slot [%s], but is not the relay of %s"
                .formatted(reader, outbox.slot(), outbox.table()),
            "to keep that connector and its slot, first run "
                + outboxctl("uninstall --adopt TABLE")
                + "; otherwise delete the connector");
      }
    }
  }

  private static String catchUp() {
    return "stop the writers and let the relay catch up; "
        + outboxctl("status")
        + " shows a stopped connector or parked events";
  }

  /** Refuses while an adoption or a replay has events that it has not written to an outbox. */
  static void requireSettled(PostgresDatabase database) throws SQLException {
    if (database.holds(UNFORWARDED)) {
      throw CommandException.refused(
          "An adopted table has events that were not forwarded; "
              + outboxctl("status")
              + " names it",
          "forward them with "
              + outboxctl("install --adopt TABLE")
              + ", or return them with "
              + outboxctl("uninstall --adopt TABLE"));
    } else if (database.holds("SELECT true FROM outbox_replays WHERE state = 'running'")) {
      throw CommandException.refused(
          "A replay has not finished",
          "run " + outboxctl("replay --resume") + " or " + outboxctl("replay --cancel"));
    }
  }

  private List<Outbox> withSlots(PostgresDatabase database, List<Outbox> outboxes)
      throws SQLException {
    if (!discard) {
      requireSettled(database);
    }
    List<Outbox> found = new ArrayList<>();
    for (Outbox outbox : outboxes) {
      if (!outbox.usesSlot() || outbox.slots(database, "true").isEmpty()) {
        continue;
      }
      String other = database.text(SHARED, outbox.publications().get(0));
      if (other != null) {
        throw CommandException.refused(
            "The installation in schema [%s] shares slot [%s]".formatted(other, outbox.slot()),
            "move its outboxes to a slot of their own first");
      } else if (!discard && database.holds(UNCONVERTED, outbox.slots())) {
        throw CommandException.refused(
            "Slot [%s] can have events from before the upgrade that have no row yet"
                .formatted(outbox.slot()),
            "start the upgraded connector, or give them up with --discard-undelivered");
      }
      found.add(outbox);
    }
    return found;
  }

  private static Set<String> connectors(Plan plan, Context context, List<Outbox> outboxes)
      throws SQLException {
    Set<String> names = new LinkedHashSet<>();
    for (Outbox outbox : outboxes) {
      boolean usesSlot = outbox.usesSlot();
      Readers readers =
          Readers.of(context, outbox).filter(each -> usesSlot || each.model().isPolling());
      readers.confirmed().forEach(connector -> names.add(connector.name()));
      List<String> foreign =
          new ArrayList<>(usesSlot ? outbox.slots(context.database(), "active") : List.of());
      readers.confirmed().forEach(connector -> foreign.removeIf(slot -> connector.mayRead(slot)));
      if (!foreign.isEmpty()) {
        throw CommandException.refused(
            "Slot %s is being read by a connector that this command cannot identify"
                .formatted(foreign),
            "add --connect and --connector, or delete the connector first");
      } else if (!readers.unconfirmed().isEmpty()) {
        plan.warn(readers.doubt() + ", so it is left alone. If it does, add --connector.");
      }
    }
    if (!context.hasConnect()) {
      plan.warn("Without --connect, no connector is deleted.");
    }
    return names;
  }

  private static void planCatchUp(
      Plan plan, Control control, Undelivered undelivered, Set<String> connectors)
      throws SQLException {
    if (connectors.stream().noneMatch(name -> control.status(name).state().equals("RUNNING"))) {
      Undelivered.requireNone(undelivered.count(), catchUp());
      return;
    }
    plan.step(
        "Wait until the relay has delivered every event",
        () -> {
          if (!control.await(() -> undelivered.count() == 0)) {
            Undelivered.requireNone(undelivered.count(), catchUp());
          }
        });
  }

  /**
   * Stops the connectors. If writers have added events since the relay caught up, this method
   * resumes the connectors that were running, and fails the command.
   *
   * @param running receives the connectors that were running
   */
  private void stop(
      Control control,
      Set<String> connectors,
      List<String> running,
      List<Outbox> withSlots,
      Undelivered undelivered)
      throws Exception {
    connectors.stream()
        .filter(name -> !control.status(name).state().matches("STOPPED|PAUSED"))
        .forEach(running::add);
    for (String name : connectors) {
      control.stop(name);
    }
    for (Outbox outbox : withSlots) {
      control.await(() -> outbox.slots(control.context().database(), "active").isEmpty());
    }
    long events = discard ? 0 : undelivered.count();
    if (events > 0) {
      running.forEach(control::resume);
    }
    Undelivered.requireNone(events, catchUp());
  }
}
