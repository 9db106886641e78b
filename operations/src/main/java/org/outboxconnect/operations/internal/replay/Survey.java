package org.outboxconnect.operations.internal.replay;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.replay.SourceTopic.Range;
import org.outboxconnect.operations.internal.server.Kafka;

/** Counts and measures the records that a replay from Kafka would send, and those that it skips. */
final class Survey implements Kafka.Visitor {

  private final SourceTopic topic;
  private final RecordFilter filter;
  private final int addedBytes;
  private final Set<UUID> missingIds;
  private final Map<Integer, Range> ranges = new TreeMap<>();
  private final Map<String, Long> eventTypes = new TreeMap<>();
  private long selected;
  private long replayed;
  private long withoutId;
  private int largestBytes;
  private int requiredLimit;
  private String requiredBy = "";

  Survey(SourceTopic topic, Job job) {
    this.topic = topic;
    this.filter = new RecordFilter(job.selection());
    this.addedBytes = Copies.addedBytes(topic.name(), job);
    this.missingIds = new HashSet<>(filter.ids());
  }

  @Override
  public void visit(ConsumerRecord<byte[], byte[]> record) {
    switch (filter.judge(record)) {
      case SELECTED -> add(record);
      case REPLAYED -> replayed++;
      case WITHOUT_ID -> withoutId++;
      case UNSELECTED -> {}
    }
  }

  private void add(ConsumerRecord<byte[], byte[]> record) {
    selected++;
    eventTypes.merge(RecordFilter.eventTypeOf(record), 1L, Long::sum);
    missingIds.remove(RecordIds.eventId(record.headers()));
    ranges.merge(
        record.partition(),
        new Range(record.offset(), record.offset() + 1),
        (first, last) -> new Range(first.from(), last.to()));
    int bytes = Copies.bytes(record) + addedBytes;
    largestBytes = Math.max(largestBytes, bytes);
    // The topic's limit applies after compression, so a larger record can still fit.
    if (bytes > topic.maxBytes()
        && record.value() != null
        && !topic.compression().equals("uncompressed")) {
      bytes -= Copies.savedByGzip(record.value());
    }
    if (bytes > Math.max(requiredLimit, topic.maxBytes())) {
      requiredLimit = bytes;
      requiredBy = "partition %d, offset %d".formatted(record.partition(), record.offset());
    }
  }

  /** Refuses the replay if the topic might not accept one of the copies. */
  void requireFit() {
    if (requiredLimit > topic.maxBytes()) {
      throw CommandException.refused(
          "With the replay's headers, the record at %s can exceed the %d bytes that topic [%s] accepts"
              .formatted(requiredBy, topic.maxBytes(), topic.name()),
          "raise the topic's max.message.bytes to %d, or select other events"
              .formatted(requiredLimit));
    }
  }

  /** By partition, the offsets from the first selected record to the last. */
  Map<Integer, Range> ranges() {
    return ranges;
  }

  /** The IDs that the selection names, and that no selected record has. */
  Set<UUID> missingIds() {
    return missingIds;
  }

  /** The number of selected records of each event type. */
  Map<String, Long> eventTypes() {
    return eventTypes;
  }

  long selected() {
    return selected;
  }

  long replayed() {
    return replayed;
  }

  long withoutId() {
    return withoutId;
  }

  /** An upper bound of the size of the largest copy, without compression. */
  int largestBytes() {
    return largestBytes;
  }
}
