package org.outboxconnect.operations.internal.spill;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Failures;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code spill}. */
@Command(
    name = "spill",
    description = {
      "Move the events of a stalled replication slot into a table, and release its WAL.",
      "Writers continue. The connector sends those events first when it returns. While a standby"
          + " is down, it stores safety copies instead. It is safe to"
          + " interrupt and to repeat. It needs REPLICATION and the outbox's relay role."
    })
public final class SpillCommand extends Subcommand {

  private static final String MAY_SPILL =
      "SELECT has_function_privilege('outbox_cdc_spill_state(text, boolean)', 'EXECUTE')";

  private static final String STOPPED = "stopped";

  private record Result(
      String slot, String outcome, long events, long releasedBytes, long retainedBytes) {}

  @Option(
      names = "--above",
      paramLabel = "SIZE",
      description =
          "Act only on a slot that retains more WAL, such as 10GB; a plain number is bytes. auto is a quarter of"
              + " max_slot_wal_keep_size, or 10GB if that is unlimited.")
  private @Nullable String above;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description =
          "How long a slot in use has to stand still before it is taken from its connector. It must"
              + " exceed the worker's offset.flush.interval.ms. Default: 75s.")
  private String wait = "75s";

  @Mixin private OutboxOption selected = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  private final List<Result> results = new ArrayList<>();
  private ExitCode exitCode = ExitCode.OK;

  @Override
  protected ExitCode run(Context context) throws Exception {
    Duration patience = Times.duration("--wait", wait);
    PostgresDatabase database = context.database();
    database.requirePrimary();
    Map<String, String> publications = new LinkedHashMap<>();
    for (Outbox outbox : selected.all(database)) {
      if (outbox.needsSlot() || (outbox.usesSlot() && !outbox.isPolled())) {
        outbox.slots().forEach(slot -> publications.put(slot, outbox.publicationOf(slot)));
      }
    }
    Plan plan = new Plan(context);
    if (publications.isEmpty()) {
      plan.note("No selected outbox uses a replication slot.");
    } else {
      requirePrivileges(context);
      long threshold = threshold(database);
      List<StalledSlot> slots = new ArrayList<>();
      for (Map.Entry<String, String> names : publications.entrySet()) {
        slots.add(new StalledSlot(database, names.getKey(), names.getValue(), !change.isDryRun()));
      }
      for (StalledSlot slot : slots) {
        plan(plan, slot, threshold, patience);
      }
    }
    if (!plan.isEmpty() || exitCode == ExitCode.OK) {
      change.apply(plan);
    }
    context.output().table("slots", results);
    return exitCode;
  }

  private boolean isAuto() {
    return above != null && above.strip().equalsIgnoreCase("auto");
  }

  private static void requirePrivileges(Context context) throws SQLException {
    PostgresDatabase database = context.database();
    if (!database.holds(MAY_SPILL)) {
      throw CommandException.refused(
          "Role [%s] may not store spilled events".formatted(database.url().user()),
          "use the connector's login, or one with REPLICATION, %s and pg_signal_backend"
              .formatted(context.role("relay")));
    } else if (!database.isUnpooled()) {
      throw CommandException.refused(
          "--url names a connection pooler, which cannot carry a replication connection",
          "name the server itself, as the connector does");
    }
  }

  /**
   * Returns the bytes of retained WAL above which a slot is spilled. The result is negative if
   * {@code --above} is not given, so that every slot exceeds it.
   */
  private long threshold(PostgresDatabase database) throws SQLException {
    if (above == null) {
      return -1;
    } else if (above.strip().matches("(?i)\\d{1,12}(\\.\\d{1,6})? ?(bytes|[kmg]b)?|\\d{1,6} ?tb")) {
      return database.number("SELECT pg_size_bytes(?)", above.strip());
    } else if (!isAuto()) {
      throw CommandException.usage(
          "--above [%s] is not a size".formatted(above),
          "use a number with the unit kB, MB, GB or TB, such as 10GB, or auto");
    }
    long limit = StalledSlot.limit(database);
    return limit < 0 ? Thresholds.DEFAULTS.retainedWarningBytes() : limit / 4;
  }

  private void plan(Plan plan, StalledSlot slot, long threshold, Duration patience)
      throws SQLException {
    Context context = plan.context();
    long retained = slot.retained();
    String obstacle = slot.obstacle();
    if (obstacle != null
        && isAuto()
        && retained <= threshold
        && !StalledSlot.isLost(context.database(), slot.name)) {
      // The slot cannot be spilled, but its retained WAL has not exceeded the threshold. Print a
      // warning instead of failing, because the Helm chart schedules this command for every
      // connector, even for a connector whose slot can never be spilled.
      context.output().warning(StalledSlot.refusal(slot.name, obstacle).toLine());
      results.add(new Result(slot.name, "refused", 0, 0, retained));
    } else if (obstacle != null) {
      refuse(context, slot, StalledSlot.refusal(slot.name, obstacle));
    } else if (retained <= threshold) {
      plan.note(
          "Slot %s retains %s of WAL, which is not above %s."
              .formatted(slot.name, slot.size(retained), slot.size(threshold)));
      results.add(new Result(slot.name, "below_threshold", 0, 0, retained));
    } else {
      plan.step(
          "Move the events of slot %s, which retains %s of WAL, to outbox_held, unless its connector is catching up"
              .formatted(slot.name, slot.size(retained)),
          () -> {
            try {
              spill(context, slot, threshold, patience);
            } catch (CommandException | SQLException failure) {
              // Report the failure and continue, because the other slots still need their spill.
              refuse(context, slot, Failures.explain(failure, context));
            } catch (IOException failure) {
              refuse(context, slot, noTemporaryFile(slot, failure));
            }
          });
    }
  }

  private static CommandException noTemporaryFile(StalledSlot slot, IOException failure) {
    return CommandException.refused(
        "Cannot buffer the events of slot [%s] in [%s]: %s. They are still in the slot"
            .formatted(slot.name, System.getProperty("java.io.tmpdir"), failure),
        "make that folder writable, with room for twice the events of the largest transaction");
  }

  private void refuse(Context context, StalledSlot slot, CommandException refusal) {
    context.output().error(refusal.toLine());
    results.add(new Result(slot.name, "refused", 0, 0, slot.lastRetained()));
    exitCode = refusal.exitCode();
  }

  private void spill(Context context, StalledSlot slot, long threshold, Duration patience)
      throws SQLException, IOException, InterruptedException {
    if (!slot.lock()) {
      context.output().message("Another spill is working on slot %s.".formatted(slot.name));
      results.add(new Result(slot.name, "busy", 0, 0, slot.retained()));
      return;
    }
    try (Rescue rescue = new Rescue(context, slot)) {
      String[] open = WalHolders.openTransactions(context.database());
      try {
        rescue.requireStandbys();
        if (slot.isCatchingUp(patience, threshold, context.output()::message)) {
          context
              .output()
              .message("Slot %s is left alone: its connector is catching up.".formatted(slot.name));
          results.add(new Result(slot.name, "catching_up", 0, 0, slot.retained()));
        } else {
          move(context.output(), slot, rescue);
        }
      } catch (Replication.StandbyDown down) {
        copy(context.output(), slot, rescue, down);
      }
      WalHolders.of(context.database(), slot.name, open).forEach(context.output()::message);
    } finally {
      slot.unlock();
    }
  }

  private void move(Output output, StalledSlot slot, Rescue rescue)
      throws SQLException, IOException, InterruptedException {
    long before = slot.retained();
    boolean isComplete = rescue.move();
    long released = before - slot.retained();
    output.message(
        (released >= 0
                ? "Moved %d event(s) of slot %s and released %s of WAL, which the next checkpoint removes."
                : "Moved %d event(s) of slot %s, which now retains %s more WAL.")
            .formatted(rescue.tally.moved, slot.name, slot.size(Math.abs(released))));
    report(output, slot, isComplete ? "spilled" : STOPPED, rescue.tally.moved, released);
  }

  private void copy(Output output, StalledSlot slot, Rescue rescue, Replication.StandbyDown cause)
      throws SQLException, IOException, InterruptedException {
    boolean isComplete = rescue.copy(cause);
    output.warning(
        "Slot %s keeps its WAL, because %s. Stored safety copies of %d event(s) that were only in the slot. [Hint: start that standby, or remove it from the server's settings; if the slot exceeds max_slot_wal_keep_size first, the steps in docs/operations/slot-recovery.md restore the copies]"
            .formatted(slot.name, cause.getMessage(), rescue.tally.copied));
    report(
        output, slot, isComplete ? "copied" : STOPPED, rescue.tally.moved + rescue.tally.copied, 0);
  }

  private void report(Output output, StalledSlot slot, String outcome, long events, long released)
      throws SQLException {
    results.add(new Result(slot.name, outcome, events, Math.max(0, released), slot.retained()));
    if (outcome.equals(STOPPED)) {
      CommandException refusal =
          CommandException.refused(
              "Stopped before the end of slot [%s], because storing its remaining events would take it over max_slot_wal_keep_size. They are still in the slot"
                  .formatted(slot.name),
              "raise that limit, which needs only a reload, and run this command again");
      output.error(refusal.toLine());
      exitCode = refusal.exitCode();
    }
  }
}
