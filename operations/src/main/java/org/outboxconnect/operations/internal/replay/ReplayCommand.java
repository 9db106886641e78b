package org.outboxconnect.operations.internal.replay;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.replay.Request.Mode;
import org.outboxconnect.operations.internal.server.OutboxOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code replay}, which publishes selected events again. It takes them from the rows
 * that the outbox retains, or with {@link KafkaReplay} from a topic.
 */
@Command(
    name = "replay",
    description = {
      "Publish events again, from retained rows or from Kafka.",
      "They keep their IDs and their order per aggregate, and get the header"
          + " outboxReplayId. The same command resumes an interrupted replay, and does nothing"
          + " after it has completed. On PostgreSQL, a replay of rows needs the outbox's owner role."
    })
public final class ReplayCommand extends Subcommand {

  @Mixin private Selection selection = new Selection();

  @Option(
      names = "--for-consumer",
      paramLabel = "NAME",
      order = 10,
      description = "Make the inbox of this consumer apply the events once more. Others skip them.")
  private @Nullable String consumer;

  @Option(
      names = "--follow-ups",
      paramLabel = "publish|drop",
      order = 11,
      description =
          "What becomes of the events that the consumer writes while it applies these again. A new"
              + " replay with --for-consumer needs it, or asks in a terminal.")
  private @Nullable String followUps;

  @Option(
      names = "--consumer-url",
      paramLabel = "URL",
      order = 12,
      description =
          "The database of --for-consumer, in a form of --url. The replay is refused if its inbox"
              + " does not know that consumer.")
  private @Nullable String consumerUrl;

  @Option(
      names = "--rate",
      paramLabel = "N",
      order = 13,
      description =
          "Events per second; 0 for no limit. Default: 1000, or the last rate of a resumed replay.")
  private @Nullable Integer rate;

  @Option(
      names = "--again",
      order = 14,
      description = "Replay even though the same command has completed before.")
  private boolean again;

  @Option(
      names = "--resume",
      order = 15,
      description = "Continue the unfinished replay. For one from Kafka, add --topic.")
  private boolean resume;

  @Option(
      names = "--cancel",
      order = 16,
      description = "End the unfinished replay without sending its other events.")
  private boolean cancel;

  @Option(
      names = "--topic-pattern",
      paramLabel = "PATTERN",
      order = 17,
      description = "For the plan and for --topic. " + Routing.PATTERN_HELP)
  private @Nullable String topicPattern;

  @Option(
      names = "--not-compacted",
      order = 18,
      description =
          "Confirm that no topic is compacted. A replay of rows needs it without"
              + " --bootstrap-server, or if a topic does not exist.")
  private boolean notCompacted;

  @Mixin private OutboxOption outboxOption = new OutboxOption();
  @Mixin private ChangeOptions change = new ChangeOptions();

  @Override
  protected ExitCode run(Context context) throws Exception {
    checkOptions();
    String topic = selection.topic();
    Request request =
        new Request(mode(), selection, consumer, followUps, rate, topicPattern, notCompacted);
    Plan plan = new Plan(context);
    Output output = context.output();
    List.of("topics", "aggregate_types", "event_types")
        .forEach(name -> output.field(name, List.of()));
    output.field("discarded", 0);
    if (consumer != null && consumerUrl != null) {
      new ConsumerCheck(plan, consumer).inDatabase(consumerUrl);
    } else if (consumer != null) {
      // Commands without --topic may name a consumer of another database, and give only --url.
      new ConsumerCheck(plan, consumer).besideOutbox(topic != null);
    }
    if (topic != null) {
      new TopicReplay(plan, request, topic, hasOutbox(context) ? rows(plan, request) : null)
          .addToPlan();
    } else {
      RowReplay rows = rows(plan, request);
      if (!rows.planKnown()) {
        rows.planNew(selection.resolve(context));
      }
    }
    change.apply(plan);
    return ExitCode.OK;
  }

  private Mode mode() {
    if (resume) {
      return Mode.RESUME;
    } else if (cancel) {
      return Mode.CANCEL;
    }
    return again ? Mode.AGAIN : Mode.ONCE;
  }

  private boolean hasOutbox(Context context) {
    return outboxOption.isGiven()
        || (context.hasDatabase() && !context.store().outboxes().isEmpty());
  }

  private RowReplay rows(Plan plan, Request request) {
    return new RowReplay(plan, request, outboxOption.one(plan.context().store()));
  }

  private void checkOptions() {
    if (rate != null && rate < 0) {
      throw CommandException.usage("--rate is negative", "use 0 for no limit");
    } else if ((resume || cancel)
        && (resume == cancel || again || consumer != null || !selection.isAtMostTopic())) {
      throw CommandException.usage(
          "--resume and --cancel refer to the unfinished replay",
          "give one, with no selection other than --topic");
    } else if (consumerUrl != null && consumer == null) {
      throw CommandException.usage("--consumer-url needs --for-consumer", "add it");
    } else if (followUps != null && (consumer == null || !Request.ANSWERS.contains(followUps))) {
      throw CommandException.usage(
          "--follow-ups must be publish or drop, and needs --for-consumer", "correct or remove it");
    } else if (!resume && !cancel && selection.isEmpty()) {
      throw CommandException.usage(
          "No events are selected",
          "add --topic, --id, --aggregate-type, --aggregate-id, --event-type, --since, --until or --all");
    }
    try {
      Optional.ofNullable(consumer).ifPresent(Inbox::forConsumer);
    } catch (IllegalArgumentException invalid) {
      throw CommandException.usage(
          "--for-consumer is not a valid name", "use the name in column consumer of its inbox");
    }
  }
}
