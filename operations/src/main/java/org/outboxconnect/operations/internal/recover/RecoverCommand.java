package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.install.LeftoverSlot;
import org.outboxconnect.operations.internal.install.Registration;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code recover}. */
@Command(
    name = "recover",
    description = {
      "Repair the slots, publications and offsets of CDC relays, and report what may be lost.",
      "It keeps every slot that can still deliver, resumes stopped connectors, and changes nothing on a healthy outbox. Writers can keep running. It needs the privileges of install."
    })
public final class RecoverCommand extends Subcommand {

  private static final String GAP_START =
      """
      SELECT to_char(since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') FROM outbox_gap_starts WHERE outbox_table = ?::regclass
      """;

  /**
   * Reads how many safety copies have been restored on this database connection. A <i>safety
   * copy</i> is a copy of an event in a table, from which the event can be restored if the slot is
   * lost. The SQL functions keep that count in the setting {@code outbox.restored_copies}.
   */
  private static final String RESTORED_COPIES =
      "SELECT coalesce(nullif(current_setting('outbox.restored_copies', true), '')::bigint, 0)";

  /**
   * Makes the server check regularly that this client is still connected. Without that check, the
   * server would keep restoring safety copies after this command was interrupted. PostgreSQL on
   * Windows does not support the check and rejects the setting, so the statement ignores that
   * error.
   */
  private static final String END_WITH_CLIENT =
      "DO $$ BEGIN SET client_connection_check_interval = 200; EXCEPTION WHEN invalid_parameter_value THEN NULL; END $$";

  @Mixin private OutboxOption outboxOption = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Option(
      names = "--no-connector",
      order = 1,
      description =
          "Repair only the database. A connector of Debezium's own class must be stopped, with its offsets deleted.")
  private boolean noConnector;

  @Option(
      names = "--delete-resent",
      order = 2,
      description =
          "Delete the unpublished rows as they are resent. Only if services write no retained events.")
  private boolean deleteResent;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      order = 3,
      description =
          "How long to wait for a connector, for a slot to be released, or for another slot to release WAL before restoring puts it at risk. Default: 2m.")
  private String timeout = "2m";

  @Option(
      names = "--publication",
      paramLabel = "NAME",
      order = 4,
      description =
          "A new publication, to replace one whose name no connector can use, such as a name with capitals.")
  private @Nullable String publication;

  private boolean hasNewOutbox;

  /**
   * The state of one outbox after the recovery.
   *
   * @param possibleGap the reason why {@code TRANSIENT} events may have been lost; null if no
   *     possible gap is recorded
   * @param deliveredUntil a time before which all events were delivered; null if no such time is
   *     known
   */
  record Result(
      String outbox,
      @Nullable String problem,
      @Nullable String possibleGap,
      @Nullable String deliveredUntil,
      @Nullable String problemCode) {}

  @Override
  protected ExitCode run(Context context) throws Exception {
    Control control = new Control(context, Times.duration("--timeout", timeout));
    PostgresDatabase database = context.database();
    database.requirePrimary();
    database.executeScript(END_WITH_CLIENT);
    new PostgresAdmin(database).requireSupported();
    Plan registration = new Plan(context);
    if (database.locate("outbox_registry").isPresent()) {
      Registration.requireOwners(database);
      Registration.planRestore(registration);
    } else {
      refuseDroppedSchema(context);
    }
    if (!registration.isEmpty() && !change.apply(registration)) {
      return ExitCode.FINDINGS;
    }
    List<Diagnosis> diagnoses = diagnose(context);
    PublicationChange replacement = new PublicationChange(context, diagnoses, publication);
    for (Diagnosis diagnosis : diagnoses) {
      checkPreconditions(context, diagnosis);
    }
    database.execute(
        "SELECT set_config('outbox.recovery_timeout', ?, false)",
        control.timeout().toSeconds() + "s");
    context
        .output()
        .field(
            "findings",
            diagnoses.stream()
                .flatMap(each -> Stream.concat(each.findings().stream(), each.standbys.stream()))
                .toList());
    Plan plan = new Procedure(control, replacement).plan(diagnoses, deleteResent);
    if (!plan.isEmpty()) {
      // PostgreSQL can be configured to hold a logical slot back until certain standbys have
      // received the WAL. A step of the plan that reads the slot would then have to wait too. So
      // warn about any standby that holds a slot back before the plan runs.
      diagnoses.forEach(each -> each.standbys.forEach(context.output()::warning));
    }
    boolean applied = change.apply(plan);
    if (!applied && !plan.isEmpty()) {
      return ExitCode.FINDINGS;
    }
    ExitCode code = report(context, diagnoses, applied);
    requireRunning(control, diagnoses, applied);
    return hasNewOutbox ? ExitCode.FINDINGS : code;
  }

  private static void refuseDroppedSchema(Context context) throws SQLException {
    Optional<String> remedy = LeftoverSlot.remedy(context);
    if (remedy.isPresent()) {
      throw CommandException.refused(
          "The database has no outbox", remedy.get() + ", with the --schema that it had");
    }
  }

  private List<Diagnosis> diagnose(Context context) throws SQLException {
    PostgresDatabase database = context.database();
    List<String> tables = outboxOption.all(database).stream().map(Outbox::table).toList();
    List<Diagnosis> diagnoses = new ArrayList<>();
    for (Outbox outbox : Registry.all(database)) {
      if (!tables.contains(outbox.table()) || outbox.relay().equals("polling")) {
        continue;
      }
      String original = outbox.original(database);
      if (original != null) {
        throw Registration.copy(database, outbox, original);
      } else if (outbox.usesSlot()) {
        diagnoses.add(new Diagnosis(context, outbox));
      } else if (outbox.problem(database) != null || LeftoverSlot.remedy(context).isPresent()) {
        hasNewOutbox = true;
        String firstRelay =
            "run `outboxctl install --outbox %s --relay cdc`, or with --relay polling"
                .formatted(TerminalText.shellWord(outbox.table()));
        context
            .output()
            .error(
                "%s has never had a relay, so there is nothing to recover. [Hint: %s]"
                    .formatted(outbox.table(), LeftoverSlot.remedy(context).orElse(firstRelay)));
      }
    }
    if (diagnoses.isEmpty() && !hasNewOutbox) {
      context.output().message("No outbox uses a slot. outboxctl install sets up CDC.");
    }
    return diagnoses;
  }

  private void checkPreconditions(Context context, Diagnosis diagnosis) throws SQLException {
    Readers readers = diagnosis.readers;
    if (!diagnosis.faults.isEmpty()) {
      // outbox_recovery_slots raises an error if a slot belongs to another database. Call it here,
      // so that the command is refused before it has stopped a connector.
      context
          .database()
          .executeScript(
              "BEGIN; SET LOCAL ROLE %s; SELECT outbox_recovery_slots(%s::regclass); ROLLBACK"
                  .formatted(
                      Roles.find(context.database()).orElse(Roles.SHARED).name("owner"),
                      Sql.literal(diagnosis.outbox.table())));
    }
    boolean isUnidentified =
        !readers.unconfirmed().isEmpty() || !context.hasConnect() || readers.confirmed().isEmpty();
    String doubt =
        !context.hasConnect()
            ? "Without --connect, connectors and their offsets are not checked"
            : readers.unconfirmed().isEmpty()
                ? "No connector of this cluster reads " + diagnosis.outbox.table()
                : readers.doubt();
    if (isUnidentified
        && !noConnector
        && diagnosis.mayBeDebezium()
        && !diagnosis.faults.isEmpty()) {
      throw CommandException.refused(
          "%s, and Debezium's own class needs its offsets deleted. %s"
              .formatted(diagnosis.findings().get(0).replaceFirst("\\.$", ""), doubt),
          "add --connect and, to name the connector, --connector; if there is none, run `outboxctl recover --no-connector`");
    } else if (isUnidentified && !noConnector) {
      context
          .output()
          .warning(
              doubt + (readers.unconfirmed().isEmpty() ? "." : ". If it does, add --connector."));
    }
  }

  private static ExitCode report(Context context, List<Diagnosis> diagnoses, boolean applied)
      throws SQLException {
    Output output = context.output();
    List<Result> results = new ArrayList<>();
    List<String> held = new ArrayList<>();
    for (Diagnosis diagnosis : diagnoses) {
      String table = diagnosis.outbox.table();
      OutboxProblem problem = diagnosis.outbox.problem(context.database());
      String start = context.database().text(GAP_START, table);
      if (problem != null) {
        output.error("%s [Hint: %s]".formatted(problem.text(), problem.remedy()));
      }
      for (String standby : applied ? diagnosis.standbys() : diagnosis.standbys) {
        output.error(standby);
        held.add(table);
      }
      results.add(
          new Result(
              table,
              problem == null ? null : problem.text(),
              context
                  .database()
                  .text("SELECT possible_gap FROM outbox_status WHERE outbox_table = ?", table),
              start,
              problem == null ? null : problem.code()));
    }
    output.field("outboxes", results);
    output.field("restored_copies", context.database().number(RESTORED_COPIES));
    for (Result result : results) {
      if (result.possibleGap() != null) {
        output.warning(
            "%s may have lost transient events%s: %s. Retained and fallback rows are not affected. Write the lost events again from your service's data, then run `%s`."
                .formatted(
                    result.outbox(),
                    result.deliveredUntil() == null
                        ? ""
                        : " that were committed after " + result.deliveredUntil(),
                    result.possibleGap(),
                    Outbox.clearGap(context.database(), result.outbox())));
      } else if (result.problem() == null && !held.contains(result.outbox())) {
        output.message(
            result.outbox()
                + (applied
                    ? " now has a working slot. No loss was detected."
                    : " has a working slot."));
      }
    }
    return held.isEmpty() && results.stream().allMatch(result -> result.problem() == null)
        ? ExitCode.OK
        : ExitCode.FINDINGS;
  }

  /**
   * Fails unless every connector that is known to read these outboxes is running. If a repair has
   * been applied, this method first waits for the connectors to run. It waits even for a connector
   * that has failed, because {@code OutboxCdcSource} restarts a failed task by itself once its
   * checks of the database pass.
   */
  private static void requireRunning(Control control, List<Diagnosis> diagnoses, boolean applied)
      throws Exception {
    for (Diagnosis diagnosis : diagnoses) {
      for (Connector connector : diagnosis.readers.confirmed()) {
        Callable<Boolean> isRunning =
            () -> control.status(connector.name()).state().equals("RUNNING");
        if (!(applied ? control.await(isRunning) : isRunning.call())) {
          throw control.notRunning(control.status(connector.name()));
        }
      }
    }
  }
}
