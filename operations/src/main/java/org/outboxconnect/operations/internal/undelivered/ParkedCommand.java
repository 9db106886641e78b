package org.outboxconnect.operations.internal.undelivered;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Destination;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Parked;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents.Pending;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The commands for <i>parked</i> events, which are events that a relay could not send and has
 * recorded as undeliverable.
 */
@Command(
    name = "parked",
    description =
        "List, show, retry or discard the events that a relay has parked. On PostgreSQL it needs the outbox's housekeeper role; show, corrections and --include-waiting need its owner role.",
    subcommands = {
      ParkedCommand.ListEvents.class,
      ParkedCommand.Show.class,
      ParkedCommand.Retry.class,
      ParkedCommand.Discard.class
    })
public final class ParkedCommand {

  private ParkedCommand() {}

  private static List<ParkedEvents> of(Context context, OutboxOption outboxes) {
    return outboxes.all(context.store()).stream().map(OutboxAdmin::parked).toList();
  }

  @Command(name = "list", description = "List the parked events, oldest first.")
  static final class ListEvents extends Subcommand {
    @Mixin private OutboxOption outboxes = new OutboxOption();
    @Mixin private Listing listing = new Listing();

    @Option(
        names = "--group",
        description =
            "One row for each reason, topic and aggregate type, with the number of events that wait behind.")
    private boolean isGrouped;

    @Override
    protected ExitCode run(Context context) {
      if (isGrouped) {
        List<Blockers.Group> groups =
            outboxes.all(context.store()).stream()
                .flatMap(each -> Blockers.groups(each.name(), ParkedChange.pendingOf(each)))
                .toList();
        return listing.print(context.output(), "groups", groups, "No events are parked.");
      }
      List<Row> parked = of(context, outboxes).stream().flatMap(this::rows).toList();
      if (parked.stream().anyMatch(event -> event.reason().equals("invalid-id"))) {
        context
            .output()
            .warning(
                "An item without a valid ID is listed under a substitute. [Hint: parked show prints its key]");
      }
      return listing.print(context.output(), "parked", parked, "No events are parked.");
    }

    private Stream<Row> rows(ParkedEvents events) {
      List<Parked> parked = events.list(null, listing.fetchSize());
      Map<String, Destination> known =
          events.destinations(parked.stream().map(Parked::id).toList());
      return parked.stream().map(each -> Row.of(each, known.getOrDefault(each.id(), Row.NOWHERE)));
    }
  }

  /**
   * One line of the output of {@code parked list}. The component {@code topic} is null if the
   * command cannot determine the event's topic. That can happen because the topic can depend on
   * {@code topic.pattern}, which is a setting of the relay. The component {@code key} is the
   * aggregate ID, or null if the role may not read it.
   */
  record Row(
      String id,
      String outbox,
      String reason,
      int attempts,
      Instant firstAt,
      Instant lastAt,
      @Nullable String topic,
      @Nullable String aggregateType,
      @Nullable String key) {

    static final Destination NOWHERE = new Destination(null, null, null);

    static @Nullable String topicOf(@Nullable String recorded, @Nullable String type) {
      if (recorded == null
          && type != null
          && type.startsWith(Envelope.TYPE_PREFIX)
          && type.length() < Limits.AGGREGATE_TYPE_LENGTH) {
        // Take the topic from the aggregate type. If an application has sent the event through a
        // Kafka producer, the type is TYPE_PREFIX followed by the topic. A type of the maximum
        // length is not used, because the topic name in it may have been truncated.
        return type.substring(Envelope.TYPE_PREFIX.length());
      }
      return recorded;
    }

    static Row of(Parked event, Destination destination) {
      String type = destination.aggregateType();
      String topic = topicOf(destination.topic(), type);
      return new Row(
          event.id(),
          event.outbox(),
          event.reason(),
          event.attempts(),
          event.firstAt(),
          event.lastAt(),
          topic,
          type,
          destination.aggregateId());
    }
  }

  @Command(name = "show", description = "Show one parked event.")
  static final class Show extends Subcommand {
    @Mixin private OneRecord one = new OneRecord();
    @Mixin private OutboxOption outboxes = new OutboxOption();

    @Override
    protected ExitCode run(Context context) {
      List<String> id = List.of(one.id());
      ParkedEvents events =
          of(context, outboxes).stream()
              .filter(each -> !each.list(id, 1).isEmpty())
              .findFirst()
              .orElse(null);
      if (events == null) {
        return showWaiting(context);
      }
      // Read everything first, so that a missing privilege does not interrupt the output.
      Parked parked = one.first(events.list(id, 1), "parked");
      Destination destination = events.destinations(id).getOrDefault(one.id(), Row.NOWHERE);
      Optional<ParkedEvents.Event> event = describe(context, events);
      var stored = events.stored(one.id());
      Optional<Content> content = one.withPayload() ? events.content(one.id()) : Optional.empty();
      context.output().details("parked", Row.of(parked, destination));
      event.ifPresent(found -> context.output().details("event", found));
      stored.ifPresent(item -> context.output().details("stored", item));
      ExitCode code = print(context, content.orElse(new Content(null, null)));
      context
          .output()
          .message(
              "Fix the cause and run %s, or give the event up with %s."
                  .formatted(
                      outboxctl("parked retry " + TerminalText.shellWord(parked.id())),
                      outboxctl("parked discard " + TerminalText.shellWord(parked.id()))));
      return code;
    }

    private Optional<ParkedEvents.Event> describe(Context context, ParkedEvents events) {
      try {
        return events.describe(one.id());
      } catch (StoreAdminException failure) {
        if (failure.getCause() instanceof SQLException sql && "42501".equals(sql.getSQLState())) {
          throw CommandException.refused(
              "This role may not read the content of events",
              "connect as a member of %s. A housekeeper can list, retry and discard them"
                  .formatted(context.role("owner")));
        }
        throw failure;
      }
    }

    private record Waiting(String id, @Nullable String aggregateType, @Nullable String topic) {}

    private ExitCode showWaiting(Context context) {
      List<Pending> found = new ArrayList<>();
      for (ParkedEvents each : of(context, outboxes)) {
        each.pending()
            .ifPresent(events ->
                events.forEach(
                    one.withPayload(),
                    event -> {
                      if (event.id().equals(one.id())) {
                        found.add(event);
                      }
                    }));
      }
      Pending event = one.first(found, "parked");

      context
          .output()
          .details(
              "waiting",
              new Waiting(event.id(), event.aggregateType(), CauseFilter.topicOf(event)));
      return print(context, event.content());
    }

    private ExitCode print(Context context, Content content) {
      one.print(
          context.output(),
          content.headers(),
          Value.stored(HeaderSet.formatOf(content.headers()), content.payload()));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "retry",
      description =
          "Let the relay try parked events again. Fix the cause first, or correct the event. It keeps its place before the later events of its aggregate.")
  static final class Retry extends ParkedChange {
    private static final String MOVED =
        "A corrected event follows those that were already sent with its new topic and key, even newer ones. [Hint: if order matters, correct the events behind it too, as --include-waiting does, and deploy the fixed writer when none is left]";

    @Mixin private Corrections corrections = new Corrections();

    @Override
    boolean changesWaitingEvents() {
      return !corrections.isEmpty();
    }

    @Override
    boolean changesAggregates() {
      return corrections.has("aggregate_type") || corrections.has("aggregate_id");
    }

    @Override
    void planParked(Plan plan, String outbox, ParkedEvents events, List<String> ids) {
      if (!corrections.isEmpty()) {
        // Compute all corrections without storing them, so that an invalid correction is refused
        // before anything has changed.
        ids.forEach(id -> corrected(events, id));
        plan.step(
            "Correct %d parked event(s)".formatted(ids.size()),
            () -> ids.forEach(id -> events.correct(id, corrected(events, id))));
      }
      plan.step(
          "Release %d parked event(s) of %s".formatted(ids.size(), outbox),
          () -> events.release(ids));
    }

    @Override
    void planPending(Plan plan, String outbox, PendingEvents events, Predicate<Pending> selected) {
      Counts counts = Counts.of(events, true, selected, this::corrected);
      // Refuse to change the aggregate ID of several events at once. A new ID can move the events
      // to a bucket that another polling relay is already reading. That relay might read a later
      // one of these events before an earlier one, and would then send them out of order.
      if (corrections.has("aggregate_id") && counts.total() > 1) {
        throw Corrections.refused(
            "Waiting events with another aggregate ID could arrive out of order",
            "correct one event at a time");
      }
      counts.plan(
          plan, "Correct and release", outbox, () -> events.correct(selected, this::corrected));
    }

    private Map<String, String> corrected(Pending event) {
      return corrected(event.id(), event.content());
    }

    private Map<String, String> corrected(ParkedEvents events, String id) {
      return corrected(id, events.content(id).orElse(new Content(null, null)));
    }

    private Map<String, String> corrected(String id, Content content) {
      return corrections.of(
          id, HeaderSet.formatOf(content.headers()), content.headers(), content.payload());
    }

    @Override
    protected ExitCode run(Context context) throws Exception {
      Plan plan = new Plan(context);
      corrections.prepare(selection, plan);
      boolean moves =
          Stream.of("aggregate_type", "aggregate_id", "topic", "partition", "key")
              .anyMatch(corrections::has);
      return apply(
          plan,
          moves ? MOVED : null,
          "The relay retries them in their turn, and parks those that fail again.");
    }
  }

  @Command(
      name = "discard",
      description =
          "Discard events without sending them. An ID can name any pending event, but one that the relay has already read can still arrive. A retained event is marked as published, and a transient one is deleted. Later events of their aggregates follow.")
  static final class Discard extends ParkedChange {
    @Override
    PendingEvents withNamed(PendingEvents events) {
      return events.including(selection.ids().stream().filter(Selection::isUuid).toList());
    }

    @Override
    void planParked(Plan plan, String outbox, ParkedEvents events, List<String> ids) {
      plan.step(
          "Discard %d parked event(s) of %s".formatted(ids.size(), outbox),
          () -> events.discard(ids));
    }

    @Override
    void planPending(Plan plan, String outbox, PendingEvents events, Predicate<Pending> selected) {
      Counts.of(events, sameCause.isIncluded, selected, event -> {})
          .plan(plan, "Discard", outbox, () -> events.discard(sameCause.isIncluded, selected));
    }

    @Override
    protected ExitCode run(Context context) throws Exception {
      return apply(
          new Plan(context),
          "No consumer will receive these events, unless a replay selects them with --id. A transient event is gone for good.",
          "Discarded.");
    }
  }
}
