package org.outboxconnect.operations.internal.replay;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Line;
import org.outboxconnect.operations.internal.replay.SourceTopic.Range;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays.Run;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/**
 * Everything that a replay from Kafka fixes at its start, and needs in order to resume. The
 * replay's own {@link Copies} carry it, so it is stored nowhere else.
 *
 * @param id the value of the header {@code outboxReplayId}
 * @param command a hash of the {@link Selection#label} and the consumer
 * @param target its answer about follow-up events is not encoded, because each copy has it in a
 *     header
 * @param selection has absolute times
 * @param records the number of selected records
 * @param ranges by partition, the offsets from the first selected record to the last
 */
record Job(
    String id,
    String topicId,
    String command,
    @Nullable Target target,
    OutboxAdmin.Selection selection,
    Instant startedAt,
    int rate,
    long records,
    Map<Integer, Range> ranges) {

  static Job decode(String id, @Nullable String followUps, Line line) {
    return new Job(
        id,
        line.text(),
        line.text(),
        line.optional().map(consumer -> new Target(consumer, followUps)).orElse(null),
        new OutboxAdmin.Selection(
            line.optional().map(ids -> List.of(ids.split(",", -1))).orElse(null),
            null,
            line.optional().orElse(null),
            line.optional().orElse(null),
            line.optional().map(Instant::parse).orElse(null),
            line.optional().map(Instant::parse).orElse(null)),
        line.time(),
        Math.toIntExact(line.number()),
        line.number(),
        decodeRanges(line));
  }

  private static Map<Integer, Range> decodeRanges(Line line) {
    Map<Integer, Range> ranges = new TreeMap<>();
    while (line.hasMore()) {
      ranges.put(Math.toIntExact(line.number()), new Range(line.number(), line.number()));
    }
    return ranges;
  }

  String encode() {
    String ids = selection.ids() == null ? null : String.join(",", selection.ids());
    StringBuilder text =
        new StringBuilder(Line.of(topicId, command, consumer(), ids, selection.aggregateId()))
            .append(' ')
            .append(Line.of(selection.eventType(), selection.since(), selection.until()))
            .append(' ')
            .append(Line.of(startedAt, rate, records));
    ranges.forEach((partition, range) ->
        text.append(' ').append(Line.of(partition, range.from(), range.to())));
    return text.toString();
  }

  Job withRecords(long count, Map<Integer, Range> offsets) {
    return new Job(id, topicId, command, target, selection, startedAt, rate, count, offsets);
  }

  Job withTarget(@Nullable Target other) {
    return new Job(id, topicId, command, other, selection, startedAt, rate, records, ranges);
  }

  @Nullable String consumer() {
    return target == null ? null : target.consumer();
  }

  Job withRate(int limit) {
    return new Job(id, topicId, command, target, selection, startedAt, limit, records, ranges);
  }

  /** Describes the replay in the form that the output also has for a replay of rows. */
  Run toRun(String state, long sent) {
    return new Run(
        id,
        state,
        null,
        consumer(),
        records,
        sent,
        startedAt,
        target == null ? null : target.followUps());
  }
}
