package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.errors.RetriableException;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.Line;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.replay.History.Earlier;
import org.outboxconnect.operations.internal.replay.SourceTopic.Range;
import org.outboxconnect.operations.internal.server.Kafka;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays.Run;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/**
 * Plans a replay from Kafka, which appends copies of a topic's records to that topic. It derives
 * the state of earlier replays from their copies, and therefore needs no database.
 */
final class KafkaReplay {

  /**
   * How far back a command looks for earlier replays, if its own period is shorter. A copy follows
   * its original, so an older replay cannot have sent any record of that period.
   */
  private static final Duration MIN_SEARCH = Duration.ofDays(1);

  /**
   * A new replay, with what the topic holds for it.
   *
   * @param shortenedPartitions the partitions from which Kafka may have deleted selected records
   */
  record Draft(
      Job job,
      Survey survey,
      History history,
      Map<Integer, Range> searched,
      List<Integer> shortenedPartitions) {}

  private final Plan plan;
  private final Output output;
  private final SourceTopic topic;
  private final Request request;

  KafkaReplay(Plan plan, Request request, SourceTopic topic) {
    this.plan = plan;
    this.output = plan.context().output();
    this.topic = topic;
    this.request = request;
  }

  /**
   * Reads the topic up to its current end, to count the selected records and find other replays.
   */
  Draft draft(OutboxAdmin.Selection selection) throws ExecutionException, InterruptedException {
    Instant now = plan.context().terminal().clock().instant();
    Instant from = selection.since();
    if (from != null && from.isAfter(now.minus(MIN_SEARCH))) {
      from = now.minus(MIN_SEARCH);
    }
    Map<Integer, Range> ranges = topic.since(from);
    String consumer = request.consumer();
    String command = Line.of(request.selection().label(), consumer);
    Job job =
        new Job(
            UUID.randomUUID().toString(),
            topic.id(),
            UUID.nameUUIDFromBytes(command.getBytes(UTF_8)).toString(),
            // The operator is asked later. Until then, measure the copies with the longer answer.
            consumer == null ? null : new Target(consumer, Request.PUBLISH),
            selection,
            now,
            request.rateOr(Pace.DEFAULT_RATE),
            Long.MAX_VALUE,
            ranges);
    Survey survey = new Survey(topic, job);
    History history = new History(topic.id());
    read(ranges, survey, history);
    return new Draft(
        job.withRecords(survey.selected(), survey.ranges()),
        survey,
        from != null && history.reachesBefore(from) ? wholeHistory() : history,
        ranges,
        topic.shortenedSince(selection.since()));
  }

  private History wholeHistory() throws ExecutionException, InterruptedException {
    History history = new History(topic.id());
    read(topic.since(null), history);
    return history;
  }

  private void read(Map<Integer, Range> ranges, Kafka.Visitor... visitors) {
    long total = ranges.values().stream().mapToLong(Range::length).sum();
    try (Progress progress = output.progress("Records", total)) {
      topic.read(
          ranges,
          progress::advance,
          record -> {
            for (Kafka.Visitor visitor : visitors) {
              visitor.visit(record);
            }
          });
    }
  }

  /** Plans the rest of the topic's latest replay, if it is unfinished. */
  void planResume() throws ExecutionException, InterruptedException {
    Earlier latest = wholeHistory().latest(_ -> true).orElse(null);
    if (latest == null || latest.unsent().isEmpty()) {
      plan.note("Topic [%s] has no unfinished replay.".formatted(topic.name()));
    } else {
      planRest(latest);
    }
  }

  /**
   * Plans the rest of an earlier run of the same command, which is nothing if it has completed.
   * Returns false if the command is to start a new replay.
   */
  boolean planRepetition(Draft draft) throws ExecutionException, InterruptedException {
    Earlier same =
        draft.history().latest(job -> job.command().equals(draft.job().command())).orElse(null);
    if (same == null) {
      return false;
    }
    Run run = same.job().toRun("completed", same.sent());
    if (request.isAgain() && (request.contradicts(run) || !canResume(same))) {
      return false;
    }
    request.requireAnswerOf(run, "add --again");
    if (same.unsent().isEmpty()) {
      output.field("source", "kafka");
      output.field("replay", run);
      plan.note(
          "The same command replayed %d records from Kafka at %s. Add --again to replay once more."
              .formatted(same.sent(), same.job().startedAt()));
    } else {
      planRest(same);
    }
    return true;
  }

  private boolean canResume(Earlier earlier) throws ExecutionException, InterruptedException {
    return earlier.canResume(topic.offsets(OffsetSpec.earliest()));
  }

  private void planRest(Earlier earlier) throws ExecutionException, InterruptedException {
    Job job = earlier.job().withRate(request.rateOr(earlier.job().rate()));
    output.field("source", "kafka");
    output.details("replay", job.toRun("running", earlier.sent()));
    Survey rest = new Survey(topic, job);
    if (canResume(earlier)) {
      read(earlier.unsent(), rest);
    }
    if (rest.selected() == 0) {
      throw expired(job, earlier.sent());
    }
    rest.requireFit();
    Request.showTypes(output, rest.eventTypes());
    if (job.selection().since() != null) {
      plan.note("The replay keeps its start, %s.".formatted(job.selection().since()));
    }
    plan.step(
        "Resume replay %s: publish its last %d records from Kafka, %s"
            .formatted(job.id(), rest.selected(), new Pace(job.rate())),
        () -> {
          requireSameTopic();
          send(job, earlier.sent(), rest);
        });
    Request.warn(plan, job.target());
  }

  /** Plans a new replay. With {@code --again}, it replaces an unfinished one of another command. */
  void planNew(Draft draft) throws ExecutionException, InterruptedException {
    Survey survey = draft.survey();
    Earlier latest = draft.history().latest(_ -> true).orElse(null);
    if (latest != null && !request.isAgain() && canResume(latest)) {
      output.details("replay", latest.job().toRun("running", latest.sent()));
      throw CommandException.refused(
          "Another replay of topic [%s] has not finished".formatted(topic.name()),
          "run %s, or add --again to give it up"
              .formatted(outboxctl("replay --topic " + topic.name() + " --resume")));
    }
    output.field("source", "kafka");
    reportOmissions(draft);
    requireMatches(survey);
    survey.requireFit();
    output.table("topics", List.of(new RowReplay.Topic(topic.name(), survey.selected())));
    Request.showTypes(output, survey.eventTypes());
    Job job = draft.job().withTarget(request.target(plan.context().terminal()));
    plan.step(
        "Publish %d records of topic [%s] again, %s"
            .formatted(job.records(), topic.name(), new Pace(job.rate())),
        () -> {
          requireSameTopic();
          requireNoNewReplay(draft.searched());
          send(job, 0, survey);
        });
    Request.warn(plan, job.target());
    if (job.consumer() != null) {
      draft
          .history()
          .latest(other -> Objects.equals(other.consumer(), job.consumer()))
          .ifPresent(other ->
              plan.warn(
                  "At %s, replay %s sent %d records for this consumer. It will apply those that are selected now yet again."
                      .formatted(other.job().startedAt(), other.job().id(), other.sent())));
    }
  }

  private void reportOmissions(Draft draft) {
    Survey survey = draft.survey();
    output.field("skipped_replays", survey.replayed());
    output.field("skipped_without_id", survey.withoutId());
    if (survey.replayed() > 0) {
      output.message(
          "The replay skips %d records of earlier replays.".formatted(survey.replayed()));
    }
    if (survey.withoutId() > 0) {
      output.warning(
          "The replay omits %d records without a UUID in the header eventId, because every consumer would apply their copies."
              .formatted(survey.withoutId()));
    }
    if (!draft.shortenedPartitions().isEmpty()) {
      output.warning(
          "Kafka has deleted the oldest records of partitions %s. They may belong to the selection, and cannot be replayed from Kafka."
              .formatted(draft.shortenedPartitions()));
    }
  }

  private void requireMatches(Survey survey) {
    String hint = "check the selection, and the topic's retention";
    if (survey.selected() == 0) {
      throw CommandException.refused(
          "No record of topic [%s] matches".formatted(topic.name()), hint);
    } else if (!survey.missingIds().isEmpty()) {
      throw CommandException.refused(
          "%d of the IDs match no record of topic [%s], such as %s"
              .formatted(
                  survey.missingIds().size(), topic.name(), survey.missingIds().iterator().next()),
          hint);
    }
  }

  /** Refuses if another command has started a replay while this one waited for its confirmation. */
  private void requireNoNewReplay(Map<Integer, Range> searched)
      throws ExecutionException, InterruptedException {
    Map<Integer, Long> ends = topic.offsets(OffsetSpec.latest());
    Map<Integer, Range> added = new TreeMap<>();
    searched.forEach((partition, range) ->
        added.put(partition, new Range(range.to(), requireNonNull(ends.get(partition)))));
    History history = new History(topic.id());
    topic.read(added, _ -> {}, history);
    if (history.latest(_ -> true).isPresent()) {
      throw CommandException.refused(
          "Another replay of topic [%s] has started meanwhile".formatted(topic.name()),
          "repeat the command when that replay has ended");
    }
  }

  private void send(Job job, long sentBefore, Survey records) {
    output.message("If replay %s is interrupted, repeat this command.".formatted(job.id()));
    long sent = sentBefore;
    try (Progress progress = output.progress("Replay", records.selected())) {
      sent += new Copier(topic, job, records.largestBytes(), progress).copy(records.ranges());
    } catch (ExecutionException failure) {
      Throwable cause = Causes.root(failure);
      String problem = "Replay %s has stopped: %s".formatted(job.id(), cause.getMessage());
      throw cause instanceof RetriableException
          ? CommandException.unreachable(problem, "check the brokers, and repeat the command")
          : CommandException.refused(
              problem,
              "check the topic's settings, and that the principal may read and write it. Then repeat the command");
    }
    output.field("replay", job.toRun("completed", sent));
    if (sent < job.records()) {
      throw expired(job, sent);
    }
    output.message(
        "Replay %s has published %d records to topic [%s]."
            .formatted(job.id(), sent, topic.name()));
  }

  /** Refuses if the topic has been deleted since the plan, because a producer could recreate it. */
  private void requireSameTopic() throws ExecutionException, InterruptedException {
    if (SourceTopic.find(topic.kafka(), topic.name())
        .filter(now -> now.id().equals(topic.id()))
        .isEmpty()) {
      throw CommandException.refused(
          "Topic [%s] has been deleted meanwhile".formatted(topic.name()), "");
    }
  }

  private static CommandException expired(Job job, long sent) {
    return CommandException.refused(
        "Kafka has %d copies from replay %s, but has deleted the other %d records"
            .formatted(sent, job.id(), job.records() - sent),
        "raise the topic's retention during a replay of old records. To start a new replay, add --again");
  }
}
