package org.outboxconnect.operations.internal.cleanup;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Failures;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.InboxOptions;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreAdmin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code cleanup}. */
@Command(
    name = "cleanup",
    description = {
      "Delete expired rows, maintain partitions, and prune the inbox.",
      "It never deletes an unpublished event. It needs the outbox's housekeeper role, or its owner"
          + " role for partitions."
    })
public final class CleanupCommand extends Subcommand {

  private static final String ADOPTED =
      """
      SELECT (pg_catalog.pg_identify_object('pg_class'::regclass, source_table, 0)).identity FROM outbox_adoptions
      WHERE outbox_table = ?::regclass AND state = 'done' AND source_table IN (SELECT oid FROM pg_catalog.pg_class) ORDER BY 1
      """;

  @Option(
      names = "--keep",
      paramLabel = "DURATION",
      description = "How long published events stay available for replay. Default: 7d.")
  private String keep = "7d";

  @Option(names = "--adopted", description = "Also delete the forwarded rows of adopted tables.")
  private boolean adopted;

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      description = "Repeat until stopped, for example every 1m. A failed round is retried.")
  private @Nullable String every;

  @Mixin private InboxOptions inbox = new InboxOptions();
  @Mixin private OutboxOption selected = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Override
  protected ExitCode run(Context context) throws Exception {
    Duration retention = Times.duration("--keep", keep);
    Duration interval = every == null ? null : Times.duration("--every", every);
    if (interval != null && interval.isZero()) {
      throw CommandException.usage("--every is zero", "use 1s or more");
    }
    Round first = plan(context, retention);
    Plan plan = first.plan;
    if (interval == null) {
      change.apply(plan);
      first.reportCompleted();
      return first.exitCode();
    }
    plan.note("The plan repeats every %s.".formatted(Times.format(interval)));
    if (change.apply(plan)) {
      first.reportCompleted();
      repeat(context, retention, interval);
    }
    return ExitCode.OK;
  }

  /**
   * Repeats the cleanup until the process is stopped. The list of jobs is built again for each
   * repetition, so that it includes the outboxes and inbox consumers that have been added in the
   * meantime.
   */
  private void repeat(Context context, Duration retention, Duration interval)
      throws InterruptedException {
    while (true) {
      context.output().flush();
      Thread.sleep(interval.toMillis());
      try {
        // Use a new connection, because the old one may have been dropped during the sleep.
        context.disconnect();
        plan(context, retention).run();
      } catch (SQLException | RuntimeException failure) {
        context.output().error(Failures.explain(failure, context).toLine());
      }
    }
  }

  private Round plan(Context context, Duration retention) throws SQLException {
    StoreAdmin store = context.store();
    Round round = new Round(context);
    for (OutboxAdmin outbox : selected.allBesideInbox(store)) {
      round.add(
          outbox.name(),
          "Delete the rows of %s that were published more than %s ago"
              .formatted(outbox.name(), Times.format(retention)),
          () -> outbox.cleanUp(retention));
      if (adopted) {
        PostgresDatabase database = context.database();
        database
            .texts(ADOPTED, outbox.name())
            .forEach(source -> addAdopted(round, database, source, retention));
      }
      Instant cutoff = context.terminal().clock().instant().minus(retention);
      outbox
          .expiry()
          .ifPresentOrElse(
              setting ->
                  round.plan.warn(
                      "The database deletes the published events of %s by itself, whatever --keep is. [Hint: to keep them longer, raise %s]"
                          .formatted(outbox.name(), setting)),
              () ->
                  round.plan.note(
                      "--keep %s keeps the events of %s that were published since %s."
                          .formatted(keep, outbox.name(), cutoff)));
    }
    if (store.inbox().isInstalled() && store.inbox().dataSource().isPresent()) {
      InboxPruning.addTo(round, context, inbox);
    }
    return round;
  }

  private static void addAdopted(
      Round round, PostgresDatabase database, String table, Duration retention) {
    round.add(
        table,
        "Delete the forwarded rows of %s that are older than %s"
            .formatted(table, Times.format(retention)),
        () -> {
          String sql = "SELECT outbox_cleanup(?::interval, outbox => ?::regclass)";
          long total = 0;
          for (long rows; (rows = database.number(sql, retention.toString(), table)) > 0; ) {
            total += rows;
          }
          return total;
        });
  }
}
