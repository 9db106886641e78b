package org.outboxconnect.operations.internal.replay;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.operations.internal.audit.Routing;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.replay.SourceTopic.Range;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.Replays.Row;
import org.outboxconnect.storeadmin.internal.Replays.Rows;
import org.outboxconnect.storeadmin.internal.Replays.Target;

/**
 * Proves that a replay of rows includes the newest event of each key that it sends to a compacted
 * topic. Such a topic keeps a key's last record, so an older event would become the key's state.
 *
 * <p>The proof needs both the outbox and the topic. A pending event has no record yet, and a
 * transient event, or one of another producer, has no row. The outbox is read first, because the
 * relay deletes a row only when Kafka has its record.
 */
final class CompactedTopics {

  private final OutboxAdmin outbox;
  private final Routing names;
  private final @Nullable String resumed;
  private final List<Keys> topics = new ArrayList<>();

  /** {@code resumed} is the ID of the replay, if it has already sent some of its events. */
  CompactedTopics(OutboxAdmin outbox, Routing names, @Nullable String resumed) {
    this.outbox = outbox;
    this.names = names;
    this.resumed = resumed;
  }

  /** Adds a compacted topic, to which some of the replay's rows go. */
  void add(SourceTopic topic, Rows rows, @Nullable Target target) {
    if (target != null) {
      throw CommandException.refused(
          "Topic [%s] is compacted, so the copies for [%s] would replace their originals, and every other consumer would skip them"
              .formatted(topic.name(), target.consumer()),
          "rebuild the consumer's data instead; see docs/operations/replay.md#rebuilding-a-consumers-data");
    }
    Keys keys = new Keys(topic);
    rows.forEach(keys::select);
    topics.add(keys);
  }

  /** Refuses unless each key's newest event is included. */
  void requireNewest() throws ExecutionException, InterruptedException {
    require(
        "Topic [%s] is compacted, and the replay may lack the newest event of %d key(s), such as [%s], whose old state would return",
        "cancel an unfinished replay, and include those events, or leave those keys out. If such an event has no retained row, see docs/operations/replay.md#compacted-topics");
  }

  /** Runs the replay between two more checks, because services may be writing meanwhile. */
  void guard(Plan.Action replay) throws Exception {
    requireNewest();
    replay.run();
    require(
        "In the compacted topic [%s], %d key(s), such as [%s], got a new event during the replay, which an old one may have replaced",
        "pause their writers, and replay them again with the new events, or write their current state as new events");
  }

  private void require(String problem, String hint)
      throws ExecutionException, InterruptedException {
    for (Keys keys : topics) {
      Set<String> doubtful = keys.findDoubtful();
      if (!doubtful.isEmpty()) {
        throw CommandException.refused(
            problem.formatted(keys.topic.name(), doubtful.size(), doubtful.iterator().next()),
            hint);
      }
    }
  }

  /** What is known about the selected keys of one topic. A key is named by its aggregate ID. */
  private final class Keys {
    private record Newest(String aggregateType, long position) {}

    private record Place(String key, int partition) {}

    private final SourceTopic topic;
    private final Map<String, Newest> selected = new HashMap<>();
    private final Map<String, String> byEventId = new HashMap<>();

    /** The keys by their text in Kafka, which a converter or an SMT can have changed. */
    private final Map<String, String> byRecordKey = new HashMap<>();

    private final Set<String> found = new HashSet<>();
    private final Set<Place> superseded = new HashSet<>();

    /** The offsets of the last check; empty before the first. */
    private Map<Integer, Range> checked = Map.of();

    private long records;

    Keys(SourceTopic topic) {
      this.topic = topic;
    }

    void select(Row row) {
      if (RowRecords.topicOf(row, names).equals(topic.name())) {
        byEventId.put(RowRecords.eventIdOf(row), row.aggregateId());
        byRecordKey.put(
            Envelope.aggregateIdOf(row.aggregateId().getBytes(UTF_8)), row.aggregateId());
        selected.merge(
            row.aggregateId(),
            new Newest(row.aggregateType(), row.position()),
            (one, other) -> one.position() > other.position() ? one : other);
      }
    }

    /** Lists the keys that may have a newer event. A later call reads only the new records. */
    Set<String> findDoubtful() throws ExecutionException, InterruptedException {
      Set<String> doubtful = new TreeSet<>();
      outbox
          .rowsOf(selected.keySet())
          .forEach(row -> {
            if (mayBeNewer(row)) {
              doubtful.add(row.aggregateId());
            }
          });
      Map<Integer, Range> ranges = topic.since(null);
      checked.forEach((partition, old) ->
          ranges.computeIfPresent(partition, (_, now) -> new Range(old.to(), now.to())));
      topic.read(ranges, _ -> {}, this::visit);
      superseded.forEach(place -> doubtful.add(place.key()));
      // If Kafka has removed records, a key without one may have ended with a tombstone.
      if (checked.isEmpty() && records < ranges.values().stream().mapToLong(Range::to).sum()) {
        selected.keySet().stream().filter(key -> !found.contains(key)).forEach(doubtful::add);
      }
      checked = ranges;
      return doubtful;
    }

    /** Positions do not order the events of two aggregate types. */
    private boolean mayBeNewer(Row row) {
      Newest newest = selected.get(row.aggregateId());
      return newest != null
          && (row.position() > newest.position()
              || !row.aggregateType().equals(newest.aggregateType()))
          && RowRecords.topicOf(row, names).equals(topic.name());
    }

    private void visit(ConsumerRecord<byte[], byte[]> record) {
      records++;
      if (record.key() == null) {
        return;
      }
      String text = Envelope.aggregateIdOf(record.key());
      String id = Copies.header(record, HeaderNames.EVENT_ID);
      String included = id == null ? null : byEventId.get(id.toLowerCase(Locale.ROOT));
      if (included != null) {
        byRecordKey.put(text, included);
      }
      String key = byRecordKey.get(text);
      if (key == null) {
        return;
      }
      found.add(key);
      if (included == null && !isOwnCopy(record)) {
        superseded.add(new Place(key, record.partition()));
      } else if (included != null && checked.isEmpty()) {
        // In a later check, this record is a copy, and does not make up for a new event before it.
        superseded.remove(new Place(key, record.partition()));
      }
    }

    private boolean isOwnCopy(ConsumerRecord<byte[], byte[]> record) {
      return resumed != null && resumed.equals(Copies.header(record, HeaderNames.REPLAY_ID));
    }
  }
}
