package org.outboxconnect.operations.internal.replay;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.schema.internal.admin.PostgresReplays;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays;
import org.outboxconnect.storeadmin.internal.Replays.Run;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code replay}, which publishes selected events again. It can send only events that
 * are still stored in the outbox, such as {@code RETAINED} rows.
 */
@Command(
    name = "replay",
    description = {
      "Publish retained events again.",
      "They keep their IDs and their order per aggregate, and get the header"
          + " outboxReplayId. The same command resumes an interrupted replay, and does nothing"
          + " after it has completed. On PostgreSQL it needs the outbox's owner role."
    })
public final class ReplayCommand extends Subcommand {

  private static final int DEFAULT_RATE = 1000;
  private static final String NOT_RETAINED =
      "only retained rows can be replayed. The relay deletes the row of a transient event, cleanup"
          + " deletes old rows, and rows that still wait for the relay are left to it. To read"
          + " other events again, reset the offsets of the consumer group";

  @Mixin private Selection selection = new Selection();

  @Option(
      names = "--for-consumer",
      paramLabel = "NAME",
      order = 10,
      description = "Make the inbox of this consumer apply the events once more. Others skip them.")
  private @Nullable String consumer;

  @Option(
      names = "--rate",
      paramLabel = "N",
      order = 11,
      description =
          "Events per second; 0 for no limit. Default: 1000, or the last rate of a resumed replay.")
  private @Nullable Integer rate;

  @Option(
      names = "--again",
      order = 12,
      description = "Replay even though the same command has completed before.")
  private boolean again;

  @Option(names = "--resume", order = 13, description = "Continue the unfinished replay.")
  private boolean resume;

  @Option(
      names = "--cancel",
      order = 14,
      description = "End the unfinished replay without sending its other events.")
  private boolean cancel;

  @Option(
      names = "--topic-pattern",
      paramLabel = "PATTERN",
      order = 15,
      description = "For the plan only. " + Routing.PATTERN_HELP)
  private @Nullable String topicPattern;

  @Mixin private OutboxOption outboxOption = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  /** The number of events that the replay sends to one topic. */
  record Topic(String topic, long events) {}

  /** The number of events of one aggregate type that the replay sends. */
  record Type(String aggregateType, long events) {}

  @Override
  protected ExitCode run(Context context) throws Exception {
    checkOptions();
    OutboxAdmin outbox = outboxOption.one(context.store());
    return replay(context, outbox, Routing.of(List.of(), topicPattern));
  }

  /**
   * Runs the replay on PostgreSQL, where the relay can be a CDC connector. That connector's
   * settings decide the topic names, and whether binary payloads can be published.
   *
   * <p>Before the command acts, it shows a plan that lists the topics. This method takes the names
   * of those topics from the connector's settings. It also refuses the replay if some selected
   * events are binary and the relay cannot publish them.
   */
  @Override
  protected ExitCode runOnPostgres(Context context) throws Exception {
    checkOptions();
    OutboxAdmin outbox = outboxOption.one(context.store());
    Outbox registered = Registry.get(context.database(), outbox.name());
    Routing routing =
        resume || cancel
            ? Routing.of(List.of(), null)
            : Routing.of(context, registered, topicPattern);
    return replay(context, outbox, routing);
  }

  /**
   * Refuses the command if a relay on PostgreSQL cannot send some of the events.
   *
   * @param events the selection; null for the events of the interrupted replay
   */
  private void requireCarried(Context context, OutboxAdmin.@Nullable Selection events)
      throws SQLException {
    if (!(context.store() instanceof PostgresAdmin)) {
      return;
    }
    Outbox outbox = outboxOption.one(context.database());
    boolean carriesBytes =
        outbox.acceptsBinary(context.database())
            && (!context.hasConnect()
                || context.connectorsOf(outbox).stream()
                    .allMatch(each -> each.model().carriesBytes()));
    long binary =
        carriesBytes
            ? 0
            : new PostgresReplays(context.database(), outbox.table()).countBinary(events);
    if (binary > 0) {
      throw CommandException.refused(
          "%d of the events have a binary payload or are tombstones, and the relay would stop at the first one"
              .formatted(binary),
          "start a connector with value.converter=%s, or select other events"
              .formatted(Connector.CONVERTER));
    }
  }

  private ExitCode replay(Context context, OutboxAdmin outbox, Routing routing) throws Exception {
    Replays replays = outbox.replays();
    Output output = context.output();
    Plan plan = new Plan(context);
    List.of("topics", "aggregate_types").forEach(name -> output.field(name, List.of()));
    output.field("discarded", 0);
    if (!(replays instanceof PostgresReplays) && outbox.installation().isPresent()) {
      output.warning(
          "The outbox has an older version, which may not record discarded events or replays. [Hint: run `outboxctl install`]");
    }
    Run running = replays.running().orElse(null);
    Run earlier =
        resume || cancel ? running : replays.latest(selection.label(), consumer).orElse(null);
    if (running != null) {
      output.details("replay", running);
      if (earlier == null || !earlier.id().equals(running.id())) {
        throw CommandException.refused(
            "Another replay of %s has not finished".formatted(outbox.name()),
            "run `outboxctl replay --resume`, or `outboxctl replay --cancel`");
      }
      planUnfinished(plan, replays, running);
    } else if (resume || cancel) {
      plan.note("%s has no unfinished replay.".formatted(outbox.name()));
    } else if (!again && earlier != null && earlier.state().equals("completed")) {
      output.field("replay", earlier);
      plan.note(
          "The same command replayed %d events at %s. Add --again to replay once more."
              .formatted(earlier.sent(), earlier.startedAt()));
    } else {
      OutboxAdmin.Selection events = selection.resolve(context.terminal().clock(), output::message);
      Replays.Prepared prepared = replays.prepare(events, selection.label(), consumer, again);
      requireCarried(context, events);
      if (prepared.sent() > 0 && prepared.events().isEmpty()) {
        plan.note(
            "The same command has replayed all matching events. Add --again to replay them once more.");
      } else {
        long total = show(output, routing, prepared);
        Pace pace = new Pace(rate != null ? rate : DEFAULT_RATE);
        plan.step(
            "Publish %d events of %s again, %s".formatted(total, outbox.name(), pace),
            () -> pace.send(output, replays, prepared.start().get()));
        warn(plan, consumer);
        if (prepared.sent() > 0) {
          plan.warn(
              "An unrecorded run of this command has sent %d events. If it completed, the others are newer ones."
                  .formatted(prepared.sent()));
        }
      }
    }
    change.apply(plan);
    return ExitCode.OK;
  }

  private void planUnfinished(Plan plan, Replays replays, Run run) throws SQLException {
    long left = run.events() - run.sent();
    if (cancel) {
      plan.step(
          "Cancel replay %s, leaving up to %d events unsent".formatted(run.id(), left),
          () -> plan.context().output().field("replay", replays.cancel(run)));
    } else {
      requireCarried(plan.context(), null);
      Pace pace = new Pace(rate != null ? rate : replays.rate(run).orElse(DEFAULT_RATE));
      plan.step(
          "Resume replay %s: publish its last %d events, %s".formatted(run.id(), left, pace),
          () -> pace.send(plan.context().output(), replays, run));
      warn(plan, run.forConsumer());
    }
  }

  /**
   * Prints the number of selected events for each topic, and returns their total. Refuses if no
   * event matches, or if some of the IDs given with {@code --id} match no event.
   */
  private long show(Output output, Routing routing, Replays.Prepared prepared) {
    output.field("discarded", prepared.discarded());
    if (prepared.discarded() > 0) {
      output.warning(
          "The replay omits %d discarded event(s). [Hint: to send one, select it with --id]"
              .formatted(prepared.discarded()));
    }
    long total = prepared.events().values().stream().mapToLong(Long::longValue).sum();
    if (total == 0) {
      throw CommandException.refused("No retained event matches", NOT_RETAINED);
    } else if (total + prepared.sent() < selection.distinctIds()) {
      throw CommandException.refused(
          "Only %d of the %d IDs match a retained event".formatted(total, selection.distinctIds()),
          NOT_RETAINED);
    }
    Map<String, Long> topics = new TreeMap<>();
    prepared
        .events()
        .forEach((type, events) -> topics.merge(routing.topicOf(type), events, Long::sum));
    output.message(routing.describe());
    output.table(
        "topics",
        topics.entrySet().stream().map(each -> new Topic(each.getKey(), each.getValue())).toList());
    output.field(
        "aggregate_types",
        prepared.events().entrySet().stream()
            .map(each -> new Type(each.getKey(), each.getValue()))
            .toList());
    return total;
  }

  private void checkOptions() {
    if (rate != null && rate < 0) {
      throw CommandException.usage("--rate is negative", "use 0 for no limit");
    } else if ((resume || cancel)
        && (resume == cancel || again || consumer != null || !selection.isEmpty())) {
      throw CommandException.usage(
          "--resume and --cancel refer to the unfinished replay", "give one, without a selection");
    } else if (!resume && !cancel && selection.isEmpty()) {
      throw CommandException.usage(
          "No events are selected",
          "add --id, --aggregate-type, --aggregate-id, --event-type, --since, --until or --all");
    }
    try {
      Optional.ofNullable(consumer).ifPresent(Inbox::forConsumer);
    } catch (IllegalArgumentException invalid) {
      throw CommandException.usage(
          "--for-consumer is not a valid name", "use the name in column consumer of its inbox");
    }
  }

  private static void warn(Plan plan, @Nullable String consumer) {
    if (consumer != null) {
      plan.warn(
          "Consumer [%s] will apply the events again and repeat their side effects."
              .formatted(consumer));
    }
    plan.warn(
        "A consumer that has no inbox, or has pruned these IDs, will repeat its side effects, such"
            + " as payments and emails.");
    plan.warn(
        "The events arrive after newer events of their aggregates, and replace them in a compacted"
            + " topic.");
  }
}
