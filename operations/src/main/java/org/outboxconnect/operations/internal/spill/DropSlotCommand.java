package org.outboxconnect.operations.internal.spill;

import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.Set;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.install.ServerCheck;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.SlotDrop;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code drop-slot}. */
@Command(
    name = "drop-slot",
    description = {
      "Drop the replication slots for good, as before pg_upgrade, a switch to polling or a change of shards.",
      "Writers continue, and no event is lost. A running connector releases its slot, sends the events from the table, and creates no new slot until you run install or recover. It needs REPLICATION and the outbox's owner role."
    })
public final class DropSlotCommand extends Subcommand {

  @Mixin private OutboxOption selected = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "How long to wait until the connector has released a slot. Default: 2m.")
  private String timeout = "2m";

  @Override
  protected ExitCode run(Context context) throws Exception {
    Control control = new Control(context, Times.duration("--timeout", timeout));
    PostgresDatabase database = context.database();
    database.requirePrimary();
    Plan plan = new Plan(context);
    Set<String> slots = new LinkedHashSet<>();
    for (Outbox outbox : selected.all(database)) {
      if (hasSlot(database, outbox) && slots.addAll(outbox.slots())) {
        SlotDrop drop = new SlotDrop(control, outbox);
        if (drop.isDone()) {
          plan.note("Slot %s is dropped already.".formatted(String.join(", ", outbox.slots())));
        } else {
          drop.plan(plan);
        }
      }
    }
    if (slots.isEmpty()) {
      plan.note("No selected outbox uses a replication slot.");
    } else if (!plan.isEmpty()) {
      // Without this privilege, the slot would be marked as dropped, and then retain WAL forever.
      ServerCheck.requireReplication(database, "drop a slot", "connect as for install");
    }
    context.output().field("slots", slots);
    if (change.apply(plan)) {
      context
          .output()
          .message(
              "Slot %s is dropped. The events now come from the table."
                  .formatted(String.join(", ", slots)));
    }
    return ExitCode.OK;
  }

  /** Also recognizes a slot that remains after a switch to polling, without its publication. */
  private static boolean hasSlot(PostgresDatabase database, Outbox outbox) throws SQLException {
    return outbox.usesSlot()
        || (outbox.isPolled() && outbox.hasProblem(database, "polled_with_slot"));
  }
}
