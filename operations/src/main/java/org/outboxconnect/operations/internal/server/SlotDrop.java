package org.outboxconnect.operations.internal.server;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Times;

/**
 * Drops the slots of an outbox for good. It first marks them as dropped, so that a running
 * connector releases them, continues from the table, and creates no new ones. The script {@code
 * admin/3_slot.sql} brings them back.
 */
public final class SlotDrop {

  private static final String OUTBOXES =
      """
      SELECT outbox_table::text FROM %1$s.outbox_shards
      WHERE slot_name = ? AND (outbox_table = ?::regclass OR relay = 'cdc' OR %1$s.outbox_is_published(outbox_table, publication_name))
      """;

  /**
   * An outbox that uses one of the slots.
   *
   * @param home the schema of its installation, quoted for SQL
   */
  private record User(String home, String table) {}

  private final Control control;
  private final PostgresDatabase database;
  private final Outbox outbox;
  private final List<User> users = new ArrayList<>();

  /** Finds the outboxes that use the slots, and refuses if a drop could lose their events. */
  public SlotDrop(Control control, Outbox outbox) throws SQLException {
    this.control = control;
    this.database = control.context().database();
    this.outbox = outbox;
    for (String slot : outbox.slots()) {
      SlotUsers found = new SlotUsers(database, slot, outbox.publicationOf(slot));
      CommandException refusal = found.refusal();
      if (refusal != null) {
        throw refusal;
      }
      for (String home : found.homes()) {
        addUsers(found, Sql.identifier(home));
      }
    }
  }

  private void addUsers(SlotUsers slot, String home) throws SQLException {
    for (String table : database.texts(OUTBOXES.formatted(home), slot.slot(), outbox.table())) {
      if (database.holds(
          "SELECT true FROM %s.outbox_adoptions WHERE outbox_table = ?::regclass AND state <> 'done'"
              .formatted(home),
          table)) {
        throw slot.refusal(
            "an adoption into %s has not finished".formatted(table),
            "finish it with " + outboxctl("install --adopt TABLE"));
      }
      users.add(new User(home, table));
    }
  }

  /** Whether the slots are gone, and are marked as dropped for good. */
  public boolean isDone() throws SQLException {
    return outbox.slots(database, "true").isEmpty()
        && database.number(
                "SELECT count(*) FROM outbox_slots WHERE slot_name = ANY (?::text[]) AND is_dropped",
                outbox.slots())
            == outbox.shards();
  }

  /** Adds the step that drops the slots. */
  public void plan(Plan plan) {
    plan.step(
        "Mark slot %s of %s as dropped for good, wait until no connector reads it, and drop it"
            .formatted(
                String.join(", ", outbox.slots()),
                users.stream().map(User::table).distinct().collect(Collectors.joining(", "))),
        this::run);
  }

  private void run() throws Exception {
    giveUp();
    if (!control.await(() -> outbox.slots(database, "active").isEmpty())) {
      throw CommandException.refused(
          "Slot %s is marked as dropped, but is still being read after %s"
              .formatted(outbox.slots(database, "active"), Times.format(control.timeout())),
          "stop its connector and repeat this command, or keep the slot with "
              + outboxctl("recover"));
    }
    outbox.dropSlots(database);
    giveUp();
  }

  private void giveUp() throws SQLException {
    for (User user : users) {
      database.execute(
          "SELECT %s.outbox_give_up_slots(?::regclass)".formatted(user.home), user.table);
    }
  }
}
