package org.outboxconnect.operations.internal.spill;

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
import org.outboxconnect.operations.internal.install.ServerCheck;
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
      "Drop a stalled replication slot, and so release its WAL.",
      "Writers continue, and no event is lost. When Kafka is back, the connector sends the waiting"
          + " events from the table, and creates a new slot. It is"
          + " safe to interrupt and to repeat. It needs REPLICATION and the outbox's relay role."
    })
public final class SpillCommand extends Subcommand {

  private record Result(String slot, String outcome, long releasedBytes, long retainedBytes) {}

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
          "How long a slot in use has to stand still before it is dropped. It must"
              + " exceed the connector's heartbeat.interval.ms. Default: 75s.")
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
      planSlots(plan, publications, patience);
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
    if (!database.holds(
        "SELECT has_function_privilege('outbox_spill_obstacle(text)', 'EXECUTE') AND has_function_privilege('outbox_note_spill_check(text)', 'EXECUTE')")) {
      throw CommandException.refused(
          "Role [%s] may not spill".formatted(database.url().user()),
          "use the connector's login, or one with REPLICATION, %s and pg_signal_backend"
              .formatted(context.role("relay")));
    } else if (!database.isUnpooled()) {
      throw CommandException.refused(
          "--url names a connection pooler, which cannot keep this command's lock",
          "name the server itself, as the connector does");
    }
    // Refuse at every run, and not only during an outage.
    ServerCheck.requireReplication(database, "drop a slot", "use the connector's login");
  }

  /**
   * Returns the bytes of retained WAL above which a slot is dropped. The result is negative if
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

  private void planSlots(Plan plan, Map<String, String> publications, Duration patience)
      throws SQLException {
    PostgresDatabase database = plan.context().database();
    requirePrivileges(plan.context());
    long threshold = threshold(database);
    List<StalledSlot> candidates = new ArrayList<>();
    for (Map.Entry<String, String> names : publications.entrySet()) {
      StalledSlot slot = new StalledSlot(database, names.getKey(), names.getValue());
      if (!change.isDryRun()) {
        slot.noteCheck();
      }
      if (isCandidate(plan, slot, threshold)) {
        candidates.add(slot);
      }
    }
    List<String> dropped = candidates.stream().map(slot -> slot.name).toList();
    for (StalledSlot slot : candidates) {
      List<String> holders = WalHolders.of(database, slot.name, dropped);
      if (holders.isEmpty()) {
        planDrop(plan, slot, threshold, patience);
      } else {
        refuse(
            plan.context(),
            slot,
            slot.users.refusal(
                "that would free no WAL. The same WAL is kept by " + String.join(", ", holders),
                "release that first, and repeat this command"));
      }
    }
  }

  /** Whether the slot exceeds the threshold and may be dropped. Otherwise, reports why it stays. */
  private boolean isCandidate(Plan plan, StalledSlot slot, long threshold) throws SQLException {
    long retained = slot.retained();
    CommandException refusal = slot.refusal();
    if (refusal != null && isAuto() && retained <= threshold) {
      // Print a warning instead of failing, because the Helm chart schedules this command for every
      // connector, even for a connector whose slot can never be dropped.
      plan.context().output().warning(refusal.toLine());
      results.add(new Result(slot.name, "refused", 0, retained));
    } else if (refusal != null) {
      refuse(plan.context(), slot, refusal);
    } else if (slot.isLost()) {
      plan.note("Slot %s is missing or invalidated, so it retains no WAL.".formatted(slot.name));
      results.add(new Result(slot.name, "no_slot", 0, 0));
    } else if (retained <= threshold) {
      plan.note(
          "Slot %s retains %s of WAL, which is not above %s."
              .formatted(slot.name, slot.size(retained), slot.size(threshold)));
      results.add(new Result(slot.name, "below_threshold", 0, retained));
    } else {
      return true;
    }
    return false;
  }

  private void planDrop(Plan plan, StalledSlot slot, long threshold, Duration patience)
      throws SQLException {
    Context context = plan.context();
    plan.step(
        "Drop slot %s, which retains %s of WAL, unless its connector is catching up"
            .formatted(slot.name, slot.size(slot.lastRetained())),
        () -> {
          try {
            spill(context.output(), slot, threshold, patience);
          } catch (CommandException | SQLException failure) {
            // Report the failure and continue, because the other slots still need their spill.
            refuse(context, slot, Failures.explain(failure, context));
          }
        });
  }

  private void refuse(Context context, StalledSlot slot, CommandException refusal) {
    context.output().error(refusal.toLine());
    results.add(new Result(slot.name, "refused", 0, slot.lastRetained()));
    exitCode = refusal.exitCode();
  }

  private void spill(Output output, StalledSlot slot, long threshold, Duration patience)
      throws SQLException, InterruptedException {
    if (!slot.lock()) {
      output.message("Another spill is working on slot %s.".formatted(slot.name));
      results.add(new Result(slot.name, "busy", 0, slot.retained()));
      return;
    }
    try {
      if (slot.isCatchingUp(patience, threshold, output::message)) {
        output.message("Slot %s is left alone: its connector is catching up.".formatted(slot.name));
        results.add(new Result(slot.name, "catching_up", 0, slot.retained()));
      } else {
        drop(output, slot);
      }
    } finally {
      slot.unlock();
    }
  }

  private void drop(Output output, StalledSlot slot) throws SQLException, InterruptedException {
    // Check again, because the confirmation and the wait for the connector can take minutes.
    CommandException refusal = slot.refusal();
    if (refusal != null) {
      throw refusal;
    }
    long released = slot.retained();
    slot.drop();
    output.message(
        "Dropped slot %s and released %s of WAL, which the next checkpoint removes. Its events wait in the table."
            .formatted(slot.name, slot.size(released)));
    results.add(new Result(slot.name, "dropped", released, 0));
  }
}
