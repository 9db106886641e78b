package org.outboxconnect.client.consumer.internal.processing.parallel;

import static org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedDatabase.require;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedLog.Handling;
import org.outboxconnect.client.consumer.internal.processing.parallel.SimulatedLog.Logged;

/**
 * Checks that a fault delays only what it affects. A service writes steadily, each call takes the
 * same time, and two consumers meet one {@link Disruption}. Each event of a healthy key must take
 * effect within a limit. Time is measured in rounds.
 */
final class DelaySimulation {

  /** The rounds that a call of the handler takes. */
  static final int CALL = 10;

  /** The rounds for which the scheduler waits for a running call. */
  static final int PATIENCE = 100;

  /** The limit of memory. A run writes fewer records, but more than one partition's share. */
  static final int RECORDS_IN_MEMORY = 400;

  private static final int PARTITIONS = 8;
  private static final int MAX_DELAY = 6 * CALL;
  private static final int ROUNDS = 500;
  private static final int ROUNDS_PER_EVENT = 5;

  enum Disruption {
    A_CALL_HANGS,
    A_RETRY_HANGS,
    A_KEY_WAITS_BESIDE_IDLE_PARTITIONS,
    A_PEER_WITH_A_BACKLOG_CRASHES,
    A_PEER_WITH_A_FAILED_RECORD_STOPS_WHILE_A_CALL_HANGS,
    THE_GROUP_KEEPS_REBALANCING_WHILE_A_CALL_HANGS,
    A_PEER_CRASHES_WHILE_A_CALL_HANGS,
    A_PEER_CRASHES_TWICE_WHILE_A_CALL_HANGS,
    A_PEER_WHOSE_CALL_HANGS_CRASHES_TWICE
  }

  private final SchedulerSimulation world;
  private final Disruption disruption;
  private final List<TopicPartition> own;
  private final List<TopicPartition> ofPeer;
  private final SimulatedMember survivor;
  private SimulatedMember peer;

  /** The round by which each unfinished event must have taken effect. */
  private final Map<Logged, Long> deadlines = new LinkedHashMap<>();

  private int maxDelay = MAX_DELAY;

  DelaySimulation(long seed, Disruption disruption) {
    this.disruption = disruption;
    world = new SchedulerSimulation(seed, PARTITIONS);
    List<TopicPartition> partitions = List.copyOf(world.log.partitions.keySet());
    own = partitions.subList(0, PARTITIONS - 2);
    ofPeer = partitions.subList(PARTITIONS - 2, PARTITIONS);
    survivor = world.join(own);
    peer = world.join(ofPeer);
  }

  void run() {
    rounds(CALL + world.random.nextInt(3 * CALL));
    disrupt();
    rounds(ROUNDS);
  }

  private void disrupt() {
    switch (disruption) {
      case A_CALL_HANGS -> hang(own.get(0), Handling.HANGS);
      case A_RETRY_HANGS -> {
        hang(own.get(0), Handling.HANGS_IN_ITS_TURN);
        Logged failing = world.log.append(own.get(1), "failing", Handling.FAILS_AHEAD);
        deadlines.put(failing, world.now + PATIENCE + MAX_DELAY);
      }
      case A_KEY_WAITS_BESIDE_IDLE_PARTITIONS ->
          world.log.append(own.get(0), "waiting", Handling.WAITS);
      case A_PEER_WITH_A_BACKLOG_CRASHES -> {
        fillBacklog();
        crashPeer(survivor);
      }
      case A_PEER_WITH_A_FAILED_RECORD_STOPS_WHILE_A_CALL_HANGS -> {
        hang(own.get(0), Handling.HANGS);
        Logged failing = world.log.append(ofPeer.get(0), "failing", Handling.ALWAYS_FAILS);
        while (!world.database.hasAttempts(failing)) {
          rounds(1);
        }
        ofPeer.forEach(partition -> peer.revoke(partition, true));
        world.move(ofPeer, survivor);
      }
      case THE_GROUP_KEEPS_REBALANCING_WHILE_A_CALL_HANGS -> {
        hang(own.get(0), Handling.HANGS);
        for (int rebalance = 0; rebalance < world.threads; rebalance++) {
          own.forEach(partition -> survivor.revoke(partition, true));
          world.move(own, survivor);
          rounds(CALL);
        }
      }
      case A_PEER_CRASHES_WHILE_A_CALL_HANGS -> {
        hang(own.get(0), Handling.HANGS);
        fillBacklog();
        crashPeer(survivor);
      }
      case A_PEER_CRASHES_TWICE_WHILE_A_CALL_HANGS -> {
        hang(own.get(0), Handling.HANGS);
        crashPeerTwice();
      }
      case A_PEER_WHOSE_CALL_HANGS_CRASHES_TWICE -> {
        hang(ofPeer.get(0), Handling.HANGS);
        crashPeerTwice();
      }
    }
  }

  private void hang(TopicPartition partition, Handling handling) {
    Logged record = world.log.append(partition, "hanging", handling);
    deadlines.put(record, world.now + MAX_DELAY);
    while (!survivor.hangsOn(record) && !peer.hangsOn(record)) {
      rounds(1);
    }
    deadlines.remove(record);
    world.log.append(partition, "hanging", Handling.SUCCEEDS); // it must not pass the call
  }

  /** Lets the peer read far more records than it can run. They only have to finish in the end. */
  private void fillBacklog() {
    for (int i = 0; i < 40; i++) {
      Logged record = world.log.append(ofPeer.get(i % 2), "backlog-" + i, Handling.SUCCEEDS);
      deadlines.put(record, world.now + ROUNDS);
    }
    rounds(CALL / 2);
  }

  private void crashPeer(SimulatedMember successor) {
    require(peer.isRunning(), "The crash meets no call");
    world.crash(peer);
    world.move(ofPeer, successor);
  }

  /** After the second crash, one call that hangs and one run alone for each thread are excused. */
  private void crashPeerTwice() {
    fillBacklog();
    SimulatedMember restarted = world.join(List.of());
    crashPeer(restarted);
    peer = restarted;
    rounds(CALL / 2);
    crashPeer(survivor);
    int excused = PATIENCE + world.threads * 2 * CALL;
    maxDelay += excused;
    deadlines.replaceAll((record, deadline) -> deadline + excused);
    rounds(excused + MAX_DELAY);
    require(survivor.runsAlone > 0, "No record has run alone");
    require(survivor.runsAlone <= world.threads, "%d records ran alone", survivor.runsAlone);
  }

  private void rounds(int count) {
    for (int round = 0; round < count; round++, world.now++) {
      if (world.now % ROUNDS_PER_EVENT == 0) {
        writeHealthyEvent();
      }
      survivor.round();
      if (world.isAlive(peer)) {
        peer.round();
      }
      deadlines.keySet().removeIf(world.database::hasRow);
      deadlines.forEach((record, deadline) ->
          require(world.now <= deadline, "%s is delayed by %s", record, disruption));
    }
  }

  private void writeHealthyEvent() {
    boolean isOnlyBusy = disruption == Disruption.A_KEY_WAITS_BESIDE_IDLE_PARTITIONS;
    TopicPartition partition = own.get(isOnlyBusy ? 0 : world.random.nextInt(own.size()));
    String key = "healthy-" + world.now / ROUNDS_PER_EVENT % 8;
    deadlines.put(world.log.append(partition, key, Handling.SUCCEEDS), world.now + maxDelay);
  }
}
