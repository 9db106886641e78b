package org.outboxconnect.operations.internal.replay;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.replay.Replays.Replay;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code replay}. */
@Command(
    name = "replay",
    description = {
      "Publish retained events again.",
      "They keep their IDs and their order per aggregate, and get the header"
          + " outboxReplayId. The same command resumes an interrupted replay, and does nothing"
          + " after it has completed. On PostgreSQL it needs the outbox's owner role."
    })
public final class ReplayCommand extends Subcommand {

  private static final int MAX_BATCH = 1000;
  private static final String NOT_RETAINED =
      "only retained rows can be replayed. TRANSIENT and WAL_MESSAGE events leave no row, cleanup"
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
      description = "Events per second; 0 for no limit. Default: 1000.")
  private int rate = 1000;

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
      description = "End the unfinished replay, so that cleanup can delete its rows.")
  private boolean cancel;

  @Option(
      names = "--topic-pattern",
      paramLabel = "PATTERN",
      order = 15,
      description = "For the plan only. " + Routing.PATTERN_HELP)
  private @Nullable String topicPattern;

  @Mixin private OutboxOption outboxOption = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  /** The selected events of one topic. */
  record Topic(String topic, long events) {}

  @Override
  protected ExitCode run(Context context) throws Exception {
    checkOptions();
    if (context.hasStore()) {
      allowOnStore(
          "--id",
          "--aggregate-type",
          "--aggregate-id",
          "--event-type",
          "--since",
          "--until",
          "--all",
          "--for-consumer",
          "--rate",
          "--again",
          "--outbox");
      Plan plan =
          new StoreReplay(context, selection, consumer, rate)
              .plan(outboxOption.one(context.store()), again);
      if (!plan.isEmpty()) {
        warn(plan, consumer);
      }
      change.apply(plan);
      return ExitCode.OK;
    }
    Outbox outbox = outboxOption.one(context.database());
    if (!context.database().holds("SELECT to_regclass('outbox_replays') IS NOT NULL")) {
      throw CommandException.refused("The outbox schema is too old", "run outboxctl install");
    }
    Replays replays = new Replays(context.database(), outbox.table());
    Plan plan = new Plan(context);
    Optional<Replay> running = replays.running();
    if (running.isPresent()) {
      if (!cancel && !carriesBytes(context, outbox)) {
        refuseBinary(replays.countBinary());
      }
      planUnfinished(plan, context.output(), replays, running.get());
    } else if (resume || cancel) {
      plan.note("%s has no unfinished replay.".formatted(outbox.table()));
    } else {
      planNew(plan, context, outbox, replays);
    }
    change.apply(plan);
    return ExitCode.OK;
  }

  private void checkOptions() {
    if (rate < 0) {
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

  private void planUnfinished(Plan plan, Output output, Replays replays, Replay replay)
      throws SQLException {
    output.details("replay", replay);
    long left = replay.events() - replay.sent();
    if (cancel) {
      plan.step(
          "Cancel replay %s, leaving %d events unsent".formatted(replay.id(), left),
          () -> replays.cancel(replay));
    } else if (resume
        || replays
            .latest(selection.label(), consumer)
            .map(Replay::id)
            .equals(Optional.of(replay.id()))) {
      plan.step(
          "Resume replay %s: publish its last %d events, %s".formatted(replay.id(), left, pace()),
          () -> send(output, replays, replay));
      warn(plan, replay.forConsumer());
    } else {
      throw CommandException.refused(
          "Another replay of %s has not finished".formatted(replays.table()),
          "run outboxctl replay --resume, or outboxctl replay --cancel");
    }
  }

  private void planNew(Plan plan, Context context, Outbox outbox, Replays replays)
      throws SQLException {
    Selection.Resolved events = selection.resolve(context.terminal().clock(), replays.now());
    Replay earlier = replays.latest(selection.label(), consumer).orElse(null);
    if (!again && earlier != null && earlier.state().equals("completed")) {
      plan.note(
          "The same command replayed %d events at %s. Add --again to replay once more."
              .formatted(earlier.sent(), earlier.startedAt()));
      return;
    }
    String obstacle = replays.obstacle();
    if (obstacle != null) {
      throw CommandException.refused(
          "Cannot replay events of %s, because %s".formatted(outbox.table(), obstacle),
          "get the relay working first; see outboxctl doctor");
    }
    if (!carriesBytes(context, outbox)) {
      refuseBinary(replays.countBinary(events));
    }
    events.readings().forEach(context.output()::message);
    long total =
        showTopics(context, Routing.of(context, outbox, topicPattern), replays.count(events));
    plan.step(
        "Publish %d events of %s again, %s".formatted(total, outbox.table(), pace()),
        () -> send(context.output(), replays, replays.start(events, consumer, selection.label())));
    warn(plan, consumer);
  }

  private static boolean carriesBytes(Context context, Outbox outbox) throws SQLException {
    return outbox.acceptsBinary(context.database())
        && (!context.hasConnect()
            || context.connectorsOf(outbox).stream().allMatch(each -> each.model().carriesBytes()));
  }

  private static void refuseBinary(long events) {
    if (events > 0) {
      throw CommandException.refused(
          "%d of the events have a binary payload or are tombstones, and the relay would stop at the first one"
              .formatted(events),
          "start a connector with value.converter=%s, or select other events"
              .formatted(Connector.CONVERTER));
    }
  }

  private long showTopics(Context context, Routing routing, List<Replays.Count> counts) {
    Map<String, Long> topics = new TreeMap<>();
    counts.forEach(
        count -> topics.merge(routing.topicOf(count.aggregateType()), count.events(), Long::sum));
    long total = counts.stream().mapToLong(Replays.Count::events).sum();
    if (total == 0) {
      throw CommandException.refused("No retained event matches", NOT_RETAINED);
    } else if (total < selection.distinctIds()) {
      throw CommandException.refused(
          "Only %d of the %d IDs match a retained event".formatted(total, selection.distinctIds()),
          NOT_RETAINED);
    }
    context.output().message(routing.describe());
    context
        .output()
        .table(
            "topics",
            topics.entrySet().stream()
                .map(each -> new Topic(each.getKey(), each.getValue()))
                .toList());
    return total;
  }

  private String pace() {
    return rate == 0 ? "without a rate limit" : "at most %d per second".formatted(rate);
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

  private void send(Output output, Replays replays, Replay replay)
      throws SQLException, InterruptedException {
    int batch = rate == 0 ? MAX_BATCH : Math.max(1, Math.min(MAX_BATCH, rate / 10));
    try (Progress progress = output.progress("Replay", replay.events() - replay.sent())) {
      long taken;
      do {
        long start = System.nanoTime();
        taken = replays.step(replay, batch);
        progress.advance(taken);
        if (rate > 0) {
          TimeUnit.NANOSECONDS.sleep(
              TimeUnit.SECONDS.toNanos(taken) / rate - (System.nanoTime() - start));
        }
      } while (taken > 0);
    }
    report(output, replays.get(replay.id()));
  }

  private static void report(Output output, Replay replay) {
    output.field("replay", replay);
    if (!replay.state().equals("completed")) {
      throw CommandException.refused(
          "Replay %s was cancelled after %d events".formatted(replay.id(), replay.sent()), "");
    } else if (replay.sent() < replay.events()) {
      output.warning(
          "%d events were deleted before they could be replayed."
              .formatted(replay.events() - replay.sent()));
    }
    output.message(
        "Replay %s has handed %d events to the relay. outboxctl status shows the relay's delay."
            .formatted(replay.id(), replay.sent()));
  }
}
