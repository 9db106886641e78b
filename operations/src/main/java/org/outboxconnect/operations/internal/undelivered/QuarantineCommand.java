package org.outboxconnect.operations.internal.undelivered;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.undelivered.Quarantine.Entry;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The commands for events that {@code OutboxGuard}, the SMT that validates events, has quarantined.
 */
@Command(
    name = "quarantine",
    description =
        "List, show, retry or discard quarantined events. Needs the outbox's owner role and --bootstrap-server.",
    subcommands = {
      QuarantineCommand.ListEvents.class,
      QuarantineCommand.Show.class,
      QuarantineCommand.Retry.class,
      QuarantineCommand.Discard.class
    })
public final class QuarantineCommand {

  private static final String STATE = "quarantined";
  private static final String FOREIGN =
      "The topic has more events than this outbox's relay has reported, so some may be from another database";

  private QuarantineCommand() {}

  record Row(
      String id,
      Instant at,
      @Nullable String aggregateType,
      @Nullable String aggregateId,
      @Nullable String eventType,
      @Nullable String rule) {

    static Row of(Entry entry) {
      return new Row(
          entry.id(),
          entry.at(),
          entry.field("aggregate_type"),
          entry.aggregateId(),
          entry.field("event_type"),
          entry.field("rule"));
    }
  }

  record Details(@Nullable String reason, @Nullable String topic, @Nullable String createdAt) {}

  /** A command that reads the quarantine of one outbox. */
  abstract static class OfOutbox extends Subcommand {
    @Option(
        names = "--topic",
        paramLabel = "NAME",
        description = "The guard's quarantine.topic. Default: outbox.quarantine.")
    private String topic = "outbox.quarantine";

    @Mixin OutboxOption outbox = new OutboxOption();

    Quarantine read(Context context, Predicate<String> keepPayload) throws SQLException {
      return new Quarantine(context, outbox.one(context.database()), topic, keepPayload);
    }
  }

  @Command(name = "list", description = "List the quarantined events, oldest first.")
  static final class ListEvents extends OfOutbox {
    @Mixin private Listing listing = new Listing();

    @Override
    protected ExitCode run(Context context) throws SQLException {
      Quarantine quarantine = read(context, id -> false);
      if (quarantine.mayHaveForeignEntries()) {
        context.output().warning(FOREIGN + ".");
      }
      List<Row> rows = quarantine.entries().stream().map(Row::of).toList();
      return listing.print(context.output(), "quarantined", rows, "No events are quarantined.");
    }
  }

  @Command(
      name = "show",
      description = "Show one quarantined event, and the rule that it violates.")
  static final class Show extends OfOutbox {
    @Mixin private OneRecord one = new OneRecord();

    @Override
    protected ExitCode run(Context context) throws SQLException {
      Quarantine quarantine = read(context, id -> one.withPayload() && id.equals(one.id()));
      List<Entry> entries =
          quarantine.entries().stream().filter(each -> each.id().equals(one.id())).toList();
      Entry entry = quarantine.whole(one.first(entries, STATE));

      context.output().details("quarantined", Row.of(entry));
      context
          .output()
          .details(
              "details",
              new Details(entry.field("reason"), entry.field("topic"), entry.field("created_at")));
      one.print(
          context.output(), entry.field("headers"), Value.stored(entry.format(), entry.payload()));
      return ExitCode.OK;
    }
  }

  /**
   * The base class of the commands that retry or discard quarantined events. It changes all
   * selected events in one transaction.
   */
  abstract static class Change extends OfOutbox {
    @Mixin Selection selection = new Selection();
    @Mixin private ChangeOptions change = new ChangeOptions();

    boolean anyOrigin() {
      return false;
    }

    /** Retries the events with the given republisher, or discards them if it is null. */
    ExitCode apply(Context context, Plan plan, @Nullable Republisher republisher) throws Exception {
      boolean retry = republisher != null;
      Predicate<String> selected =
          selection.isAll() ? id -> true : Set.copyOf(selection.ids())::contains;
      Quarantine quarantine = read(context, selected.and(id -> retry));
      List<Entry> entries =
          quarantine.entries().stream().filter(each -> selected.test(each.id())).toList();
      selection.reportMissing(entries.stream().map(Entry::id).toList(), STATE, context.output());
      if (quarantine.mayHaveForeignEntries() && !entries.isEmpty()) {
        if (retry && !(anyOrigin() && !selection.isAll())) {
          throw CommandException.refused(
              FOREIGN,
              "check --url; if the events are this database's, give their IDs with --any-origin");
        }
        plan.warn(FOREIGN + ".");
      }
      if (!entries.isEmpty()) {
        String step =
            retry
                ? "Write %d quarantined event(s) to the outbox again, with the same IDs"
                : "Discard %d quarantined event(s)";
        plan.step(
            step.formatted(entries.size()),
            () -> resolve(context.database(), quarantine, entries, republisher));
        plan.warn(
            retry
                ? "They arrive after the later events of their aggregates."
                : "No consumer will ever receive these events.");
      } else if (quarantine.isClearedBy(entries) && selection.isAll() && !retry) {
        plan.step(
            "Reset the count of quarantined events; the topic has none of them",
            () -> quarantine.lowerCount(entries));
      }
      if (change.apply(plan)) {
        context
            .output()
            .message(
                retry
                    ? "Written. An event that is still invalid is quarantined again."
                    : "Discarded.");
      }
      return selection.exitCode();
    }

    private static void resolve(
        PostgresDatabase database,
        Quarantine quarantine,
        List<Entry> entries,
        @Nullable Republisher republisher)
        throws SQLException {
      Connection connection = database.connection();
      // Begin a transaction. A failure needs no explicit rollback, because closing the connection
      // rolls the transaction back.
      connection.setAutoCommit(false);
      quarantine.lowerCount(entries);
      Set<String> done = new HashSet<>();
      for (Entry entry : entries) {
        String outcome = republisher == null ? "discarded" : "retried";
        if (quarantine.resolve(entry, outcome) && done.add(entry.id()) && republisher != null) {
          republisher.write(quarantine.whole(entry));
        }
      }
      for (Entry entry : entries) {
        if (done.contains(entry.id())) {
          quarantine.forget(entry);
        }
      }
      connection.commit();
    }
  }

  @Command(
      name = "retry",
      description =
          "Write quarantined events again. Fix the guard's settings first, or correct the event.")
  static final class Retry extends Change {
    @Mixin private Corrections corrections = new Corrections();

    @Option(
        names = "--any-origin",
        description = "Retry the given IDs although they may be from another database.")
    private boolean anyOrigin;

    @Override
    boolean anyOrigin() {
      return anyOrigin;
    }

    @Override
    protected ExitCode run(Context context) throws Exception {
      Plan plan = new Plan(context);
      corrections.prepare(selection, plan);
      Outbox target = outbox.one(context.database());
      return apply(context, plan, new Republisher(context.database(), target, corrections));
    }
  }

  @Command(
      name = "discard",
      description = "Discard quarantined events. Their records stay in the topic.")
  static final class Discard extends Change {
    @Override
    protected ExitCode run(Context context) throws Exception {
      return apply(context, new Plan(context), null);
    }
  }
}
