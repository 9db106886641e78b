package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Plans the step of {@code install} that sets when an outbox's writers store safety copies. A
 * <i>safety copy</i> is a copy of an event in a table, from which the event can be restored if the
 * replication slot is lost.
 */
final class CopySetup {

  private static final int COPIES_VERSION = 21;
  private static final String COPY_AFTER =
      """
      SELECT coalesce(min(coalesce(extract(epoch FROM copy_after)::float8 || 's', 'never')), 'default')
      FROM outbox_copy_times WHERE outbox_table = to_regclass(?)
      """;

  private final Context context;
  private final PostgresDatabase database;
  private final Target target;
  private final Migrations migrations;
  private final List<Outbox> outboxes;

  /** Adds a step to the plan, with its description and its statements. */
  private final BiConsumer<String, List<String>> prepare;

  CopySetup(
      Context context,
      Target target,
      Migrations migrations,
      List<Outbox> outboxes,
      BiConsumer<String, List<String>> prepare) {
    this.context = context;
    this.database = context.database();
    this.target = target;
    this.migrations = migrations;
    this.outboxes = outboxes;
    this.prepare = prepare;
  }

  /**
   * Plans the step for {@code --copy-after}, which sets when writers store safety copies. It adds
   * no step if the outbox already has that value.
   */
  void planOption(String option) throws SQLException {
    if (target.relay() != Relay.CDC) {
      throw CommandException.usage(
          "--copy-after applies only to CDC, because polling keeps every event in the table",
          "omit it");
    }
    String word = option.strip().toLowerCase(Locale.ROOT);
    Duration after = word.matches("never|default") ? null : Times.duration("--copy-after", option);
    if (after != null && after.toDays() > 360) {
      throw CommandException.usage("--copy-after is longer than 360 days", "use never");
    }
    String value = after == null ? word : after.toSeconds() + "s";
    String table = target.planned().table();
    if (!outboxes.isEmpty()
        && database.qualify("outbox_copy_times") != null
        && value.equals(database.text(COPY_AFTER, table))) {
      return;
    }
    prepare.accept(
        after == null
            ? "Set the time after which the writers of %s store safety copies to %s"
                .formatted(table, word)
            : "Let the writers of %s store safety copies when the relay is %s behind"
                .formatted(table, Times.format(after)),
        setCopyAfter(value));
  }

  /**
   * Plans the step that makes the writers of a new outbox store a safety copy of every event. The
   * step is needed only if the server's settings allow it to invalidate the outbox's slot.
   *
   * <p>The copies produce additional WAL, which every logical slot of the server would retain. If
   * the server has other logical slots, this method therefore plans no step, and only prints a
   * recommendation.
   */
  void planNewOutbox(Adoption adoption) throws SQLException {
    String table = target.planned().table();
    // The last argument of CopyAdvice.of names this outbox's own slots, which must not count as
    // other slots. A new outbox normally has no slot yet. If a slot with the planned name already
    // exists, it serves another outbox too, and so counts as one of the other slots. The exception
    // is a slot that --adopt takes over from the adopted table's previous relay. That slot is this
    // outbox's own.
    CopyAdvice advice =
        CopyAdvice.of(database, table, adoption.hasSlot() ? target.planned().slots() : List.of());
    if (advice == null || mayHaveCopySetting(table)) {
      return;
    }
    if (advice.otherSlots().isEmpty()) {
      prepare.accept(
          "Let the writers of %s store a safety copy of every transient event (--copy-after 0s), because %s, so PostgreSQL can invalidate the slot. Copying begins with the connector's first heartbeat. This doubles an event's WAL; with --copy-after default, writers store copies only during an outage"
              .formatted(table, advice.limits()),
          setCopyAfter("0s"));
    } else {
      // Print the warning directly instead of adding it to the plan, because --print-sql does not
      // show the plan's warnings.
      context.output().warning(advice.recommendation(table));
    }
  }

  /**
   * Whether the outbox has, or might have, a {@code --copy-after} setting other than the default.
   * The result is also true if the connected role may not read the setting, which can happen when
   * that role only prints the script with {@code --print-sql}.
   */
  private boolean mayHaveCopySetting(String table) throws SQLException {
    return migrations.installed() >= COPIES_VERSION
        && outboxes.contains(target.current())
        && !(database.holds("SELECT has_table_privilege('outbox_copy_times', 'SELECT')")
            && "default".equals(database.text(COPY_AFTER, table)));
  }

  private List<String> setCopyAfter(String value) {
    return List.of(
        "SELECT outbox_set_copy_after(%s::text, %s::regclass);"
            .formatted(Sql.literal(value), Sql.literal(target.planned().table())));
  }
}
