package org.outboxconnect.client.consumer.internal.processing.parallel;

import static org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedDatabase.require;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.processing.Batch;
import org.outboxconnect.client.consumer.internal.processing.parallel.ReadAhead.Limit;

/**
 * One seeded run of two consumers with parallel keys. They meet crashes, rebalances, failing keys
 * and restores, and then have to finish without further faults.
 */
final class SchedulerSimulation {

  private static final int STEPS_WITH_FAULTS = 1_500;
  private static final int MAX_STEPS = 100_000;

  final Random random;
  final SimulatedLog log;
  final SimulatedDatabase database;
  final int threads;
  final Limit limit;

  /** By which factor the steps of a batch are slower than those of a task. */
  final int batchDelay;

  /** How long the scheduler waits for a running call. */
  final int patience;

  long now;

  private final SchedulerDefect defect;
  private final List<SimulatedMember> members = new ArrayList<>();
  private final Map<TopicPartition, SimulatedMember> owners = new LinkedHashMap<>();
  private final Map<TopicPartition, Batch.Commit> committed = new HashMap<>();

  SchedulerSimulation(long seed, SchedulerDefect defect) {
    this.defect = defect;
    random = new Random(new Random(seed).nextLong());
    log = new SimulatedLog(random);
    database = new SimulatedDatabase(log);
    threads = 1 + random.nextInt(5);
    batchDelay = random.nextBoolean() ? 1 : 6;
    limit = new Limit(6 + random.nextInt(60), 300 + random.nextInt(3000));
    patience = 1 + random.nextInt(100);
  }

  /** Creates a world without records, members or faults, for a {@link DelaySimulation}. */
  SchedulerSimulation(long seed, int partitions) {
    defect = SchedulerDefect.NONE;
    random = new Random(new Random(seed).nextLong());
    log = new SimulatedLog(partitions);
    database = new SimulatedDatabase(log);
    threads = 6 + random.nextInt(4);
    batchDelay = 1;
    limit = new Limit(DelaySimulation.RECORDS_IN_MEMORY, Integer.MAX_VALUE);
    patience = DelaySimulation.PATIENCE;
  }

  SimulatedMember join(List<TopicPartition> partitions) {
    SimulatedMember member = new SimulatedMember(this);
    members.add(member);
    move(partitions, member);
    return member;
  }

  void move(List<TopicPartition> partitions, SimulatedMember member) {
    for (TopicPartition partition : partitions) {
      member.assign(partition);
      owners.put(partition, member);
    }
  }

  void run() {
    members.add(new SimulatedMember(this));
    members.add(new SimulatedMember(this));
    for (; now < STEPS_WITH_FAULTS || !isFinished(); now++) {
      require(now < MAX_STEPS, "The group has not finished");
      assignFreePartitions();
      if (now < STEPS_WITH_FAULTS && random.nextInt(60) == 0) {
        injectFault();
      } else if (random.nextInt(30) == 0) {
        noticeLostPartitions(anyMember());
      } else {
        anyMember().step();
      }
    }
  }

  /** Whether every event has taken effect or is a dead letter, and every offset is committed. */
  private boolean isFinished() {
    return log.partitions.values().stream()
        .flatMap(List::stream)
        .allMatch(record ->
            database.isSettled(record) && record.offset() < committed(record.partition()).offset());
  }

  private void injectFault() {
    List<TopicPartition> partitions = List.copyOf(owners.keySet());
    TopicPartition partition = partitions.get(random.nextInt(partitions.size()));
    SimulatedMember owner = owners.get(partition);
    switch (random.nextInt(8)) {
      case 0 -> crash(anyMember());
      case 1, 2 -> {
        owner.revoke(partition, random.nextBoolean());
        owners.remove(partition);
      }
      case 3 -> owners.remove(partition); // the owner continues until it notices
      default -> database.restore(random);
    }
  }

  private void assignFreePartitions() {
    for (TopicPartition partition : log.partitions.keySet()) {
      if (!owners.containsKey(partition)) {
        SimulatedMember member = anyMember();
        noticeLostPartitions(member);
        move(List.of(partition), member);
      }
    }
  }

  private void noticeLostPartitions(SimulatedMember member) {
    for (TopicPartition partition : member.partitions()) {
      if (!member.equals(owners.get(partition))) {
        member.revoke(partition, false);
      }
    }
  }

  void crash(SimulatedMember member) {
    if (isAlive(member)) {
      members.set(members.indexOf(member), new SimulatedMember(this));
      owners.values().removeIf(member::equals);
    }
  }

  boolean isAlive(SimulatedMember member) {
    return members.contains(member);
  }

  private SimulatedMember anyMember() {
    return members.get(random.nextInt(members.size()));
  }

  Batch.Commit committed(TopicPartition partition) {
    return committed.getOrDefault(partition, new Batch.Commit(0, 0));
  }

  /** Commits an offset, unless the group has given the partition to another member. */
  void commit(SimulatedMember member, TopicPartition partition, Batch.Commit commit) {
    if (member.equals(owners.get(partition))) {
      // A restore behind the checkpoint is noticed, so only the offsets from there on must be
      // settled.
      require(
          log.between(partition, commit.checkpoint(), commit.offset()).stream()
              .allMatch(database::isSettled),
          "The offset passes an unfinished record of %s",
          partition);
      committed.put(partition, commit);
    }
  }

  boolean has(SchedulerDefect wanted) {
    return defect == wanted;
  }
}
