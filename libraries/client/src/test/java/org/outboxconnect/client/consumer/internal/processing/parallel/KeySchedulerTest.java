package org.outboxconnect.client.consumer.internal.processing.parallel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.internal.processing.parallel.Task.Mode;

class KeySchedulerTest {

  private static final TopicPartition PARTITION = new TopicPartition("events", 0);
  private static final long PATIENCE = 100;

  @Test
  void should_leave_healthy_keys_half_of_the_only_thread_when_retries_fail_slowly() {
    OpenPartitions<Long> partitions = new OpenPartitions<>(1, new ReadAhead.Limit(1000, 1000));
    KeyScheduler<Long> scheduler = new KeyScheduler<>(partitions, 1, PATIENCE);
    partitions.open(PARTITION, 0, 0, 0);
    partitions.add(PARTITION, arrivals(0, 500), 500);
    int failing = 5;
    int healthy = 0;

    long now = 0;
    while (now < 2000) {
      Task<Long> task = scheduler.next(now).orElseThrow();
      if (task.record() >= failing) {
        now += 10;
        healthy++;
        scheduler.finished(task, Task.Outcome.APPLIED);
      } else if (task.mode() == Mode.TURN) {
        scheduler.postponed(task, Long.MAX_VALUE);
      } else {
        now += 100;
        scheduler.failedForNow(task, now, 1);
      }
    }

    assertThat(healthy)
        .as("records of 10 units, in the 1,500 after the first calls")
        .isBetween(70, 90);
  }

  @Test
  void should_keep_every_poll_of_100_partitions_with_a_backlog() {
    OpenPartitions<Long> partitions = new OpenPartitions<>(16, ParallelProcessor.READ_AHEAD);
    KeyScheduler<Long> scheduler = new KeyScheduler<>(partitions, 16, PATIENCE);
    Queue<Task<Long>> running = new ArrayDeque<>();
    long[] positions = new long[100];
    int applied = 0;

    for (int poll = 0; applied < 60_000; poll++) {
      int number = poll % positions.length;
      TopicPartition partition = new TopicPartition("events", number);
      if (partitions.wantsRecords(partition, scheduler.hasFreeThread())) {
        long first = positions[number];
        positions[number] += 500;
        partitions.beginLookup(positions.length);
        if (first == 0) {
          partitions.open(partition, 0, 0, 0);
        }
        assertThat(partitions.add(partition, arrivals(first, first + 500), first + 500))
            .isEqualTo(first + 500);
      }
      for (int i = 0; i < 20; i++, applied++) {
        startAll(scheduler, running);
        scheduler.finished(running.remove(), Task.Outcome.APPLIED);
      }
      startAll(scheduler, running);
      partitions.passes().forEach(partitions::passed);
      assertThat(LongStream.of(positions).sum() - applied).isLessThanOrEqualTo(20_000);
    }
  }

  @Test
  void should_note_only_the_calls_that_can_have_caused_a_crash() {
    OpenPartitions<Long> partitions = new OpenPartitions<>(4, ParallelProcessor.READ_AHEAD);
    KeyScheduler<Long> scheduler = new KeyScheduler<>(partitions, 4, PATIENCE);
    partitions.open(PARTITION, 0, 0, 500);
    partitions.add(PARTITION, arrivals(0, 500), 500);
    List<Long> noted = new ArrayList<>();

    for (int i = 0; i < 500; i++) {
      Task<Long> task = scheduler.next(0).orElseThrow();
      if (task.isNoted()) {
        noted.add(task.record());
      }
      scheduler.finished(task, i < 2 ? Task.Outcome.DUPLICATE : Task.Outcome.APPLIED);
    }

    assertThat(noted).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
  }

  private static void startAll(KeyScheduler<Long> scheduler, Queue<Task<Long>> running) {
    for (var next = scheduler.next(0); next.isPresent(); next = scheduler.next(0)) {
      running.add(next.get());
    }
  }

  private static List<Arrival<Long>> arrivals(long first, long end) {
    return LongStream.range(first, end)
        .mapToObj(n -> new Arrival<>(n, "key" + n, 1, false, 0, n))
        .toList();
  }
}
