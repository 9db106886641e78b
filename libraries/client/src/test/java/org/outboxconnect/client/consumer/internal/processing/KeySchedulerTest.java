package org.outboxconnect.client.consumer.internal.processing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Arrival;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Mode;
import org.outboxconnect.client.consumer.internal.processing.KeyScheduler.Task;

class KeySchedulerTest {

  private static final TopicPartition PARTITION = new TopicPartition("events", 0);

  @Test
  void should_leave_healthy_keys_half_of_the_only_thread_when_retries_fail_slowly() {
    KeyScheduler<Long> scheduler = new KeyScheduler<>(1, new KeyScheduler.Limit(1000, 1000));
    scheduler.open(PARTITION, 0, 0, PartitionWindow.NO_INTERRUPTION);
    List<Arrival<Long>> records =
        LongStream.range(0, 500).mapToObj(n -> new Arrival<>(n, "key" + n, 1, false, n)).toList();
    scheduler.add(PARTITION, records, 500);
    int failing = 5;
    int healthy = 0;

    long now = 0;
    while (now < 2000) {
      Task<Long> task = scheduler.next(now).orElseThrow();
      if (task.record() >= failing) {
        now += 10;
        healthy++;
        scheduler.finished(task, KeyScheduler.Outcome.APPLIED);
      } else if (task.mode() == Mode.TURN) {
        scheduler.postponed(task, Long.MAX_VALUE, false);
      } else {
        now += 100;
        scheduler.failedForNow(task, now, 1);
      }
    }

    assertThat(healthy)
        .as("records of 10 units, in the 1,500 after the first calls")
        .isBetween(70, 90);
  }
}
