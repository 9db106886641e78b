package org.outboxconnect.operations.internal.replay;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.replay.Request.Mode;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;

/**
 * Chooses the source of {@code replay --topic}, which is either the retained rows or Kafka. An
 * earlier run of the command keeps its source, so that a consumer does not apply the events once
 * from each.
 *
 * @param rows null if no database with an outbox is given
 */
record TopicReplay(Plan plan, Request request, String name, @Nullable RowReplay rows) {

  void addToPlan() throws SQLException, ExecutionException, InterruptedException {
    if (rows != null && rows.isStarted() && rows.planKnown()) {
      return;
    }
    if (request.mode() == Mode.CANCEL) {
      plan.note(
          "A replay from Kafka needs no --cancel. Stop its command, and give --again to the next replay of the topic.");
    } else if (request.mode() == Mode.RESUME) {
      fromKafka(SourceTopic.find(plan.context().kafka(), name).orElse(null)).planResume();
    } else {
      planSelection();
    }
  }

  private void planSelection() throws SQLException, ExecutionException, InterruptedException {
    Context context = plan.context();
    OutboxAdmin.Selection events = request.selection().resolve(context);
    Map<String, Long> types = rows == null ? Map.of() : rows.countTypes(name, events);
    // One replay of rows can select only one aggregate type.
    String type = types.size() == 1 ? types.keySet().iterator().next() : null;
    if (!context.hasKafka()) {
      if (type == null) {
        throw CommandException.usage(
            "The events of topic [%s] must come from Kafka, because %s"
                .formatted(name, whyNoRows(types)),
            "add --bootstrap-server host:9092");
      }
      planRows(events, type, "--bootstrap-server is not given");
      return;
    }
    SourceTopic topic = SourceTopic.find(context.kafka(), name).orElse(null);
    if (type != null && (topic == null || topic.isCompacted())) {
      planRows(events, type, topic == null ? "the topic does not exist" : "the topic is compacted");
      return;
    }
    KafkaReplay kafka = fromKafka(topic);
    KafkaReplay.Draft draft = kafka.draft(events);
    if (kafka.planRepetition(draft)) {
      return;
    }
    String reason = whyNoRows(types);
    if (type != null) {
      long count = requireNonNull(types.get(type));
      reason =
          "%d retained rows and %d of the topic's records match"
              .formatted(count, draft.job().records());
      if (prefersRows(type, count, draft)) {
        planRows(events, type, reason);
        return;
      }
      reason +=
          ". To replay the rows instead, replace --topic with --aggregate-type " + shellWord(type);
    }
    context.output().message("The source is Kafka, because %s.".formatted(reason));
    kafka.planNew(draft);
  }

  /**
   * Whether the rows stand for all of the topic's events. Fewer rows than records do not. More rows
   * than records can include events that name another topic, unless all rows have this topic in
   * their type, or Kafka's retention explains the difference.
   */
  private static boolean prefersRows(String type, long rows, KafkaReplay.Draft draft) {
    if (rows <= draft.job().records()) {
      return rows == draft.job().records();
    }
    return type.startsWith(Envelope.TYPE_PREFIX) || !draft.shortenedPartitions().isEmpty();
  }

  private String whyNoRows(Map<String, Long> types) {
    if (rows == null) {
      return "no database with a full installation of the outbox is given";
    }
    return types.isEmpty()
        ? "no retained row of the topic's aggregate type matches"
        : "the retained rows have several aggregate types, " + types.keySet();
  }

  private void planRows(OutboxAdmin.Selection events, String type, String reason)
      throws SQLException, ExecutionException, InterruptedException {
    plan.context()
        .output()
        .message(
            "The source is the retained rows of aggregate type [%s], because %s."
                .formatted(type, reason));
    if (!requireNonNull(rows).planKnown()) {
      rows.planNew(
          new OutboxAdmin.Selection(
              events.ids(),
              type,
              events.aggregateId(),
              events.eventType(),
              events.since(),
              events.until()));
      plan.warn(
          "Events without a retained row are omitted. [Hint: to replay the topic's records instead, give --bootstrap-server and no database]");
    }
  }

  private KafkaReplay fromKafka(@Nullable SourceTopic topic) {
    if (topic == null) {
      throw CommandException.refused(
          "Topic [%s] does not exist".formatted(name), "check --topic and --bootstrap-server");
    } else if (topic.isCompacted()) {
      throw CommandException.refused(
          "Topic [%s] is compacted, so a copy of an old record would replace the newer records of its key"
              .formatted(name),
          "rebuild the consumer's data instead; see docs/operations/replay.md#rebuilding-a-consumers-data");
    }
    return new KafkaReplay(plan, request, topic);
  }
}
