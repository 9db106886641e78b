package org.outboxconnect.operations.internal.undelivered;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents.Pending;
import picocli.CommandLine.Mixin;

/**
 * The base class of the commands {@code parked retry} and {@code parked discard}. It selects the
 * events to change in each outbox.
 *
 * <p>Besides parked events, the user can select <i>waiting</i> events, by their IDs or with {@code
 * --include-waiting}. A waiting event is undelivered, but is not parked itself. For example, it may
 * be held behind a parked event.
 */
abstract class ParkedChange extends Subcommand {
  @Mixin Selection selection = new Selection();
  @Mixin private CauseFilter filter = new CauseFilter();
  @Mixin SameCause sameCause = new SameCause();
  @Mixin private OutboxOption outboxes = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  private final Set<String> found = new HashSet<>();
  private boolean staysBlocked;

  boolean changesWaitingEvents() {
    return true;
  }

  boolean changesAggregates() {
    return false;
  }

  /** Returns the events among which the IDs of the command line are looked up. */
  PendingEvents withNamed(PendingEvents events) {
    return events;
  }

  abstract void planParked(Plan plan, String outbox, ParkedEvents events, List<String> ids);

  /**
   * Adds the steps that retry or discard the selected events to the plan. Unlike {@link
   * #planParked}, this method accepts a selection that includes waiting events.
   */
  abstract void planPending(
      Plan plan, String outbox, PendingEvents events, Predicate<Pending> selected);

  static PendingEvents pendingOf(OutboxAdmin outbox) {
    return outbox
        .parked()
        .pending()
        .orElseThrow(() ->
            CommandException.refused(
                "This login may not list the waiting events",
                "run " + outboxctl("install") + ", and use the outbox's owner role"));
  }

  ExitCode apply(Plan plan, @Nullable String warning, String done) throws Exception {
    sameCause.check();
    if (!selection.ids().isEmpty() && (!filter.isEmpty() || sameCause.isIncluded)) {
      throw CommandException.usage(
          "IDs cannot be combined with filters or --include-waiting",
          "parked list --group shows the values of the filters");
    }
    List<String> named = !filter.isEmpty() || selection.isAll() ? null : selection.ids();
    for (OutboxAdmin outbox : outboxes.all(plan.context().store())) {
      if (sameCause.isIncluded && changesWaitingEvents()) {
        PendingEvents events = pendingOf(outbox);
        planPending(
            plan,
            outbox.name(),
            events,
            sameCause.widen(filter, events, this instanceof ParkedCommand.Discard));
        sameCause.verifyLimit(plan);
      } else {
        planListed(plan, outbox, named);
      }
    }
    staysBlocked |= filter.reportUnknownTopics(plan);
    selection.reportMissing(found, "parked", plan.context().output());
    if (warning != null && !plan.isEmpty()) {
      plan.warn(warning);
    }
    if (change.apply(plan)) {
      plan.context().output().message(done);
    }
    return staysBlocked ? ExitCode.FINDINGS : selection.exitCode();
  }

  private void planListed(Plan plan, OutboxAdmin outbox, @Nullable List<String> named) {
    ParkedEvents events = outbox.parked();
    Set<String> ids = new LinkedHashSet<>();
    if (filter.isEmpty()) {
      events.list(named, Integer.MAX_VALUE).forEach(event -> ids.add(event.id()));
    } else {
      Counts.of(pendingOf(outbox), false, filter::selects, event -> ids.add(event.id()));
    }
    found.addAll(ids);
    PendingEvents pending =
        named == null || found.containsAll(named)
            ? null
            : events.pending().map(this::withNamed).orElse(null);
    if (pending != null && ids.addAll(namedWaiting(plan, pending, ids))) {
      plan.warn("A waiting event that the relay has already read can still arrive unchanged.");
      planPending(plan, outbox.name(), pending, event -> ids.contains(event.id()));
    } else if (!ids.isEmpty()) {
      planParked(plan, outbox.name(), events, List.copyOf(ids));
    }
  }

  /**
   * Looks for waiting events among the IDs given on the command line. Returns the IDs of the
   * waiting events that the command can change. For each event that the command has to leave
   * blocked, this method adds a warning to the plan. For example, a plain retry cannot help an
   * event that waits behind a parked event.
   */
  private List<String> namedWaiting(Plan plan, PendingEvents events, Set<String> parked) {
    Set<String> named = Set.copyOf(selection.ids());
    List<String> waiting = new ArrayList<>();
    Blockers blockers = new Blockers();
    events.forEach(
        false,
        event -> {
          if (parked.contains(event.id())) {
            return;
          }
          Pending blocker = blockers.next(event);
          if (!named.contains(event.id())) {
            return;
          } else if (changesAggregates() && event.topic() == null && blocker != null) {
            blocked(
                plan,
                event,
                "the polling relay would not notice its new aggregate while %s is parked. [Hint: name that event too, or resolve it first]"
                    .formatted(blocker.id()));
          } else if (changesWaitingEvents()) {
            waiting.add(event.id());
          } else if (blocker != null) {
            blocked(
                plan,
                event,
                "it waits for %s. [Hint: retry or discard that event]".formatted(blocker.id()));
          }
        });
    found.addAll(waiting);
    return waiting;
  }

  private void blocked(Plan plan, Pending event, String why) {
    staysBlocked = true;
    found.add(event.id());
    plan.warn("%s is not parked, and stays blocked: %s".formatted(event.id(), why));
  }

  /** The numbers of parked and waiting events in a selection. */
  record Counts(long parked, long waiting) {

    static Counts of(
        PendingEvents events,
        boolean withContent,
        Predicate<Pending> selected,
        Consumer<Pending> action) {
      long[] counts = new long[2];
      events.forEach(
          withContent,
          event -> {
            if (selected.test(event)) {
              action.accept(event);
              counts[event.isParked() ? 0 : 1]++;
            }
          });
      return new Counts(counts[0], counts[1]);
    }

    long total() {
      return parked + waiting;
    }

    void plan(Plan plan, String verb, String outbox, LongSupplier change) {
      if (total() > 0) {
        plan.step(
            "%s %d parked and %d waiting %s of %s"
                .formatted(verb, parked, waiting, waiting == 1 ? "event" : "events", outbox),
            () -> plan.context().output().message("Events changed: " + change.getAsLong()));
      }
    }
  }
}
