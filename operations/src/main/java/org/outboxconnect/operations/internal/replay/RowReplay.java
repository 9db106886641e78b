package org.outboxconnect.operations.internal.replay;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.replay.Request.Mode;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.schema.internal.admin.PostgresReplays;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays;
import org.outboxconnect.storeadmin.internal.Replays.Run;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/** Plans a replay of the rows that an outbox retains. The relay sends their events. */
final class RowReplay {

  private static final String NOT_RETAINED =
      "the relay deletes the row of a transient event, cleanup deletes old rows, and rows that still"
          + " wait for the relay are left to it. To replay events from Kafka, select them with"
          + " --topic instead of --aggregate-type, and add --bootstrap-server";

  /** The number of events that the replay sends to one topic. */
  record Topic(String topic, long events) {}

  /** The number of events of one aggregate type that the replay sends. */
  record Type(String aggregateType, long events) {}

  private final Plan plan;
  private final Context context;
  private final Output output;
  private final Request request;
  private final OutboxAdmin outbox;
  private final Replays replays;
  private @Nullable Routing routing;

  RowReplay(Plan plan, Request request, OutboxAdmin outbox) {
    this.plan = plan;
    this.context = plan.context();
    this.output = context.output();
    this.request = request;
    this.outbox = outbox;
    this.replays = outbox.replays();
  }

  /** Returns how the relay names topics. On PostgreSQL, a connector's settings can decide that. */
  private Routing routing() throws SQLException {
    if (routing == null) {
      routing =
          context.store() instanceof PostgresAdmin
              ? Routing.of(
                  context, Registry.get(context.database(), outbox.name()), request.topicPattern())
              : Routing.of(List.of(), request.topicPattern());
    }
    return routing;
  }

  /** Counts the selected rows of each aggregate type whose events go to this topic. */
  Map<String, Long> countTypes(String topic, OutboxAdmin.Selection events) throws SQLException {
    Routing names = routing();
    Map<String, Long> types = new TreeMap<>(replays.prepare(events, "", null, true).events());
    types.keySet().removeIf(type -> !names.topicOf(type).equals(topic));
    return types;
  }

  /** Whether the command refers to a replay of the topic's rows that has already started. */
  boolean isStarted() {
    if (request.isAboutUnfinished()) {
      return replays
          .running()
          .map(Run::selection)
          .filter(label -> label.startsWith(request.selection().label()))
          .isPresent();
    }
    return replays
        .latest(request.selection().label(), request.consumer())
        .filter(run ->
            run.state().equals("running")
                || (!request.isAgain() && run.state().equals("completed")))
        .isPresent();
  }

  /**
   * Plans what the earlier replays of rows leave to do. Returns false if the command is to start a
   * new replay.
   */
  boolean planKnown() throws SQLException, ExecutionException, InterruptedException {
    output.field("source", "rows");
    if (!(replays instanceof PostgresReplays) && outbox.installation().isPresent()) {
      output.warning(
          "The outbox has an older version, which may not record discarded events or replays. [Hint: run %s]"
              .formatted(outboxctl("install")));
    }
    Run running = replays.running().orElse(null);
    Run earlier =
        request.isAboutUnfinished()
            ? running
            : replays.latest(request.selection().label(), request.consumer()).orElse(null);
    if (running != null) {
      output.details("replay", running);
      if (earlier == null || !earlier.id().equals(running.id())) {
        throw CommandException.refused(
            "Another replay of %s has not finished".formatted(outbox.name()),
            "run " + outboxctl("replay --resume") + ", or " + outboxctl("replay --cancel"));
      }
      request.requireAnswerOf(running, "first run " + outboxctl("replay --cancel"));
      planUnfinished(running);
    } else if (request.isAboutUnfinished()) {
      plan.note(
          "%s has no unfinished replay. For a replay from Kafka, add --topic."
              .formatted(outbox.name()));
    } else if (!request.isAgain() && earlier != null && earlier.state().equals("completed")) {
      request.requireAnswerOf(earlier, "add --again");
      output.field("replay", earlier);
      plan.note(
          "The same command replayed %d events at %s. Add --again to replay once more."
              .formatted(earlier.sent(), earlier.startedAt()));
    } else {
      return false;
    }
    return true;
  }

  void planNew(OutboxAdmin.Selection events)
      throws SQLException, ExecutionException, InterruptedException {
    Target target = request.target(context.terminal());
    Replays.Prepared prepared =
        replays.prepare(events, request.selection().label(), target, request.isAgain());
    requireCarried(events);
    if (prepared.sent() > 0 && prepared.events().isEmpty()) {
      plan.note(
          "The same command has replayed all matching events. Add --again to replay them once more.");
      return;
    }
    long total = count(prepared);
    CompactedTopics compacted = survey(prepared.rows(), target, null);
    Pace pace = new Pace(request.rateOr(Pace.DEFAULT_RATE));
    plan.step(
        "Publish %d events of %s again, %s".formatted(total, outbox.name(), pace),
        () -> compacted.guard(() -> pace.send(output, replays, prepared.start().get())));
    Request.warn(plan, target);
    if (prepared.sent() > 0) {
      plan.warn(
          "An unrecorded run of this command has sent %d events. If it completed, the others are newer ones."
              .formatted(prepared.sent()));
    }
  }

  private void planUnfinished(Run run)
      throws SQLException, ExecutionException, InterruptedException {
    long left = run.events() - run.sent();
    if (request.mode() == Mode.CANCEL) {
      plan.step(
          "Cancel replay %s, leaving up to %d events unsent".formatted(run.id(), left),
          () -> output.field("replay", replays.cancel(run)));
      plan.warn(
          "In a compacted topic, a key keeps an old state if the replay has sent only its older events. [Hint: replay such keys in full]");
    } else {
      requireCarried(null);
      CompactedTopics compacted = survey(replays.unsent(run), run.target(), run.id());
      Pace pace = new Pace(request.rateOr(replays.rate(run).orElse(Pace.DEFAULT_RATE)));
      plan.step(
          "Resume replay %s: publish its last %d events, %s".formatted(run.id(), left, pace),
          () -> compacted.guard(() -> pace.send(output, replays, run)));
      Request.warn(plan, run.target());
    }
  }

  /**
   * Returns the number of selected events. Refuses if no event matches, or if some of the IDs given
   * with {@code --id} match no event.
   */
  private long count(Replays.Prepared prepared) throws SQLException {
    output.field("discarded", prepared.discarded());
    if (prepared.discarded() > 0 && request.selection().distinctIds() > 0) {
      throw CommandException.refused(
          "%d of the events were discarded, so no other consumer has received them, and each would skip their copies"
              .formatted(prepared.discarded()),
          "replay those without --for-consumer");
    } else if (prepared.discarded() > 0) {
      output.warning(
          "The replay omits %d discarded event(s). [Hint: to send one, select it with --id]"
              .formatted(prepared.discarded()));
    }
    long total = prepared.events().values().stream().mapToLong(Long::longValue).sum();
    if (total == 0) {
      throw CommandException.refused("No retained event matches", NOT_RETAINED);
    } else if (total + prepared.sent() < request.selection().distinctIds()) {
      throw CommandException.refused(
          "Only %d of the %d IDs match a retained event"
              .formatted(total, request.selection().distinctIds()),
          NOT_RETAINED);
    }
    output.field(
        "aggregate_types",
        prepared.events().entrySet().stream()
            .map(each -> new Type(each.getKey(), each.getValue()))
            .toList());
    return total;
  }

  /**
   * Prints the number of events for each topic and each event type. Refuses if they could change a
   * compacted topic.
   *
   * @param resumed the ID of the replay, if it has already started
   */
  private CompactedTopics survey(
      Replays.Rows rows, @Nullable Target target, @Nullable String resumed)
      throws SQLException, ExecutionException, InterruptedException {
    Routing names = routing();
    Map<String, Long> topics = new TreeMap<>();
    Map<String, Long> eventTypes = new TreeMap<>();
    rows.forEach(row -> {
      topics.merge(RowRecords.topicOf(row, names), 1L, Long::sum);
      eventTypes.merge(row.eventType(), 1L, Long::sum);
    });
    output.message(names.describe());
    output.table(
        "topics",
        topics.entrySet().stream().map(each -> new Topic(each.getKey(), each.getValue())).toList());
    Request.showTypes(output, eventTypes);
    CompactedTopics compacted = new CompactedTopics(outbox, names, resumed);
    for (String name : topics.keySet()) {
      SourceTopic topic = describe(name);
      if (topic != null && topic.isCompacted()) {
        compacted.add(topic, rows, target);
      }
    }
    compacted.requireNewest();
    return compacted;
  }

  /** Returns null for a topic that Kafka cannot describe, if the operator vouches for it. */
  private @Nullable SourceTopic describe(String name)
      throws ExecutionException, InterruptedException {
    SourceTopic topic =
        context.hasKafka() ? SourceTopic.find(context.kafka(), name).orElse(null) : null;
    if (topic == null && !request.isNotCompacted()) {
      throw CommandException.usage(
          "Cannot tell whether topic [%s] is compacted, where old events would replace newer ones"
              .formatted(name),
          (context.hasKafka()
                  ? "it does not exist, so create it, or name the right one with --connect or --topic-pattern"
                  : "add --bootstrap-server host:9092")
              + ". If you know that no topic is compacted, add --not-compacted instead");
    }
    return topic;
  }

  /**
   * Refuses the command if a relay on PostgreSQL cannot send some of the events.
   *
   * @param events the selection; null for the events of the interrupted replay
   */
  private void requireCarried(OutboxAdmin.@Nullable Selection events) throws SQLException {
    if (!(context.store() instanceof PostgresAdmin)) {
      return;
    }
    Outbox registered = Registry.get(context.database(), outbox.name());
    boolean carriesBytes =
        registered.acceptsBinary(context.database())
            && (!context.hasConnect()
                || context.connectorsOf(registered).stream()
                    .allMatch(each -> each.model().carriesBytes()));
    long binary =
        carriesBytes
            ? 0
            : new PostgresReplays(context.database(), registered.table()).countBinary(events);
    if (binary > 0) {
      throw CommandException.refused(
          "%d of the events have a binary payload or are tombstones, and the relay would stop at the first one"
              .formatted(binary),
          "start a connector with value.converter=%s, or select other events"
              .formatted(Connector.CONVERTER));
    }
  }
}
