package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;

/** The records of a simulation's topic, and how the handler treats them. */
final class SimulatedLog {

  enum Handling {
    SUCCEEDS,
    FILTERED,
    /** It fails until a given time. */
    FAILS_AT_FIRST,
    ALWAYS_FAILS,
    ENDS_THE_PROCESS,
    /** It waits for a service that stays down, which uses no attempts. */
    WAITS,
    HANGS,
    /** It fails ahead, and succeeds in its turn. */
    FAILS_AHEAD,
    /** It fails ahead, and hangs in its turn. */
    HANGS_IN_ITS_TURN
  }

  record Event(int id, String key, int bytes, Handling handling, long failsUntil) {}

  /** A relay can send an event again, so several records can have the same one. */
  record Logged(TopicPartition partition, long offset, Event event) {}

  final Map<TopicPartition, List<Logged>> partitions = new LinkedHashMap<>();

  SimulatedLog(Random random) {
    int keys = 1 + random.nextInt(6);
    int id = 0;
    for (int number = random.nextInt(3); number >= 0; number--) {
      TopicPartition partition = new TopicPartition("events", number);
      List<Logged> records = new ArrayList<>();
      long offset = 0;
      for (int left = 10 + random.nextInt(30); left > 0; left--) {
        Event event =
            !records.isEmpty() && random.nextInt(6) == 0
                ? records.get(Math.max(0, records.size() - 1 - random.nextInt(5))).event
                : newEvent(
                    random,
                    id++,
                    random.nextInt(8) == 0 ? null : number + "-" + random.nextInt(keys));
        records.add(new Logged(partition, offset, event));
        offset += random.nextInt(10) == 0 ? 2 : 1; // a transaction marker leaves a gap
      }
      partitions.put(partition, records);
    }
  }

  /** Creates a topic without records. */
  SimulatedLog(int partitionCount) {
    for (int number = 0; number < partitionCount; number++) {
      partitions.put(new TopicPartition("events", number), new ArrayList<>());
    }
  }

  Logged append(TopicPartition partition, String key, Handling handling) {
    int id = partitions.values().stream().mapToInt(List::size).sum();
    List<Logged> records = partitions.get(partition);
    Event event = new Event(id, partition.partition() + "-" + key, 1, handling, 0);
    Logged record = new Logged(partition, records.size(), event);
    records.add(record);
    return record;
  }

  private static Event newEvent(Random random, int id, String key) {
    int lot = random.nextInt(100);
    Handling handling = Handling.SUCCEEDS;
    if (lot < 1) {
      handling = Handling.ENDS_THE_PROCESS;
    } else if (lot < 3) {
      handling = Handling.ALWAYS_FAILS;
    } else if (lot < 13) {
      handling = Handling.FAILS_AT_FIRST;
    } else if (lot < 20) {
      handling = Handling.FILTERED;
    }
    return new Event(id, key, 1 + random.nextInt(100), handling, random.nextInt(1000));
  }

  List<Logged> between(TopicPartition partition, long first, long end) {
    return partitions.get(partition).stream()
        .filter(record -> record.offset >= first && record.offset < end)
        .toList();
  }

  /** The events that precede this one in its key, not counting repeats. */
  List<Logged> earlierOfKey(Logged record) {
    return partitions.get(record.partition).stream()
        .takeWhile(other -> !other.event.equals(record.event))
        .filter(other -> Objects.equals(other.event.key, record.event.key))
        .toList();
  }
}
